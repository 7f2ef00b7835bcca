// Accounts and controllers, each at a glance.
import {cluster, polled} from './cluster.js';
import {count, el, fill, list, meter, moment, note, section, sum, table} from './dom.js';
import {members} from './federation.js';

const ACCOUNTS_MAX = 500;
const jobsWith = word => `#queue?${new URLSearchParams({q: word})}`;

// An account is at least as busy as its subaccounts and is listed before them, so those that stay still form a tree.
function shortened(rows) {
  const busiest = new Set([...rows].sort((a, b) => b.cpus - a.cpus || b.usage - a.usage || 0).slice(0, ACCOUNTS_MAX));
  return rows.filter(each => busiest.has(each));
}

export function accounts(main) {
  const tree = polled('api/accounts?unlisted=1', 5, update), body = main.appendChild(el('div', {class: 'wrapped accounts'}));
  const percent = part => part == null ? '' : `${(100 * part).toFixed(1)}%`, number = value => value == null ? '' : count(value);

  function update() {
    const {value: rows, error} = tree();
    if (!rows) return fill(body, note(error ?? 'Loading…'));
    const cpus = sum(rows.filter(each => each.depth === 0), 'cpus');
    fill(body, section('Usage by account',
      table(['Account', 'Running', 'Pending', 'GPUs', 'CPUs', 'Share of used CPUs', 'Billed hours', 'Share of usage', 'Shares'],
        shortened(rows).map(each => [
          el('a', {href: jobsWith(`account:${each.name}`), class: 'account', style: {marginLeft: `${each.depth}em`}}, each.name || '(none)'),
          ...[each.running, each.pending, each.gpus, each.cpus].map(number),
          each.cpus != null && meter(each.cpus, cpus, 'cpus', `${each.cpus} of ${cpus} CPUs`), each.billed_hours?.toFixed(1), percent(each.usage),
          percent(each.shares)])),
      rows.length > ACCOUNTS_MAX && note(`Showing the ${ACCOUNTS_MAX} busiest of ${count(rows.length)} accounts.`),
      rows.some(each => each.running == null) && note('Jobs are not counted where you may see only some of them (PrivateData=jobs).'),
      note('All figures include subaccounts. Usage and shares require accounting, and are blank where sshare hides them. Usage decays over time.')));
  }
  return update;
}

const configuration = ({in_force, versions}) => section('Configuration',
  table(['Version', 'Time', 'User', 'Act', 'Controller', 'Changed files'], versions.map(each => [
    each.version === in_force ? `${each.version} (in force)` : each.version, moment(each.time), each.user, each.act, each.controller,
    each.changed_files.join(', ')])),
  note('flurm config diff VERSION shows what a version changed, and flurm config rollback VERSION returns to it.'));

export function controllers(main) {
  const status = polled('api/cluster/status', 2, update), federation = polled('api/v1/federation', 5, update);
  const summary = polled('api/status', 5, update), history = polled('api/config/versions', 5, update);
  const body = main.appendChild(el('div', {class: 'stack'}));
  const role = each => el('span', {class: each.reached ? 'good' : 'bad', title: each.error},
    !each.reached ? 'unreachable' : each.leads ? 'leader' : each.votes ? 'follower' : 'non-voting');

  function update() {
    const {value, error} = status(), membership = federation().value, problems = summary().value?.health.problems ?? [];
    const versions = cluster.about.operator && history().value;
    fill(body, problems.length > 0 && section('Problems', list(problems)), !value ? note(error ?? 'Loading…') : section(value.healthy ? 'All controllers are healthy' : value.quorum ? 'Degraded' : 'No quorum',
      table(['Controller', 'State', 'Version', 'Term', 'Applied', 'Lag', 'Round trip'], value.details.map(each =>
        [each.name, role(each), each.version, each.term, each.applied, each.lag, each.round_trip_us ? `${each.round_trip_us / 1000} ms` : ''])),
      note(`This page is served by ${value.asked}.`), value.accounting && note(`${value.accounting.waiting} accounting records are queued.`),
      value.drain && el('p', {class: 'bad'}, value.drain)), versions?.in_force > 0 && configuration(versions), membership && members(membership));
  }
  return update;
}
