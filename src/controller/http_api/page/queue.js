// The queue. Only the rows in sight exist as elements, however many jobs there are.
import {cluster, isActive, isOnNodes, isRemote, isWaiting, now, polled, runTime, timeLeft} from './cluster.js';
import {count, el, field, fill, fitIds, hosts, jobLink, jobState, options, searchBox, span} from './dom.js';
import {selection} from './selection.js';

const ROW_PX = 32, SPARE_ROWS = 10, SHORT_QUEUE = 2000;
const hasEnded = job => !isActive(job);
const seconds = job => isWaiting(job) || isRemote(job) ? now() - job.submit_time : runTime(job);
let priorities = new Map();  // they change with time, so they are not among the events
const priorityOf = job => isWaiting(job) ? priorities.get(job.id) : undefined;
const expectedAt = job => isWaiting(job) && job.start_time > now() ? job.start_time : Infinity;
const finite = (prefix, time) => isFinite(time) ? prefix + span(time) : '';
const COLUMNS = [
  {title: 'Job', value: job => job.id, shown: jobLink, class: 'id'},
  {title: 'Name', value: job => job.name, class: 'long'},
  {title: 'User', value: job => job.user, class: 'wide word'},
  {title: 'Account', value: job => job.account, class: 'wide word from-1340'},
  {title: 'Partition', value: job => job.partition, class: 'wide word from-1180'},
  {title: 'State', value: job => isOnNodes(job) ? -Infinity : hasEnded(job) ? 1 : -(priorityOf(job) ?? 0), shown: jobState, class: 'state'},
  {title: 'CPUs', value: job => job.cpus, class: 'wide number from-940'},
  {title: 'GPUs', value: job => job.gpus, shown: job => job.gpus || '', class: 'wide number from-940'},
  {title: 'Priority', value: job => -(priorityOf(job) ?? -1), shown: priorityOf, class: 'wide priority from-1180'},
  {title: 'Time', value: seconds, shown: job => span(seconds(job)), class: 'wide duration from-1180'},
  {title: 'Time left', value: timeLeft, shown: job => finite('', timeLeft(job)), class: 'wide duration'},
  {title: 'Expected start', value: expectedAt, shown: job => finite('in ', expectedAt(job) - now()), class: 'wide start'},
  {title: 'Nodes / reason', value: job => isWaiting(job) ? job.reason : job.nodes, shown: job => el('div', {}, isWaiting(job) ? job.reason : job.nodes), class: 'long reason'},
];
const STATES = {running: isOnNodes, pending: isWaiting, ended: hasEnded};

// All words have to be found. "user:ann" and the like want a whole value.
function testOf(word) {
  const [, key, value] = word.match(/^(user|account|qos|name|reason|node):(.*)/) ?? [];
  if (key === 'node') return job => job.nodes && hosts(job.nodes.toLowerCase()).includes(value);
  return key ? job => job[key].toLowerCase() === value : job => job.words.includes(word);
}

export function queue(main, parameters) {
  let rows = [], version, order = COLUMNS[5], direction = 1, ranked;
  const ranking = polled('api/priorities', 30, update);
  const refilter = () => {
    version = null;
    scroller.scrollTop = 0;
    update();
  };
  const search = field(searchBox('Search, or user:, account:, node:'), parameters, 'q', refilter);
  const state = field(el('select', {'aria-label': 'State'}, options([['', 'All states'], ...Object.keys(STATES).map(name => [name, name])])),
    parameters, 'state', refilter);
  const partition = field(el('select', {'aria-label': 'Partition'}), parameters, 'partition', refilter);
  const heads = COLUMNS.map(column => el('th', {class: column.class}, el('button', {onclick() {
    [order, direction] = [column, order === column ? -direction : 1];
    refilter();
  }}, column.title)));
  const selected = selection(() => rows.map(row => row.job), drawRows), ticks = (tag, box) => cluster.about.user && el(tag, {class: 'tick-box'}, box);
  const found = el('span', {class: 'faint', id: 'found'}), body = el('tbody', {onkeydown: moveFocus, onchange: selected.toggle});
  const whole = el('div', {}, el('table', {}, el('thead', {}, el('tr', {}, ticks('th', selected.all), heads)), body));
  const scroller = el('div', {class: 'scroller', onscroll: drawRows}, whole);
  const own = cluster.about.user && el('button', {onclick() {
    search.value = `user:${cluster.about.user}`;
    search.oninput();
  }}, 'My jobs');
  main.append(el('div', {class: 'tools'}, search, own, state, partition, found, selected.tools), scroller);
  search.onkeydown = event => {
    if (event.key !== 'ArrowDown') return;
    event.preventDefault();
    body.querySelector('a')?.focus();
  };

  function moveFocus(event) {
    const way = {ArrowDown: 'nextElementSibling', ArrowUp: 'previousElementSibling'}[event.key];
    if (!way) return;
    event.preventDefault();
    event.target.closest('tr')[way]?.querySelector('a').focus();
  }

  function filter() {
    const tests = search.value.toLowerCase().split(' ').filter(Boolean).map(testOf), chosen = parameters.get('partition') ?? '';
    if (state.value) tests.push(STATES[state.value]);
    if (chosen) tests.push(job => job.partition.includes(chosen) && job.partition.split(',').includes(chosen));
    const lists = new Set([chosen]), keyed = [];
    for (const job of cluster.jobs.values()) {
      lists.add(job.partition);
      if (tests.every(test => test(job))) keyed.push({key: order.value(job), job});
    }
    rows = keyed.sort((a, b) => direction * ((a.key > b.key) - (a.key < b.key)));
    fitIds(whole, rows.map(row => row.job.label));
    const names = new Set([...lists].flatMap(list => list.split(',')).concat('').sort());
    fill(partition, options([...names].map(name => [name, name || 'All partitions'])));
    partition.value = chosen;
    found.textContent = `${count(rows.length)} of ${count(cluster.jobs.size)} jobs`;
    heads.forEach((head, i) => head.ariaSort = COLUMNS[i] !== order ? null : direction > 0 ? 'ascending' : 'descending');
  }

  function drawRows() {
    const inSight = Math.ceil(scroller.clientHeight / ROW_PX) + 2 * SPARE_ROWS;
    const first = Math.max(Math.min(Math.floor(scroller.scrollTop / ROW_PX) - SPARE_ROWS, rows.length - inSight), 0);
    Object.assign(whole.style, {height: `${(rows.length + 1) * ROW_PX}px`, paddingTop: `${first * ROW_PX}px`});
    fill(body, rows.slice(first, first + inSight).map(({job}) =>
      el('tr', {}, ticks('td', selected.box(job)), COLUMNS.map(column => el('td', {class: column.class}, (column.shown ?? column.value)(job))))));
    selected.show(body);
  }

  function update() {
    const {value} = cluster.ready ? ranking(cluster.jobs.size < SHORT_QUEUE && cluster.version) : {};
    if (value && value !== ranked) {
      priorities = new Map(value.ids.map((id, i) => [id, value.priorities[i]]));
      [ranked, version] = [value, null];
    }
    if (version !== cluster.version) filter();
    version = cluster.version;
    drawRows();
  }
  return update;
}
