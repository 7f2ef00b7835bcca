// The federation's members, and a job's copies on them.
import {count, el, moment, section, table} from './dom.js';

const reachability = ({reachable, since}) => el('span', {class: reachable ? 'good' : 'bad'},
  reachable ? 'reachable' : 'unreachable', since && ` since ${moment(since)}`);

export const members = ({name, clusters}) => clusters.length > 0 && section(`Federation ${name}`,
  table(['Cluster', 'State', 'Software', 'Connection', 'Synced', 'Queued', 'Locks'], clusters.map(each => [
    each.name, each.state.toLowerCase() + (each.disabled ? ', disabled' : ''), each.software,
    each.self ? 'this cluster' : reachability(each), each.synced ? 'yes' : 'no',
    count(each.queued_messages), count(each.locks)])));

export const copies = clusters => section('Federation', table(['Cluster', 'Job', 'Connection'],
  clusters.map(each => [each.cluster + (each.origin ? ' (origin)' : ''), each.copy, reachability(each)])));
