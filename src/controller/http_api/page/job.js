// One job: what it is, why it waits or what it used, its steps and nodes over time, and what its user may do with it.
import {ask, cluster, isOnNodes, isRemote, isWaiting, now, polled} from './cluster.js';
import {count, definitions, el, fill, hosts, jobState, memory, moment, note, section, span, table} from './dom.js';
import {explained, requested} from './explanation.js';
import {outputTail, script, usageCharts} from './live.js';
import {chart, endOf} from './plan.js';

const LANES_MAX = 64;

const facts = (job, record) => definitions({
  State: el('span', {id: 'state'}, jobState(job)), User: job.user, Account: job.account, QOS: job.qos,
  Partition: job.partition, Nodes: job.node_count, CPUs: job.cpus, Memory: job.memory_mib && memory(job.memory_mib), GPUs: job.gpus,
  'Time limit': job.time_limit_minutes ? span(60 * job.time_limit_minutes) : 'none', Submitted: moment(job.submit_time),
  Started: record && moment(job.start_time), Ended: record && moment(job.end_time), 'Exit code': record?.exit_code,
});

const recordedSteps = ({steps, step_count}) => section('Steps',
  table(['Step', 'Name', 'State', 'Exit code', 'Run time', 'CPU time', 'Peak memory', 'Nodes'], steps.map(step => [
    step.id, step.name, jobState(step), step.exit_code, step.end_time && span(step.end_time - step.start_time), span(step.cpu_seconds),
    memory(step.memory_mib), step.nodes])),
  step_count > steps.length && note(`Showing the first ${count(steps.length)} of ${count(step_count)} steps.`));

function overTime(job, steps, allocation) {
  const started = job.start_time ?? now(), end = isOnNodes(job) ? now() : job.start_time && isFinite(endOf(job)) ? endOf(job) : started;
  const shares = new Map(allocation.map(each => [each.node, `${each.cpus} CPUs, ${memory(each.memory_mib)}, ${each.gpus} GPUs`]));
  const nodes = hosts(job.nodes);
  return section('Timeline of steps and nodes', chart([
    ['queue', [{from: job.submit_time, until: started, text: 'pending', kind: 'PENDING'}]],
    ...steps.map(step => [`step ${step.id}`, [{from: step.start_time, until: step.gone ?? end, text: `${step.name} on ${step.nodes}`, kind: 'cpus'}]]),
    ...nodes.slice(0, LANES_MAX).map(name => [name, [{from: started, until: end, text: shares.get(name) ?? 'planned', kind: job.state}]]),
  ], job.submit_time, Math.max(end, job.submit_time + 6)), nodes.length > LANES_MAX && note(`All nodes: ${job.nodes}`));
}

export function job(main, parameters) {
  const id = Number(parameters.get('id')), head = el('div', {class: 'tools'}), body = el('div', {class: 'stack'});
  const failure = el('p', {class: 'bad', role: 'alert'});
  // The last task of an array has the array's ID, so a task is asked about by its label.
  let subject = id;
  const explanation = polled(() => `api/jobs/${subject}/explain`, 15, update), details = polled(`api/jobs/${id}`, 3, update);
  const attempts = polled(`api/jobs/${id}/attempts`, 60, update);  // they outlive the job
  const steps = new Map();  // the controller forgets a step at its end
  const base = () => `api/${cluster.jobs.has(id) || !cluster.ready ? 'jobs' : 'history'}/${id}`, isWholeArray = parameters.has('array');
  const recorded = polled(`api/history/${id}`, 60, update), usage = usageCharts(id, update), output = outputTail(base, update);
  const request = el('div', {}), source = script(base), foot = el('div', {});
  main.append(head, failure, body, output.element, usage.element, request, source, foot);

  const button = (title, order, {label}) => el('button', {value: label, onclick() {
    if (order === 'cancel' && !confirm(`Cancel job ${label}?`)) return;
    failure.textContent = '';
    ask(`api/jobs/${encodeURIComponent(label)}/${order}`, 'POST').catch(error => failure.textContent = error.message);
  }}, title);

  function noteSteps(running) {
    for (const step of steps.values()) step.gone ??= now();
    for (const step of running) steps.set(step.id, {...step});
    for (const key of [...steps.keys()].slice(0, -LANES_MAX)) steps.delete(key);
  }

  function update() {
    const {user, operator} = cluster.about, queued = cluster.jobs.get(id) ?? (cluster.ready ? null : details().value);
    const isActive = queued && (isWaiting(queued) || isOnNodes(queued) || isRemote(queued));
    const record = !isActive && (queued || cluster.ready || details().error) ? recorded() : {}, shown = queued ?? record.value?.job;
    output.update(shown && !isWholeArray && user === shown.user && !isWaiting(shown) && shown.nodes);
    if (!shown) {
      [head, foot].forEach(part => fill(part));
      const recalled = record.error && attempts().value;
      if (recalled) return fill(body, explained(recalled));
      return fill(body, note(record.error ? `Job ${id} is not in the queue: ${record.error}.` : 'Loading…'));
    }
    const [, array] = shown.label.match(/^(\d+)_\d+$/) ?? [], isOwn = operator || user === shown.user;
    subject = array && !isWholeArray ? shown.label : id;
    const told = explanation(shown.state + shown.reason + isRemote(shown)), more = queued && details(shown.state).value;
    if (isWholeArray) {
      fill(head, el('h1', {}, `Job array ${id}: ${shown.name}`), el('a', {href: `#history?q=${id}`}, 'All tasks'));
      const {summary, array: tasks} = told.value ?? {};
      return fill(body, told.value ? explained(isWaiting(shown) ? told.value : {summary, array: tasks}) : note(told.error ?? 'Loading…'));
    }
    const may = isActive && (isOwn || more?.may_change), hasCharts = isOwn && ['RUNNING', 'SUSPENDED'].includes(shown.state);
    if (more) noteSteps(more.steps);
    fill(head, el('h1', {}, `Job ${shown.label}: ${shown.name}`), array && el('a', {href: `#job?id=${array}&array`}, 'Whole array'),
      may && isWaiting(shown) && (shown.held ? button('Release', 'release', shown) : button('Hold', 'hold', shown)), may && button('Cancel', 'cancel', shown));
    fill(body, facts(shown, record.value), told.value ? explained(told.value, hasCharts) : note(told.error ?? 'Loading…'));
    usage.update(shown, hasCharts);
    fill(request, told.value?.request && requested(told.value.request));
    source.hidden = !(isOwn && told.value?.request?.batch);
    fill(foot, record.value?.steps.length ? recordedSteps(record.value)
      : queued && shown.state !== 'REVOKED' && overTime(shown, [...steps.values()], more?.allocation ?? []));
  }
  return update;
}
