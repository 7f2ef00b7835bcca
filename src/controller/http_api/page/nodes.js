// All nodes at a glance, and one in detail.
import {ask, cluster, polled} from './cluster.js';
import {count, definitions, el, field, fill, hosts, jobLink, jobState, memory, meter, moment, note, searchBox, section, sum, table} from './dom.js';
import {attemptTable} from './explanation.js';
import {gpuTable} from './gpus.js';

const RESOURCES = [['cpus', 'CPUs', count], ['memory_mib', 'memory', memory], ['gpus', 'GPUs', count]];
const TILES_MAX = 2000;
const stateOf = (node, isReserved) => (isReserved && node.state === 'idle' ? 'reserved' : node.state);
const badge = state => el('span', {class: state}, state.replace('_', ' '));
const useOf = (node, [key, , shown]) => `${shown(node[`${key}_used`])} of ${shown(node[key])}`;
export const nodeAddress = name => `#node?${new URLSearchParams({name})}`;

const tileOf = (node, isReserved) => el('a', {class: isReserved ? 'node in-reservation' : 'node', href: nodeAddress(node.name)},
  el('b', {}, node.name), badge(stateOf(node, isReserved)),
  RESOURCES.filter(([key]) => node[key]).map(each => meter(node[`${each[0]}_used`], node[each[0]], each[0], `${useOf(node, each)} ${each[1]}`)),
  el('div', {class: 'faint'}, node.reason || `${node.cpus_used} of ${node.cpus} CPUs`),
  node.gpus > 0 && el('div', {class: 'faint', title: node.gres}, `${node.gpus_used} of ${node.gpus} GPUs`));

const reservationTable = all => all?.length > 0 && section('Reservations', table(['Name', 'Nodes', 'From', 'Until', 'For'], all.map(each => [
  each.name + (each.maintenance ? ' (maintenance)' : ''), [each.whole_nodes ? each.nodes : `cores of ${each.nodes}`, ' ', each.licenses],
  moment(each.start_time), moment(each.end_time), [each.users, each.groups, each.accounts].filter(Boolean).join(', ')])));

export function nodes(main, parameters) {
  const search = field(searchBox('Name, state, reason, feature or GPU'), parameters, 'q', update), reservations = polled('api/reservations', 5, update);
  const totals = el('div', {class: 'tools'}), picture = el('div', {class: 'nodes'}), below = el('div', {});
  let drawn = [], drawnReserved;
  main.append(el('div', {class: 'tools'}, search, totals), picture, below);

  function update() {
    const {reservations: all, reserved_nodes = ''} = reservations().value ?? {}, reserved = new Set(hosts(reserved_nodes));
    fill(below, reservationTable(all));
    if (!cluster.about.sees_nodes) return fill(totals, note('Only operators can view nodes (PrivateData=nodes).'));
    const word = search.value.toLowerCase(), words = node =>
      [node.name, stateOf(node, reserved.has(node.name)), reserved.has(node.name) ? 'reserved' : '', node.reason, node.features, node.gres].join(' ').toLowerCase();
    const found = [...cluster.nodes.values()].filter(node => words(node).includes(word));
    fill(totals, RESOURCES.filter(([key]) => sum(found, key)).map(([key, name, shown]) =>
      el('span', {class: key}, `■ ${shown(sum(found, `${key}_used`))} of ${shown(sum(found, key))} ${name}`)),
    found.length === 0 && note('No node matches.'),
    found.length > TILES_MAX && el('span', {class: 'faint'}, `Showing the first ${count(TILES_MAX)} of ${count(found.length)} nodes.`));
    fill(picture, found.slice(0, TILES_MAX).map((node, i) =>
      drawn[i] === node && drawnReserved === reserved_nodes ? picture.children[i] : tileOf(node, reserved.has(node.name))));
    [drawn, drawnReserved] = [found, reserved_nodes];
  }
  return update;
}

const nodeFacts = ({node, ...more}, isReserved) => definitions({
  State: badge(stateOf(node, isReserved)), Reason: node.reason && `${node.reason} (${moment(more.reason_time)})`, Partitions: more.partitions.join(', '),
  ...Object.fromEntries(RESOURCES.map(each => [`Allocated ${each[1]}`, node[each[0]] && useOf(node, each)])),
  Load: more.cpu_load?.toFixed(2), 'Free memory': more.free_memory_mib && memory(more.free_memory_mib), GRES: more.gres, Features: node.features,
  Booted: moment(more.boot_time), Daemon: more.version, System: more.os, Comment: more.comment,
});

const healthOf = health => health && (health.status !== 'ok' || health.events.length > 0) && el('div', {class: 'wrapped'},
  section('Health', el('p', {}, health.text),
    health.events.length > 0 && table(['Time', 'Event'], health.events.map(each => [moment(each.time), each.text]))));

export function node(main, parameters) {
  const name = parameters.get('name') ?? '', path = `api/nodes/${encodeURIComponent(name)}`;
  const details = polled(path, 5, update), reservations = polled('api/reservations', 5, update);
  const history = polled(`${path}/attempts`, 30, update), gpus = polled(`${path}/gpus`, 5, update);
  const failure = el('p', {class: 'bad', role: 'alert'}), body = el('div', {class: 'stack'});
  const reason = el('input', {'aria-label': 'Reason', placeholder: 'Reason', required: '', maxlength: 250});
  const result = el('p', {role: 'status'});
  let changes = 0;
  function change(action, numbers) {
    if (action === 'drain-gpus' && !reason.reportValidity()) return false;
    failure.textContent = result.textContent = '';
    ask(`${path}/${action}`, 'POST', {reason: reason.value, gpus: numbers}).then(({message}) => {
      [reason.value, result.textContent] = ['', message === 'done' ? '' : message];
      changes += 1;
      update();
    }, error => failure.textContent = error.message);
    return false;
  }
  const resume = el('button', {type: 'button', onclick: () => change('resume')}, 'Resume');
  const form = el('form', {class: 'tools', hidden: '', onsubmit: () => change('drain')}, reason, el('button', {}, 'Drain'), resume,
    el('button', {type: 'button', onclick: () => change('check')}, 'Check now'));
  main.append(el('div', {class: 'tools'}, el('h1', {}, name), cluster.about.administrator && form), failure, result, body);

  function update() {
    const {value, error} = details(cluster.nodes.get(name)), {reservations: all, reserved_nodes = ''} = reservations().value ?? {};
    form.hidden = !value?.node;
    resume.hidden = !['drained', 'draining', 'down'].includes(value?.node?.state);
    if (!value?.node) return fill(body, note(error ?? 'Loading…'));
    const version = `${value.jobs.length} ${value.node.state} ${changes}`, past = history(version).value;
    fill(body, nodeFacts(value, hosts(reserved_nodes).includes(name)), healthOf(past?.health),
      value.node.gpus > 0 && gpuTable(gpus(version).value?.gpus, cluster.about.administrator && change),
      reservationTable(all?.filter(each => hosts(each.nodes).includes(name))),
      value.jobs.length > 0 && section('Jobs', table(['Job', 'Name', 'User', 'State', 'Ends by'],
        value.jobs.map(job => [jobLink(job), job.name, job.user, jobState(job), job.state !== 'SUSPENDED' && moment(job.end_time)]))),
      past?.attempts.length > 0 && section('Latest attempts', note(past.summary),
        attemptTable(past.attempts, 'Job', each => jobLink({id: each.job_id, label: each.label}))));
  }
  return update;
}
