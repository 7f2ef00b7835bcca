// The report of `flurm explain`, with the deciding cause first.
import {count, el, jobLink, list, meter, moment, note, section, span, table} from './dom.js';
import {copies} from './federation.js';

const obstacle = each => el('div', {},
  el('b', {}, each.reason, each.partition && ` in ${each.partition}`), ` ${each.text} ${each.detail}`, each.until && ` Until ${moment(each.until)}.`,
  each.reason !== 'Priority' &&
    list([...each.jobs.map(({job, text}) => [jobLink(job), ` of user ${job.user} ${text}`]), each.other_jobs && `${each.other_jobs} other job(s)`]));

function priorities(own, obstacles) {
  const rows = [...obstacles.find(each => each.reason === 'Priority')?.jobs ?? [], own];
  const factors = [...new Set(rows.flatMap(row => Object.keys(row.priority.parts)))], hasTiers = rows.some(row => row.priority.tier !== 1);
  return section('Priority', table(['Job', 'User', 'Total', ...factors.map(name => name.replace('_', ' ')), hasTiers && 'Partition tier'],
    rows.map(({job, priority}) => [job === own.job ? el('b', {}, 'This job') : jobLink(job), job.user,
      count(priority.total) + (priority.remark && ` (${priority.remark})`), ...factors.map(name => count(priority.parts[name] ?? 0)),
      hasTiers && priority.tier])));
}

const FAULTS = ['error', 'oom', 'timeout', 'stall', 'launch', 'node', 'idle_gpus'];

// `heading` and `name` are those of the first column.
export const attemptTable = (attempts, heading, name) => table([heading, 'Started', 'Duration', 'Nodes', 'Outcome'], attempts.map(each => [
  name(each), moment(each.start_time), span(each.end_time - each.start_time), each.nodes,
  el('span', {class: FAULTS.includes(each.outcome) ? 'bad' : null}, each.text)]));

export const explained = ({job, summary, failure, cause, obstacles, remedies, eligible, start, priority, used, advice, federation, attempts, retry,
  idle_gpus, failed_nodes}, hasCharts) => [
  el('p', {}, summary),
  federation && copies(federation),
  failure && section('Cause', failure.text),
  idle_gpus && section('Idle GPUs', el('p', {class: 'bad'}, idle_gpus.text)),
  cause != null && section('Cause', obstacle(obstacles[cause])),
  start && section('Expected start', start.nodes && el('p', {}, el('b', {}, moment(start.time)), ` on ${start.nodes}`), note(start.text),
    start.likely_time && el('p', {}, 'Likely start, based on recent run times: ', el('b', {}, moment(start.likely_time)))),
  remedies?.length > 0 && section(`${eligible ? 'Any' : 'If it were eligible, any'} one of these changes would start the job now`,
    list(remedies.map(each => el('code', {}, each)))),
  obstacles?.length > 1 && section('Other reasons', obstacles.filter((_, i) => i !== cause).map(obstacle)),
  priority && priorities({job, priority}, obstacles),
  failed_nodes && section('Failing nodes', list(failed_nodes.map(each => each.text))),
  attempts?.length > 0 && section('Attempts', attemptTable(attempts, 'Attempt', each => each.attempt)),
  retry && section('Retries', el('p', {}, el('code', {}, retry.options)), el('p', {}, retry.text)),
  advice?.length > 0 && section('Recommendations', list(advice)),
  used?.length > 0 && !hasCharts &&
    section('Resource usage', table(['Resource', 'Usage', ''], used.map(each => [each.what, each.text, meter(each.used, each.asked, 'cpus', each.text)]))),
];
