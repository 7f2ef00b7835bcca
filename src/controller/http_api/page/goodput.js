// What became of the cluster's CPU and GPU hours, and the nodes that need attention.
import {polled} from './cluster.js';
import {count, el, field, fill, note, options, section, table} from './dom.js';
import {nodeAddress} from './nodes.js';

const PARTS = {useful: 'Useful', running: 'Running', lost: 'Lost', idle_in_jobs: 'Idle in jobs', node_checks: 'Node checks', idle: 'Idle',
  unavailable: 'Unavailable'};
const RESOURCES = {cpu_hours: 'CPU hours', gpu_hours: 'GPU hours'};
const hours = value => (value < 10 ? value.toFixed(3) : count(Math.round(value)));
const percent = (part, all) => (all ? 100 * part / all : 0);
const nodeLink = name => el('a', {href: nodeAddress(name)}, name);

// The columns of a report, and a row's hours with their shares of the capacity.
export const resourcesOf = capacity => (capacity.gpu_hours > 0 ? RESOURCES : {cpu_hours: RESOURCES.cpu_hours});
export const hourCells = (part, capacity, resources) => Object.keys(resources)
  .map(key => [hours(part[key]), el('span', {class: 'faint'}, ` ${percent(part[key], capacity[key]).toFixed(1)}%`)]);

const bar = (period, key) => el('span', {class: 'meter parts', role: 'img', 'aria-label': `${percent(period.useful[key], period.capacity[key]).toFixed(0)}% useful`},
  Object.entries(PARTS).map(([part, name]) => el('i', {class: `part-${part}`, title: `${name}: ${hours(period[part][key])}`,
    style: {width: `${percent(period[part][key], period.capacity[key])}%`}})));

function report(all) {
  const resources = resourcesOf(all.capacity), keys = Object.keys(resources), heads = Object.values(resources);
  const cells = each => hourCells(each, all.capacity, resources);
  return [
    section('All hours', note(all.summary), table(['', ...heads],
      Object.entries(PARTS).map(([part, name]) => [[el('span', {class: `part-${part}`}, '■ '), name], ...cells(all[part])]))),
    all.days.length > 0 && section('By day', table(['Day', ...heads], all.days.map(day => [day.date, ...keys.map(key => bar(day, key))]))),
    all.causes.length > 0 && section('Lost, by cause', table(['Cause', ...heads], [...all.causes.map(each => [each.cause, ...cells(each)]),
      ['All, with hourly checkpoints', ...cells(all.lost_with_hourly_checkpoints)]]), note(all.assumption)),
    all.worst_nodes.length > 0 && section('Worst nodes', table(['Node', 'Runs', 'Last cause', ...heads],
      all.worst_nodes.map(each => [nodeLink(each.node), each.runs, each.cause, ...cells(each)]))),
    all.worst_jobs.length > 0 && section('Worst jobs', table(['Job', 'User', 'Runs', 'Last cause', ...heads],
      all.worst_jobs.map(each => [el('a', {href: `#job?id=${each.job_id}&array`}, each.job_id), each.user, each.runs, each.cause, ...cells(each)]))),
  ];
}

const attention = health => health?.nodes.length > 0 && el('div', {class: 'wrapped'}, section('Nodes that need attention', note(health.summary),
  table(['Node', 'Status', 'Details'], health.nodes.map(each => [[nodeLink(each.node), each.gpu != null && `, GPU ${each.gpu}`], each.status, each.text]))));

export function goodput(main, parameters) {
  const days = field(el('select', {'aria-label': 'Period'}, options([[1, 'Today'], ['', 'Last 7 days'], [30, 'Last 30 days'], [365, 'Last year']])),
    parameters, 'days', update);
  const figures = polled(() => `api/goodput?days=${days.value || 7}`, 30, update), health = polled('api/node-health', 10, update);
  const body = el('div', {class: 'stack'});
  main.append(el('div', {class: 'tools'}, days), body);

  function update() {
    const {value, error} = figures(days.value);
    fill(body, attention(health().value), value ? report(value) : note(error ?? 'Loading…'));
  }
  return update;
}
