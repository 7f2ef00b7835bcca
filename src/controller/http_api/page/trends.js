// The cluster's utilization and waits over time.
import {timeChart} from './charts.js';
import {polled} from './cluster.js';
import {count, el, field, memory, options, span} from './dom.js';

const allocation = (title, key, color, shown) => timeChart(title, [
  {name: 'allocated', color, value: point => point[key] ? point[`${key}_used`] : null},
  {name: 'total', color: 'faint', dashed: true, value: point => point[key]}], shown);

export function trends(main, parameters) {
  const hours = field(el('select', {'aria-label': 'Period'}, options([[1, 'Last hour'], ['', 'Last day'], [168, 'Last week']])),
    parameters, 'hours', update);
  const points = polled(() => `api/trends?hours=${hours.value || 24}`, 30, update), remark = el('span', {class: 'faint'});
  const charts = [
    allocation('CPUs', 'cpus', 'blue', count), allocation('GPUs', 'gpus', 'violet', count), allocation('Memory', 'memory_mib', 'green', memory),
    timeChart('Jobs', [{name: 'running', color: 'green', value: point => point.running}, {name: 'pending', color: 'amber', value: point => point.pending}], count),
    timeChart('Wait of the jobs that started', [{name: 'on average', color: 'amber', value: point => point.mean_wait_seconds}], span),
  ];
  main.append(el('div', {class: 'tools'}, hours, remark), el('div', {class: 'charts'}, charts.map(chart => chart.element)));

  function update() {
    const {value, error} = points(hours.value);
    remark.textContent = error ?? 'Sampled once a minute while this controller runs.';
    charts.forEach(chart => chart.draw(value));
  }
  return update;
}
