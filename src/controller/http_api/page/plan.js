// The coming hours: who runs where until when, whom backfill has planned after them, and which nodes are unavailable.
import {cluster, isOnNodes, isWaiting, now, polled, timeLeft} from './cluster.js';
import {count, dateAndTime, el, field, fill, hosts, moment, note, options, searchBox} from './dom.js';
import {nodeAddress} from './nodes.js';

const LANES_MAX = 100, ROWS_MAX = 8, ROW_PX = 20, TICKS = 6;

// lanes: [name, bars]; a bar: {from, until, text, kind, href}. Bars that overlap lie below one another.
export function chart(lanes, from, until) {
  const at = time => 100 * (Math.min(Math.max(time, from), until) - from) / (until - from);
  const ticks = Array.from({length: TICKS}, (_, i) => from + i * (until - from) / TICKS).map(time =>
    el('span', {class: 'tick faint', style: {left: `${at(time)}%`}},
      until - from > 86400 ? moment(time) : dateAndTime(time).slice(11, until - from > 1800 ? 16 : 19)));
  const lane = (name, rows, children) => el('div', {class: 'lane'},
    el('span', {title: name}, name), el('div', {class: 'track', style: {height: `${Math.max(rows, 1) * ROW_PX + 1}px`}}, children));
  return [lane('', 1, ticks), ...lanes.map(([name, bars]) => {
    const ends = [];
    const drawn = bars.sort((a, b) => a.from - b.from).flatMap(bar => {
      const row = [...ends, -Infinity].findIndex(end => end <= bar.from);
      if (row >= ROWS_MAX) return [];
      ends[row] = bar.until;
      return el('a', {class: `bar ${bar.kind}`, href: bar.href, title: `${bar.text}: ${moment(bar.from)} – ${moment(bar.until)}`,
        style: {left: `${at(bar.from)}%`, width: `${at(bar.until) - at(bar.from)}%`, top: `${row * ROW_PX + 1}px`}}, bar.text);
    });
    return lane(drawn.length < bars.length ? `${name} (+${bars.length - drawn.length})` : name, ends.length, drawn);
  })];
}

export const endOf = job => job.state === 'SUSPENDED' ? now() + timeLeft(job)
  : job.end_time ?? job.start_time + 60 * (job.time_limit_minutes ?? Infinity);

export function plan(main, parameters) {
  const search = field(searchBox('Node, user or job'), parameters, 'q', update), picture = el('section', {});
  const hours = field(el('select', {'aria-label': 'Hours'}, options([[1, '1 hour'], ['', '6 hours'], [24, '1 day'], [168, '1 week']])),
    parameters, 'hours', update);
  main.append(el('div', {class: 'tools'}, search, hours, el('span', {class: 'RUNNING'}, '━ running'), el('span', {class: 'PENDING'}, '┅ planned'),
    el('span', {class: 'reserved'}, '▨ reserved'), el('span', {class: 'unavailable'}, '▨ out of service')), picture);
  const reservations = polled('api/reservations', 10, update);

  function update() {
    const from = Math.floor(now() / 60) * 60, until = from + 3600 * (hours.value || 6), word = search.value.toLowerCase();
    const lanes = new Map(), add = (names, bar) => {
      for (const name of names.filter(each => `${each} ${bar.text}`.toLowerCase().includes(word))) {
        if (!lanes.has(name)) lanes.set(name, []);
        lanes.get(name).push({href: nodeAddress(name), ...bar});
      }
    };
    const {reservations: visible = [], reserved_nodes = ''} = reservations().value ?? {};
    for (const each of visible.filter(({start_time, end_time}) => start_time < until && end_time > from))
      add(hosts(each.nodes), {from: each.start_time, until: each.end_time, text: `reservation ${each.name}`, kind: 'reserved'});
    add(hosts(reserved_nodes).filter(name => !lanes.has(name)), {from, until: Infinity, text: 'reserved', kind: 'reserved'});  // PrivateData hides the rest
    for (const {name, state, reason} of cluster.nodes.values())
      if (['down', 'drained', 'draining'].includes(state)) add([name], {from, until: Infinity, text: `${state}: ${reason}`, kind: 'unavailable'});
    for (const job of cluster.jobs.values()) {
      if (!job.nodes || !job.start_time || job.start_time >= until || !(isOnNodes(job) || isWaiting(job))) continue;
      const bar = {from: job.start_time, until: endOf(job), text: `${job.label} ${job.user} ${job.name}`, kind: job.state, href: `#job?id=${job.id}`};
      add(hosts(job.nodes), bar);
    }
    const {compare} = new Intl.Collator('en', {numeric: true});
    fill(picture, lanes.size > LANES_MAX && note(`Showing the first ${LANES_MAX} of ${count(lanes.size)} nodes. Search to find others.`),
      lanes.size ? chart([...lanes].sort(([a], [b]) => compare(a, b)).slice(0, LANES_MAX), from, until) : note('No running or planned jobs.'));
  }
  return update;
}
