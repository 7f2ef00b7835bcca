// Why CPUs and GPUs were idle, by hour.
import {timeChart} from './charts.js';
import {polled} from './cluster.js';
import {count, el, field, fill, note, options, section, table} from './dom.js';
import {hourCells, resourcesOf} from './goodput.js';

const CAUSES = {no_demand: ['No demand', 'blue'], limits: ['Limits', 'red'], reservations: ['Reservations', 'violet'], holds: ['Holds', 'amber'],
  wide_job: ['Waiting for a wide job', 'green'], no_fit: ['No fit', 'teal'], scheduling: ['Scheduling', 'pink']};
const OUTAGES = {down: 'Down', drained: 'Drained', powered_off: 'Powered off'};
const units = value => (value < 10 ? String(Number(value.toFixed(1))) : count(Math.round(value)));
const length = hour => hour.recorded_seconds + hour.unrecorded_seconds;

// The averages of an hour. Its unrecorded part has the height of the largest capacity.
function chart(title, key) {
  const mean = amount => hour => (hour.full[key] ? 3600 * amount(hour)[key] / length(hour) : null);
  return timeChart(title, [
    ...Object.entries(CAUSES).map(([cause, [name, color]]) => ({name: name.toLowerCase(), color, value: mean(hour => hour.idle_by_cause[cause])})),
    {name: 'unavailable', color: 'faint', value: mean(hour => hour.unavailable)},
    {name: 'not recorded', color: 'line', value: hour => hour.full[key] * hour.unrecorded_seconds / length(hour)},
  ], units, {stacked: true});
}

// The last hour needs a point at its end, or it has no width.
function points({hours, now}) {
  const largest = (key, present) => Math.max(present, ...hours.map(hour => Math.round(3600 * hour.capacity[key] / hour.recorded_seconds) || 0));
  const full = {cpu_hours: largest('cpu_hours', now.capacity.cpus), gpu_hours: largest('gpu_hours', now.capacity.gpus)};
  const end = hours.slice(-1).map(hour => ({...hour, time: hour.time + length(hour)}));
  return [...hours, ...end].map(hour => ({...hour, full}));
}

function totals({summary, total, now}) {
  const resources = resourcesOf({gpu_hours: total.capacity.gpu_hours + now.capacity.gpus});
  const present = part => (resources.gpu_hours ? `${count(part.cpus)} / ${count(part.gpus)}` : count(part.cpus));
  const row = (name, of) => [name, ...hourCells(of(total), total.capacity, resources), present(of(now))];
  const part = (name, color) => el('span', {class: 'cause'}, el('span', {style: {color: `var(--${color})`}}, '■ '), name);
  return el('div', {class: 'wrapped causes'}, section('All hours', note(summary),
    table(['', ...Object.values(resources), resources.gpu_hours ? 'CPUs / GPUs now' : 'CPUs now'], [
      row(el('b', {}, 'Allocated'), all => all.allocated),
      row(el('b', {}, 'Idle'), all => all.idle),
      ...Object.entries(CAUSES).map(([cause, [name, color]]) => row(part(name, color), all => all.idle_by_cause[cause])),
      row(el('b', {}, 'Unavailable'), all => all.unavailable),
      ...Object.entries(OUTAGES).map(([cause, name]) => row(part(name, 'faint'), all => all.unavailable_by_cause[cause]))])));
}

export function idle(main, parameters) {
  const days = field(el('select', {'aria-label': 'Period'}, options([['', 'Last day'], [3, 'Last 3 days'], [7, 'Last week'], [35, 'Last 5 weeks']])),
    parameters, 'days', update);
  const figures = polled(() => `api/idle?days=${days.value || 1}`, 30, update);
  const charts = [chart('Idle CPUs', 'cpu_hours'), chart('Idle GPUs', 'gpu_hours')], body = el('div', {class: 'stack'});
  let drawn, shownPoints;
  main.append(el('div', {class: 'tools'}, days), el('div', {class: 'charts'}, charts.map(each => each.element)), body);

  function update() {
    const {value, error} = figures(days.value);
    if (value !== drawn) [drawn, shownPoints] = [value, value && points(value)];
    charts.forEach(each => each.draw(shownPoints));
    fill(body, value ? totals(value) : note(error ?? 'Loading…'));
  }
  return update;
}
