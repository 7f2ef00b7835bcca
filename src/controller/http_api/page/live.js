// What a job's nodes report: its use over time, and the end of its output. Each part is an element and its update.
import {timeChart} from './charts.js';
import {ask, polled} from './cluster.js';
import {count, el, memory, options} from './dom.js';

export function usageCharts(id, changed) {
  const usage = polled(`api/jobs/${id}/usage`, 5, changed), remark = el('p', {class: 'faint'});
  let latest;
  const againstRequest = (title, key, color, shown) => timeChart(title, [
    {name: 'used', color, value: sample => sample[key]}, {name: 'allocated', color: 'faint', dashed: true, value: () => latest[key] || null}], shown);
  const charts = [
    againstRequest('CPUs', 'cpus', 'blue', count), againstRequest('Memory', 'memory_mib', 'green', memory), againstRequest('GPUs', 'gpus', 'violet', count),
    timeChart('GPU memory', [{name: 'used', color: 'violet', value: sample => sample.gpu_memory_mib || null}], memory),
  ];
  const element = el('div', {hidden: ''}, remark, el('div', {class: 'charts'}, charts.map(chart => chart.element)));

  function remarkOn({nodes, problem, samples, interval_seconds}, job) {
    if (!nodes) return `No charts: ${problem}.`;
    if (!samples.length) return `The first sample is taken within ${interval_seconds} seconds of the job's first step.`;
    return nodes < job.node_count ? `The charts cover ${nodes} of the job's ${job.node_count} nodes${problem && `: ${problem}`}.` : '';
  }

  // The charts stay when the job has ended.
  return {element, update(job, isRunning) {
    const {value, error} = isRunning ? usage() : {};
    latest = value ?? latest;
    remark.textContent = error ?? (value ? remarkOn(value, job) : '');
    element.hidden = !remark.textContent && !latest?.samples.length;
    charts.forEach(chart => chart.draw(latest?.samples));
  }};
}

// As a terminal would leave it: without color codes, and with only the last state of a progress bar.
const plainText = text => text.replace(/\x1b\[[\d;?]*[A-Za-z]/g, '').split('\n').map(line => line.split('\r').findLast(Boolean) ?? '').join('\n');

// `base` gives the path of the job, in the queue or in the history.
export function script(base) {
  const text = el('pre', {tabindex: 0, role: 'region', 'aria-label': 'Script'});
  return el('details', {hidden: '', ontoggle({target}) {
    if (target.open) ask(`${base()}/script`).then(answer => answer.script, error => error.message).then(shown => text.textContent = shown);
  }}, el('summary', {}, 'Script'), text);
}

export function outputTail(base, changed) {
  const stream = el('select', {'aria-label': 'Stream', oninput: changed}, options([['stdout', 'Standard output'], ['stderr', 'Standard error']]));
  const output = polled(() => `${base()}/output?stream=${stream.value}`, () => base().includes('history') ? 300 : 3, changed);
  const about = el('span', {class: 'faint'}), text = el('pre', {tabindex: 0, role: 'region', 'aria-label': 'Output'});
  const element = el('section', {hidden: ''}, el('div', {class: 'tools'}, el('h2', {}, 'Output'), stream, about), text);
  let drawn;

  return {element, update(isAvailable) {
    element.hidden = !isAvailable;
    if (!isAvailable) return;
    const {value, error} = output(base() + stream.value);
    const description = error ?? (value ? `${value.path} (${value.truncated ? 'the end of ' : ''}${count(value.size)} bytes)` : 'Loading…');
    if (about.textContent !== description) about.textContent = description;
    text.hidden = !value?.text;
    if (text.hidden || value.text === drawn) return;
    const follows = text.scrollTop + text.clientHeight >= text.scrollHeight - 20;
    text.textContent = plainText(drawn = value.text);
    if (follows) text.scrollTop = text.scrollHeight;
  }};
}
