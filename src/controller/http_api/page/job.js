// One job: what it is, why it waits or what it used, its steps and nodes over time, and what its user may do with it.
import {ask, cluster, isOnNodes, isRemote, isWaiting, now, polled} from './cluster.js';
import {el, fill, hosts, jobLink, memory, meter, moment, note, section, span, table} from './dom.js';
import {copies} from './federation.js';
import {chart, endOf} from './plan.js';

const LANES_MAX = 64;
const list = items => el('ul', {}, items.filter(Boolean).map(item => el('li', {}, item)));

function facts(job) {
  const all = {
    State: el('span', {class: job.state, id: 'state'}, job.state.toLowerCase()), User: job.user, Account: job.account, QOS: job.qos,
    Partition: job.partition, Nodes: job.node_count, CPUs: job.cpus, Memory: job.memory_mib && memory(job.memory_mib), GPUs: job.gpus,
    'Time limit': job.time_limit_minutes ? span(60 * job.time_limit_minutes) : 'none', Submitted: moment(job.submit_time),
  };
  return el('section', {}, el('dl', {}, Object.entries(all).filter(([, value]) => value)
    .map(([name, value]) => el('div', {}, el('dt', {}, name), el('dd', {}, value)))));
}

const obstacle = each => el('div', {},
  el('b', {}, each.reason, each.partition && ` in ${each.partition}`), ` ${each.text} ${each.detail}`, each.until && ` Until ${moment(each.until)}.`,
  list([...each.jobs.map(({job, text}) => [jobLink(job), ` of user ${job.user} ${text}`]), each.other_jobs && `${each.other_jobs} other job(s)`]));

const explained = ({summary, obstacles, remedies, eligible, start, priority, used, advice, federation}) => [
  el('p', {}, summary),
  federation && copies(federation),
  start && section('Expected start', start.nodes && el('p', {}, el('b', {}, moment(start.time)), ` on ${start.nodes}`), note(start.text),
    start.likely_time && el('p', {}, 'Likely start, based on recent run times: ', el('b', {}, moment(start.likely_time)))),
  remedies?.length > 0 && section(`${eligible ? 'Any' : 'If it were eligible, any'} one of these changes would start the job now`,
    list(remedies.map(each => el('code', {}, each)))),
  obstacles?.length > 0 && section('Reasons', obstacles.map(obstacle)),
  priority && section('Priority', priority.text),
  used && section('Resource usage', table(['Resource', 'Usage', ''], used.map(each => [each.what, each.text, meter(each.used, each.asked, 'cpus', each.text)]))),
  advice?.length > 0 && section('Recommendations', list(advice)),
];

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
  const explanation = polled(`api/jobs/${id}/explain`, 15, update), details = polled(`api/jobs/${id}`, 3, update);
  const steps = new Map();  // the controller forgets a step at its end
  main.append(head, failure, body);

  const button = (title, order) => el('button', {onclick() {
    const {label} = cluster.jobs.get(id);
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
    const shown = cluster.jobs.get(id), {user, operator} = cluster.about;
    if (!shown) {
      fill(head);
      return fill(body, note(`Job ${id} was not found. Use sacct for finished jobs that have been purged.`));
    }
    const may = operator || user === shown.user, told = explanation(shown.state + shown.reason + isRemote(shown)), more = details(shown.state).value;
    if (more) noteSteps(more.steps);
    fill(head, el('h1', {}, `${shown.label} ${shown.name}`),
      may && isWaiting(shown) && (shown.held ? button('Release', 'release') : button('Hold', 'hold')),
      may && (isWaiting(shown) || isOnNodes(shown) || isRemote(shown)) && button('Cancel', 'cancel'));
    fill(body, facts(shown), told.value ? explained(told.value) : note(told.error ?? 'Loading…'),
      shown.state !== 'REVOKED' && overTime(shown, [...steps.values()], more?.allocation ?? []));
  }
  return update;
}
