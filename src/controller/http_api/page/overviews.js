// Nodes, accounts and controllers, each at a glance.
import {cluster, isOnNodes, isWaiting, polled} from './cluster.js';
import {count, el, field, fill, memory, meter, note, searchBox, section, table} from './dom.js';
import {members} from './federation.js';

const RESOURCES = [['cpus', 'CPUs', count], ['memory_mib', 'memory', memory], ['gpus', 'GPUs', count]];
const ACCOUNTS_MAX = 500;
const jobsWith = word => `#queue?${new URLSearchParams({q: word})}`;
const sum = (items, key) => items.reduce((all, each) => all + each[key], 0);

const tileOf = node => el('a', {class: 'node', href: jobsWith(`node:${node.name}`)},
  el('b', {}, node.name), el('span', {class: node.state}, node.state.replace('_', ' ')),
  RESOURCES.filter(([key]) => node[key]).map(([key, name, shown]) =>
    meter(node[`${key}_used`], node[key], key, `${shown(node[`${key}_used`])} of ${shown(node[key])} ${name}`)),
  el('div', {class: 'faint'}, node.reason || `${node.cpus_used} of ${node.cpus} CPUs`));

export function nodes(main, parameters) {
  const search = field(searchBox('Name, state or feature'), parameters, 'q', update);
  const totals = el('div', {class: 'tools'}), picture = el('div', {class: 'nodes'});
  let drawn = [];
  main.append(el('div', {class: 'tools'}, search, totals), picture);

  function update() {
    if (!cluster.about.sees_nodes) return fill(totals, note('Only operators can view nodes (PrivateData=nodes).'));
    const word = search.value.toLowerCase();
    const found = [...cluster.nodes.values()].filter(node => `${node.name} ${node.state} ${node.features}`.toLowerCase().includes(word));
    fill(totals, RESOURCES.filter(([key]) => sum(found, key)).map(([key, name, shown]) =>
      el('span', {class: key}, `■ ${shown(sum(found, `${key}_used`))} of ${shown(sum(found, key))} ${name}`)));
    fill(picture, found.map((node, i) => drawn[i] === node ? picture.children[i] : tileOf(node)));
    drawn = found;
  }
  return update;
}

export function accounts(main) {
  const past = polled('api/accounts', 60, update), body = main.appendChild(el('div', {}));

  function update() {
    const all = new Map(), of = name => all.get(name) ?? all.set(name, {name, running: 0, pending: 0, cpus: 0, gpus: 0}).get(name);
    for (const each of past().value ?? []) Object.assign(of(each.name), each);
    for (const job of cluster.jobs.values()) {
      const account = of(job.account);
      if (isWaiting(job)) account.pending += job.array_tasks;
      if (!isOnNodes(job)) continue;
      account.running++;
      account.cpus += job.cpus;
      account.gpus += job.gpus;
    }
    const rows = [...all.values()].sort((a, b) => b.cpus - a.cpus), cpus = sum(rows, 'cpus');
    const percent = part => part == null ? '' : `${(100 * part).toFixed(1)} %`;
    fill(body, section('Usage by account',
      table(['Account', 'Running', 'Pending', 'GPUs', 'CPUs', 'Share of used CPUs', 'Billed hours', 'Share of usage', 'Shares'],
        rows.slice(0, ACCOUNTS_MAX).map(each => [
          el('a', {href: jobsWith(`account:${each.name}`)}, each.name || '(none)'), count(each.running), count(each.pending), count(each.gpus),
          count(each.cpus), meter(each.cpus, cpus, 'cpus', `${each.cpus} of ${cpus} CPUs`), each.billed_hours?.toFixed(1), percent(each.usage),
          percent(each.shares)])),
      rows.length > ACCOUNTS_MAX && note(`Showing the first ${ACCOUNTS_MAX} of ${count(rows.length)} accounts.`),
      note('The last three columns match sshare and require accounting. Usage includes subaccounts and decays over time.')));
  }
  return update;
}

export function controllers(main) {
  const status = polled('api/cluster/status', 2, update), federation = polled('api/v1/federation', 5, update);
  const body = main.appendChild(el('div', {class: 'stack'}));
  const role = each => el('span', {class: each.reached ? 'good' : 'bad', title: each.error},
    !each.reached ? 'unreachable' : each.leads ? 'leader' : each.votes ? 'follower' : 'non-voting');

  function update() {
    const {value, error} = status(), membership = federation().value;
    fill(body, !value ? note(error ?? 'Loading…') : section(value.healthy ? 'All controllers are healthy' : value.quorum ? 'Degraded' : 'No quorum',
      table(['Controller', 'State', 'Version', 'Term', 'Applied', 'Lag', 'Round trip'], value.details.map(each =>
        [each.name, role(each), each.version, each.term, each.applied, each.lag, each.round_trip_us ? `${each.round_trip_us / 1000} ms` : ''])),
      note(`This page is served by ${value.asked}.`), value.accounting && note(`${value.accounting.waiting} accounting records are queued.`),
      value.drain && el('p', {class: 'bad'}, value.drain)), membership && members(membership));
  }
  return update;
}
