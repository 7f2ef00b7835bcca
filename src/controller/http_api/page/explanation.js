// The report of `flurm explain`, with the deciding cause first.
import {command, count, counted, el, jobLink, list, meter, moment, note, section, span, table} from './dom.js';
import {copies} from './federation.js';

const obstacle = each => el('div', {},
  el('b', {}, each.reason, each.partition && ` in ${each.partition}`), ` ${each.text} ${each.detail}`, each.until && ` Until ${moment(each.until)}.`,
  each.reason !== 'Priority' &&
    list([...each.jobs.map(({job, text}) => [jobLink(job), ` of user ${job.user} ${text}`]), each.other_jobs && counted(each.other_jobs, 'other job')]));

function priorities(own, obstacles) {
  const rows = [...obstacles.find(each => each.reason === 'Priority')?.jobs ?? [], own];
  const factors = [...new Set(rows.flatMap(row => Object.keys(row.priority.parts)))], hasTiers = rows.some(row => row.priority.tier !== 1);
  return section('Priority', table(['Job', 'User', 'Total', ...factors.map(name => name.replace('_', ' ')), hasTiers && 'Partition tier'],
    rows.map(({job, priority}) => [job === own.job ? el('b', {}, 'This job') : jobLink(job), job.user,
      count(priority.total) + (priority.remark && ` (${priority.remark})`), ...factors.map(name => count(priority.parts[name] ?? 0)),
      hasTiers && priority.tier])));
}

const remedies = (title, changes) => changes?.length > 0 &&
  section(title, changes.map(each => el('div', {class: 'offers'}, el('b', {}, each.text, each.note && ` (${each.note})`), each.command ? command(each.command) : note('Submit the job again.'))));

export const requested = ({options, submit_line, command: program, work_dir, stdout, stderr}) => section('Request',
  Object.entries({Options: options, 'Submitted as': submit_line, Command: program, Directory: work_dir, Output: stdout, Errors: stderr})
    .filter(([, value]) => value).map(([name, value]) => el('div', {class: 'offers'}, el('span', {class: 'faint'}, name), command(value))),
  !options && note('Accounting does not keep the options of a job.'));

const FAULTS = ['error', 'oom', 'timeout', 'stall', 'launch', 'node', 'idle_gpus'];

// `heading` and `name` are those of the first column.
export const attemptTable = (attempts, heading, name) => {
  const hasGpus = attempts.some(each => each.gpus);
  return table([heading, 'Started', 'Duration', 'Nodes', ...hasGpus ? ['GPUs'] : [], 'Outcome'], attempts.map(each => [
    name(each), moment(each.start_time), span(each.run_seconds), each.nodes, ...hasGpus ? [each.gpus] : [],
    el('span', {class: FAULTS.includes(each.outcome) ? 'bad' : null}, each.text)]));
};

export const explained = ({job, summary, failure, cause, obstacles, changes, eligible, start, priority, used, advice, federation, attempts, retry,
  idle_gpus, failed_nodes, array, step_failure, progress, price, charges}, hasCharts) => [
  array && array.summary !== summary && el('p', {}, array.summary),
  el('p', {}, summary),
  array?.first_failure && section('Failed tasks', el('p', {}, command(array.failed_tasks)),
    el('p', {}, jobLink(array.first_failure.job), `: ${array.first_failure.text}`)),
  step_failure && section('Steps', el('p', {class: 'bad'}, step_failure)),
  progress && section('Progress', el('p', {class: 'bad'}, progress)),
  federation && copies(federation),
  failure && section('Cause', failure.text),
  idle_gpus && section('Idle GPUs', el('p', {class: 'bad'}, idle_gpus.text)),
  cause != null && section('Cause', obstacle(obstacles[cause])),
  start && section('Expected start', start.nodes && el('p', {}, el('b', {}, moment(start.time)), ` on ${start.nodes}`),
    start.earliest_time && start.earliest_time !== start.time && el('p', {}, 'Not before ', el('b', {}, moment(start.earliest_time))),
    el('p', {class: start.never ? 'bad' : 'faint'}, start.text),
    start.likely_time && el('p', {}, 'Likely start, based on recent run times: ', el('b', {}, moment(start.likely_time)))),
  remedies(`${eligible ? 'Any' : 'If it were eligible, any'} one of these changes would start the job now`, changes?.filter(each => each.starts_now)),
  remedies('Any one of these changes would let the job start later', changes?.filter(each => !each.starts_now)),
  obstacles?.length > 1 && section('Other reasons', obstacles.filter((_, i) => i !== cause).map(obstacle)),
  priority && !job.held && !start.never && priorities({job, priority}, obstacles),
  (price || charges) && section('Budget', [price, ...charges ?? []].map(each => each && el('p', {}, each.text))),
  failed_nodes && section('Failing nodes', list(failed_nodes.map(each => each.text))),
  attempts?.length > 0 && section('Attempts', attemptTable(attempts, 'Attempt', each => each.attempt)),
  retry && section('Retries', el('p', {}, el('code', {}, retry.options)), el('p', {}, retry.text)),
  advice?.length > 0 && section('Recommendations', list(advice)),
  used?.length > 0 && !hasCharts &&
    section('Resource usage', table(['Resource', 'Usage', ''], used.map(each => [each.what, each.text, meter(each.used, each.asked, 'cpus', each.text)]))),
];
