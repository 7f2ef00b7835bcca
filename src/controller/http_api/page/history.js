// Past jobs from accounting, a page at a time.
import {ask, cluster, now} from './cluster.js';
import {count, el, field, fill, jobLink, jobState, moment, options, searchBox, span, table} from './dom.js';

const PAGE = 50, TYPING_MS = 300, SEARCH_MS = 10000;
const STATES = [['', 'All states'], ['completed', 'completed'], ['failed,timeout,out_of_memory,node_fail,boot_fail,deadline', 'any failure'],
  ['timeout', 'timeout'], ['out_of_memory', 'out of memory'], ['cancelled', 'cancelled']];
const PERIODS = [[1, 'Last day'], [7, 'Last week'], ['', 'Last 30 days'], [365, 'Last year']];
const HEADS = ['Job', 'Name', 'User', 'Account', 'Partition', 'State', 'Exit code', 'CPUs', 'GPUs', 'Run time', 'Ended'];

function progress(tasks) {
  const parts = Object.entries(tasks), all = parts.reduce((sum, [, number]) => sum + number, 0);
  return [parts.map(([state, number]) => `${count(number)} ${state.toLowerCase()}`).join(', '),
    el('span', {class: 'meter'}, parts.map(([state, number]) => el('i', {class: state, style: {width: `${100 * number / all}%`}})))];
}

const row = ({job, exit_code, array}) => [
  array ? el('a', {href: `#history?q=${array.id}`}, `${array.id}_*`) : jobLink(job), job.name, job.user, job.account, job.partition,
  array ? progress(array.tasks) : jobState(job), !array && job.end_time && exit_code, job.cpus, job.gpus || '',
  !array && job.start_time && job.end_time && span(job.end_time - job.start_time), moment(job.end_time)];

function filtersOf(text) {
  const filters = {}, words = [];
  for (const word of text.split(' ').filter(Boolean)) {
    const [, key, value] = word.match(/^(user|account|partition|name):(.*)/) ?? [];
    if (key) filters[key] = value;
    else if (/^\d+([_+].*)?$/.test(word)) filters.job = parseInt(word);
    else words.push(word);
  }
  return {name: words.join(' '), ...filters};
}

export function history(main, parameters) {
  if (!parameters.has('q') && cluster.about.user && !cluster.about.operator) parameters.set('q', `user:${cluster.about.user} `);
  let wanted, loading = false, timer;
  const search = field(searchBox('Name, job ID, user:, account:, partition:'), parameters, 'q', () => {
    clearTimeout(timer);
    timer = setTimeout(restart, TYPING_MS);
  });
  const state = field(el('select', {'aria-label': 'State'}, options(STATES)), parameters, 'state', restart);
  const days = field(el('select', {'aria-label': 'Period'}, options(PERIODS)), parameters, 'days', restart);
  const found = el('span', {role: 'status'}), body = el('section', {class: 'history'}), more = el('button', {onclick() {
    Object.assign(wanted, {size: wanted.rows.length + PAGE, error: null, deadline: Date.now() + SEARCH_MS});
    load();
  }});
  main.append(el('div', {class: 'tools'}, search, state, days, found), body, el('div', {}, more));

  function restart() {
    // With a fixed end, an array does not move to an earlier page when another of its tasks ends.
    const until = Math.ceil(now()) + 1, since = until - 86400 * (days.value || 30);
    wanted = {query: {...filtersOf(search.value), state: state.value, since, until}, rows: [], cursor: '', size: PAGE, deadline: Date.now() + SEARCH_MS};
    load();
  }

  // One request at a time. A response may have few jobs, or be for an earlier search.
  async function load() {
    if (loading) return;
    loading = true;
    while (body.isConnected && wanted.cursor !== null && wanted.rows.length < wanted.size && !wanted.error) {
      draw();
      const asked = wanted, query = new URLSearchParams({...asked.query, cursor: asked.cursor, limit: asked.size - asked.rows.length});
      await ask(`api/history?${query}`).then(({jobs, ...position}) => Object.assign(asked, {rows: [...asked.rows, ...jobs]}, position),
        error => asked.error = error.message);
      if (asked === wanted && Date.now() > asked.deadline) break;
    }
    loading = false;
    draw();
  }

  function draw() {
    const {rows, cursor, error, size, searched_to} = wanted, isPaused = !loading && cursor !== null && rows.length < size;
    const soFar = searched_to ? `${count(rows.length)} since ${moment(searched_to)}` : '';
    found.className = error ? 'bad' : 'faint';
    found.textContent = error ?? (loading ? `Searching… ${soFar}` : isPaused ? `Found ${soFar}. Older jobs have not been searched.`
      : `${cursor === null ? '' : 'The latest '}${count(rows.length)} found`);
    Object.assign(more, {hidden: cursor === null, textContent: error ? 'Retry' : isPaused ? 'Continue searching' : 'Show older jobs'});
    fill(body, rows.length > 0 && table(HEADS, rows.map(row)));
  }

  restart();
  return () => {};
}
