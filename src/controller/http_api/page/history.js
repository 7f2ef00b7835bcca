// Past jobs from accounting, a page at a time.
import {ask, cluster, now} from './cluster.js';
import {count, el, field, fill, fitIds, jobLink, jobState, moment, options, searchBox, span, table} from './dom.js';

const PAGE = 50, TYPING_MS = 300, SEARCH_MS = 10000, REFRESH_MS = 5000, JOB_ID_LIMIT = 0xfffffffe;
const LAG_S = 600;  // by which accounting may hear late of a job's end
const STATES = [['', 'All states'], ['completed', 'completed'], ['failed,timeout,out_of_memory,node_fail,boot_fail,deadline', 'any failure'],
  ['timeout', 'timeout'], ['out_of_memory', 'out of memory'], ['cancelled', 'cancelled']];
const PERIODS = [[1, 'Last day'], [7, 'Last week'], ['', 'Last 30 days'], [365, 'Last year']];
const HEADS = ['Job', 'Name', 'User', 'Account', 'Partition', 'State', 'Exit code', 'CPUs', 'GPUs', 'Run time', 'Ended'];

function progress(tasks) {
  const parts = Object.entries(tasks), all = parts.reduce((sum, [, number]) => sum + number, 0);
  return [parts.map(([state, number]) => `${count(number)} ${state.toLowerCase()}`).join(', '),
    el('span', {class: 'meter'}, parts.map(([state, number]) => el('i', {class: state, style: {width: `${100 * number / all}%`}})))];
}

const labelOf = ({job, array}) => array ? `${array.id}_*` : job.label;
const row = ({job, exit_code, array}) => [
  array ? el('a', {href: `#history?q=job:${array.id}`}, labelOf({array})) : jobLink(job), job.name, job.user, job.account, job.partition,
  array ? progress(array.tasks) : jobState(job), !array && job.end_time && exit_code, job.cpus, job.gpus || '',
  !array && job.start_time && span(job.run_seconds), moment(job.end_time).split(/(?= )/).map(part => el('span', {}, part))];

// The first row of each job or array. Job IDs can be reused.
function distinct(rows) {
  const seen = new Set();
  return rows.filter(each => seen.size < seen.add(each.array ? labelOf(each) : `${each.job.id} ${each.job.submit_time}`).size);
}

// A number alone can be a job's ID or a part of its name, so it gives two queries.
function queriesOf(text) {
  const filters = {}, words = [];
  for (const word of text.split(' ').filter(Boolean)) {
    const [, key, value] = word.match(/^(user|account|partition|name|job):(.*)/) ?? [];
    if (key) filters[key] = value;
    else words.push(word);
  }
  const name = words.join(' '), job = /^\d+([_+]\S*)?$/.test(name) && parseInt(name);
  return [...job > 0 && job < JOB_ID_LIMIT ? [{job, ...filters}] : [], {name, ...filters}];
}

export function history(main, parameters) {
  if (!parameters.has('q') && cluster.about.user && !cluster.about.operator) parameters.set('q', `user:${cluster.about.user} `);
  let wanted, loading = false, timer, refreshAt;
  const search = field(searchBox('Name, job ID, user:, account:, partition:'), parameters, 'q', () => {
    clearTimeout(timer);
    timer = setTimeout(restart, TYPING_MS);
  });
  const state = field(el('select', {'aria-label': 'State'}, options(STATES)), parameters, 'state', restart);
  const days = field(el('select', {'aria-label': 'Period'}, options(PERIODS)), parameters, 'days', restart);
  const found = el('span', {role: 'status'}), body = el('section', {class: 'history'}), more = el('button', {onclick() {
    Object.assign(wanted, {size: rows().length + PAGE, error: null, deadline: Date.now() + SEARCH_MS});
    load();
  }});
  main.append(el('div', {class: 'tools'}, search, state, days, found), body, el('div', {}, more));

  const rows = () => distinct(wanted.searches.flatMap(each => each.rows)), unfinished = () => wanted.searches.find(each => each.cursor !== null);
  const page = query => ask(`api/history?${new URLSearchParams(query)}`);

  function restart() {
    // With a fixed end, an array does not move to an earlier page when another of its tasks ends.
    const until = Math.ceil(now()) + 1, since = until - 86400 * (days.value || 30);
    const searches = queriesOf(search.value).map(filters => ({query: {...filters, state: state.value, since, until}, rows: [], cursor: ''}));
    wanted = {searches, size: PAGE, deadline: Date.now() + SEARCH_MS};
    refreshAt = Date.now() + REFRESH_MS;
    load();
  }

  // One request at a time. A response may have few jobs, or be for an earlier search.
  async function load() {
    if (loading) return;
    loading = true;
    while (body.isConnected && unfinished() && rows().length < wanted.size && !wanted.error) {
      draw();
      const asked = wanted, part = unfinished();
      await page({...part.query, cursor: part.cursor, limit: asked.size - rows().length}).then(
        ({jobs, ...position}) => Object.assign(part, {rows: [...part.rows, ...jobs]}, position), error => asked.error = error.message);
      if (asked === wanted && Date.now() > asked.deadline) break;
    }
    loading = false;
    draw();
  }

  // Adds the jobs that have ended since the search. If they fill a page, the search goes on from that page instead.
  async function refresh() {
    refreshAt = Infinity;
    const asked = wanted, until = Math.ceil(now()) + 1;
    for (const part of asked.searches.filter(each => each.cursor !== '')) {
      const {jobs, ...position} = await page({...part.query, since: part.query.until - LAG_S, until, limit: PAGE}).catch(() => ({}));
      if (!jobs || loading || asked.size > PAGE) break;
      if (jobs.length < PAGE) part.rows = distinct([...jobs, ...part.rows]);
      else Object.assign(part, {rows: jobs, query: {...part.query, until}}, position);
    }
    refreshAt = Date.now() + REFRESH_MS;
    draw();
  }

  function draw() {
    const {error, size} = wanted, all = rows(), part = unfinished(), isPaused = !loading && part && all.length < size;
    const soFar = part?.searched_to ? `${count(all.length)} since ${moment(part.searched_to)}` : '';
    found.className = error ? 'bad' : 'faint';
    found.textContent = error ?? (loading ? `Searching… ${soFar}` : isPaused ? `Found ${soFar || count(all.length)}. Older jobs have not been searched.`
      : `${part ? 'The latest ' : ''}${count(all.length)} found`);
    Object.assign(more, {hidden: !part, textContent: error ? 'Retry' : isPaused ? 'Continue searching' : 'Show older jobs'});
    fitIds(body, all.map(labelOf));
    fill(body, all.length > 0 && table(HEADS, all.map(row)));
  }

  restart();
  // Rows do not move under a user who has asked for older jobs.
  return () => Date.now() > refreshAt && !loading && !wanted.error && wanted.size === PAGE && refresh();
}
