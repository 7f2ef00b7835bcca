// One job: what it is, why it waits or what it used, its steps and nodes over time, and what its user may do with it.
import {wholeArray} from './array.js';
import {ask, cluster, isActive, isOnNodes, isWaiting, mayManage, now, polled, runTime, timeLeft} from './cluster.js';
import {count, definitions, el, fill, hosts, jobState, memory, moment, note, section, span, table} from './dom.js';
import {explained, requested} from './explanation.js';
import {jobButtons} from './job_buttons.js';
import {outputTail, script, usageCharts} from './live.js';
import {chart, endOf} from './plan.js';

const LANES_MAX = 64;

function facts(job, exitCode) {
  const started = !isWaiting(job) && moment(job.start_time);
  return definitions({
    State: el('span', {id: 'state'}, jobState(job)), User: job.user, Account: job.account, QOS: job.qos,
    Partition: job.partition, Nodes: job.node_count, CPUs: job.cpus, Memory: job.memory_mib && memory(job.memory_mib), GPUs: job.gpus,
    'Time limit': job.time_limit_minutes ? span(60 * job.time_limit_minutes) : 'none', Submitted: moment(job.submit_time), Started: started,
    'Run time': started && span(runTime(job)), 'Time left': isFinite(timeLeft(job)) && span(timeLeft(job)),
    Ended: !isActive(job) && moment(job.end_time), 'Exit code': !isActive(job) && exitCode,
  });
}

const recordedSteps = ({steps, step_count}) => section('Steps',
  table(['Step', 'Name', 'State', 'Exit code', 'Run time', 'CPU time', 'Peak memory', 'Nodes'], steps.map(step => [
    step.id, step.name, jobState(step), step.exit_code, span(step.run_seconds), span(step.cpu_seconds),
    memory(step.memory_mib), step.nodes])),
  step_count > steps.length && note(`Showing the first ${count(steps.length)} of ${count(step_count)} steps.`));

function overTime(job, steps, allocation) {
  const started = job.start_time ?? job.end_time ?? now(), end = isOnNodes(job) ? now() : job.start_time && isFinite(endOf(job)) ? endOf(job) : started;
  const shares = new Map(allocation.map(each => [each.node, `${each.cpus} CPUs, ${memory(each.memory_mib)}, ${each.gpus} GPUs`]));
  const nodes = hosts(job.nodes);
  return section('Timeline of steps and nodes', chart([
    ['queue', [{from: job.submit_time, until: started, text: 'pending', kind: 'PENDING'}]],
    ...steps.map(step => [`step ${step.id}`, [{from: step.start_time, until: step.gone ?? end, text: `${step.name} on ${step.nodes}`, kind: 'cpus'}]]),
    ...nodes.slice(0, LANES_MAX).map(name => [name, [{from: started, until: end, text: shares.get(name) ?? 'planned', kind: job.state}]]),
  ], job.submit_time, Math.max(end, job.submit_time + 6)), nodes.length > LANES_MAX && note(`All nodes: ${job.nodes}`));
}

// An address with a label, such as 16_7, is replaced by one with the job's ID.
function byLabel(main, label) {
  const body = main.appendChild(note('Loading…')), path = encodeURIComponent(label);
  if (!/^\d+[_+]\d+$/.test(label)) body.textContent = `'${label}' is not a job ID. Examples: 12, 12_3 (array task), 12+1 (heterogeneous job component).`;
  else ask(`api/jobs/${path}`).catch(async () => (await ask(`api/history/${path}`)).job).then(
    ({id}) => body.isConnected && location.replace(`#job?id=${id}`), error => body.textContent = `Job ${label} is not in the queue: ${error.message}.`);
  return () => {};
}

export function job(main, parameters) {
  const label = (parameters.get('id') ?? '').replace(' ', '+');
  return !/^\d+$/.test(label) ? byLabel(main, label) : (parameters.has('array') ? wholeArray : oneJob)(main, Number(label));
}

function oneJob(main, id) {
  const head = el('div', {class: 'tools'}), body = el('div', {class: 'stack'}), {failure, buttons} = jobButtons();
  // The last task of an array has the array's ID, so a task is asked about by its label.
  let subject = id, shown, record;
  const explanation = polled(() => `api/jobs/${subject}/explain`, () => shown && isOnNodes(shown) ? 3 : 15, update), details = polled(`api/jobs/${id}`, 3, update);
  const attempts = polled(`api/jobs/${id}/attempts`, 60, update);  // they outlive the job
  const steps = new Map();  // the controller forgets a step at its end
  const base = () => `api/${cluster.jobs.has(id) || !cluster.ready ? 'jobs' : 'history'}/${id}`;
  // Accounting hears of a job's end later than the page does.
  const recorded = polled(`api/history/${id}`, () => record.value?.job.end_time === shown?.end_time ? 60 : 5, update);
  const usage = usageCharts(id, update), output = outputTail(base, update);
  const request = el('div', {}), source = script(base), foot = el('div', {});
  main.append(head, failure, body, output.element, usage.element, request, source, foot);

  function noteSteps(running) {
    for (const step of steps.values()) step.gone ??= now();
    for (const step of running) steps.set(step.id, {...step});
    for (const key of [...steps.keys()].slice(0, -LANES_MAX)) steps.delete(key);
  }

  function update() {
    const {user, operator} = cluster.about, queued = cluster.jobs.get(id) ?? (cluster.ready ? null : details().value);
    const isLive = queued && isActive(queued);
    record = !isLive && (queued || cluster.ready || details().error) ? recorded(Boolean(queued)) : {};
    shown = queued ?? record.value?.job;
    output.update(shown && user === shown.user && !isWaiting(shown) && shown.start_time);
    if (!shown) {
      [head, foot].forEach(part => fill(part));
      const recalled = record.error && attempts().value;
      if (recalled) return fill(body, explained(recalled));
      return fill(body, note(record.error ? `Job ${id} is not in the queue: ${record.error}.` : 'Loading…'));
    }
    const [, array, task] = shown.label.match(/^(\d+)_(\d+$)?/) ?? [], isOwn = operator || user === shown.user;
    subject = task ? shown.label : id;
    // A retry can pass through the other states between two events, but it has a new start.
    const phase = [shown.state, shown.reason, shown.end_time == null, !isWaiting(shown) && shown.start_time].join();
    const told = explanation(phase), more = queued && details(phase).value;
    const may = isLive && mayManage(shown), hasCharts = isOwn && ['RUNNING', 'SUSPENDED'].includes(shown.state);
    if (more) noteSteps(more.steps);
    fill(head, el('h1', {}, `Job ${shown.label}: ${shown.name}`), array && el('a', {href: `#job?id=${array}&array`}, 'Whole array'),
      buttons(shown.label, `job ${shown.label}`, {hold: may && isWaiting(shown) && !shown.held, release: shown.held && more?.may_release, cancel: may}));
    fill(body, facts(shown, (queued ? more : record.value)?.exit_code), told.value ? explained(told.value, hasCharts) : note(told.error ?? 'Loading…'));
    usage.update(shown, hasCharts);
    fill(request, told.value?.request && requested(told.value.request));
    source.hidden = !(isOwn && told.value?.request?.batch);
    fill(foot, record.value?.steps.length ? recordedSteps(record.value)
      : queued && shown.state !== 'REVOKED' && overTime(shown, [...steps.values()], more?.allocation ?? []));
  }
  return update;
}
