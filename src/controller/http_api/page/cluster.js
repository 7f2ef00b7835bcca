// The page's copy of the cluster, kept up by the controller's events, and its other requests.
import {useTimeZone} from './dom.js';
import {failOver, sleep} from './failover.js';

// The controller sends something every two seconds. It may need longer for the first snapshot of a long queue.
const SILENCE_MS = 5000, RECONNECT_MS = 12000, SNAPSHOT_MS = 40000, REQUEST_MS = 30000;
const NO_RESPONSE = 'the controller does not respond';

// `lost` says why the copy is old, if it is.
export const cluster = {jobs: new Map(), nodes: new Map(), about: {}, ready: false, version: 0, lost: ''};
let clockOffset = 0, currentAt = 0;
// The controller's time. It stops while the copy is old.
export const now = () => (cluster.lost ? currentAt : Date.now()) / 1000 + clockOffset;
const ON_NODES = new Set(['RUNNING', 'SUSPENDED', 'CONFIGURING', 'COMPLETING', 'STOPPED', 'RESIZING', 'SIGNALING']);
export const isOnNodes = job => ON_NODES.has(job.state);
export const isWaiting = job => job.held || job.state === 'PENDING' || job.state === 'EXPEDITING';
// Pending or running on another cluster of the federation.
export const isRemote = job => job.state === 'REVOKED' && !job.end_time;
export const isActive = job => isWaiting(job) || isOnNodes(job) || isRemote(job);
export const mayManage = job => cluster.about.operator || job.user === cluster.about.user || cluster.about.coordinates?.includes(job.account);

// The controller gives these times. The page only lets them run on.
const sinceCounted = job => job.counted_at ? now() - job.counted_at : 0;
export const runTime = job => job.run_seconds + sinceCounted(job);
export const timeLeft = job => job.left_seconds == null ? Infinity : job.left_seconds - sinceCounted(job);

async function request(path, more) {
  const token = sessionStorage.getItem('token');
  const answer = await fetch(path, {headers: {'X-Flurm-Request': '1', ...token && {'X-SLURM-USER-TOKEN': token}}, ...more});
  if (answer.ok) return answer;
  const said = await answer.json().catch(() => ({error: `HTTP status ${answer.status}`}));
  throw Object.assign(new Error(said.error), {status: answer.status});
}

// A link could not send the page's token.
export async function download(path, name) {
  const href = URL.createObjectURL(await (await request(path)).blob());
  Object.assign(document.createElement('a'), {href, download: name}).click();
  URL.revokeObjectURL(href);
}

// A stopped controller would keep these, and with them the few connections that a browser allows.
const unanswered = new Set();
export async function ask(path, method = 'GET', body) {
  const waiting = new AbortController(), timer = setTimeout(() => waiting.abort(), REQUEST_MS);
  unanswered.add(waiting);
  try {
    return await (await request(path, {method, body: JSON.stringify(body), signal: waiting.signal})).json();
  } catch (error) {
    throw error.status ? error : new Error(method === 'GET' ? NO_RESPONSE : `${NO_RESPONSE}; the request may have taken effect`);
  } finally {
    clearTimeout(timer);
    unanswered.delete(waiting);
  }
}

// For what is no event. The function that is returned asks again when the answer is old, or was for another `key`.
// `path` and `seconds` may be functions that give them.
export function polled(path, seconds, changed) {
  let answer = {}, asking = false, due = 0, lastKey, hasFailed = false;
  async function poll() {
    const asked = path.call?.() ?? path;
    const fresh = await ask(asked).then(value => ({value, asked}), ({message, status}) => ({error: message, status}));
    const isOutage = Boolean(fresh.error) && ![400, 403, 404, 409].includes(fresh.status);
    // A value stays while the page is marked as old, and once before that: the stream may not have failed yet.
    if (!isOutage || answer.asked !== asked || (hasFailed && !cluster.lost)) answer = fresh;
    [asking, hasFailed, due] = [false, isOutage, Date.now() + (isOutage ? 3 : seconds.call?.() ?? seconds) * 1000];
    changed();
  }
  return key => {
    if (!asking && (Date.now() >= due || key !== lastKey)) {
      [asking, lastKey] = [true, key];
      poll();
    }
    return answer;
  };
}

const handlers = {
  begin(about) {
    Object.assign(cluster, {jobs: new Map(), nodes: new Map(), about, ready: false});
    clockOffset = about.now - Date.now() / 1000;
    useTimeZone(about);
  },
  nodes({changed, gone}) {
    for (const name of gone) cluster.nodes.delete(name);
    for (const node of changed) cluster.nodes.set(node.name, node);
  },
  jobs({changed, gone}) {
    // Copies of one object keep a fixed layout, which is several times faster to search than fields added one by one.
    const {columns} = cluster.about, blank = Object.fromEntries([...columns, 'words'].map(name => [name, null]));
    for (const id of gone) cluster.jobs.delete(id);
    for (const row of changed) {
      const job = {...blank};
      columns.forEach((name, i) => job[name] = row[i]);
      job.words = [job.id, job.label, job.name, job.user, job.account, job.partition, job.reason, job.nodes].join(' ').toLowerCase();
      cluster.jobs.set(job.id, job);
    }
  },
  ready() { cluster.ready = true; },
};

// EventSource cannot send a token, so the stream is read here. Returns why it has ended.
async function readEvents(changed, lose) {
  const silence = new AbortController();
  let timers = [setTimeout(() => silence.abort(), RECONNECT_MS)], rest = '';
  try {
    const reader = (await request('api/events', {signal: silence.signal})).body.pipeThrough(new TextDecoderStream()).getReader();
    for (let piece; !(piece = await reader.read()).done;) {
      const events = (rest + piece.value).split('\n\n');
      rest = events.pop();
      for (const event of events) {
        const [head, name] = event.match(/^event: (\w+)\ndata: /) ?? [];
        handlers[name]?.(JSON.parse(event.slice(head.length)));
        if (name) cluster.version++;
      }
      timers.forEach(clearTimeout);
      timers = [setTimeout(() => silence.abort(), cluster.ready ? RECONNECT_MS : SNAPSHOT_MS), cluster.ready && setTimeout(lose, SILENCE_MS, NO_RESPONSE)];
      if (cluster.ready) cluster.lost = '';
      if (!cluster.lost) currentAt = Date.now();
      if (events.length) changed();
    }
    return new Error('the controller closed the connection');
  } catch (error) {
    return error.status ? error : new Error(NO_RESPONSE);
  } finally {
    timers.forEach(clearTimeout);
    silence.abort();
  }
}

// Connects again and again, or moves to another controller. Returns the error when the user has to sign in.
export async function follow(changed) {
  function lose(reason) {
    cluster.lost = reason;
    changed();
  }
  for (;;) {
    const error = await readEvents(changed, lose);
    if (error.status === 401) return error;
    if (error.message === NO_RESPONSE) unanswered.forEach(each => each.abort());
    lose(error.message);
    await sleep(1000 + 2000 * Math.random());
    await failOver(cluster.about);
  }
}
