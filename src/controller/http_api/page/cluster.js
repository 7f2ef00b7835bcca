// The page's copy of the cluster, kept up by the controller's events, and its other requests.
import {useTimeZone} from './dom.js';

export const cluster = {jobs: new Map(), nodes: new Map(), about: {}, ready: false, version: 0};
let clockOffset = 0;
export const now = () => Date.now() / 1000 + clockOffset;
const ON_NODES = new Set(['RUNNING', 'SUSPENDED', 'CONFIGURING', 'COMPLETING', 'STOPPED', 'RESIZING', 'SIGNALING']);
export const isOnNodes = job => ON_NODES.has(job.state);
export const isWaiting = job => job.held || job.state === 'PENDING' || job.state === 'EXPEDITING';
// Pending or running on another cluster of the federation.
export const isRemote = job => job.state === 'REVOKED' && !job.end_time;

async function request(path, more) {
  const token = sessionStorage.getItem('token');
  const answer = await fetch(path, {headers: {'X-Flurm-Request': '1', ...token && {'X-SLURM-USER-TOKEN': token}}, ...more});
  if (answer.ok) return answer;
  const said = await answer.json().catch(() => ({error: `HTTP status ${answer.status}`}));
  throw Object.assign(new Error(said.error), {status: answer.status});
}
export const ask = async (path, method = 'GET', body) => (await request(path, {method, body: JSON.stringify(body)})).json();

// For what is no event. The function that is returned asks again when the answer is old, or was for another `key`.
// `path` and `seconds` may be functions that give them.
export function polled(path, seconds, changed) {
  let answer = {}, asking = false, due = 0, lastKey;
  return key => {
    if (!asking && (Date.now() >= due || key !== lastKey)) {
      [asking, lastKey] = [true, key];
      ask(path.call?.() ?? path).then(value => answer = {value}, ({message, status}) => answer = {error: message, status}).then(() => {
        [asking, due] = [false, Date.now() + (answer.error && ![400, 403, 404, 409].includes(answer.status) ? 3 : seconds.call?.() ?? seconds) * 1000];
        changed();
      });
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

// EventSource cannot send a token, so the stream is read here. The controller is never silent for long.
async function readEvents(changed) {
  const silence = new AbortController(), expect = () => setTimeout(() => silence.abort(), 40000);
  let timer = expect(), rest = '';
  const reader = (await request('api/events', {signal: silence.signal})).body.pipeThrough(new TextDecoderStream()).getReader();
  for (let piece; !(piece = await reader.read()).done;) {
    clearTimeout(timer);
    timer = expect();
    const events = (rest + piece.value).split('\n\n');
    rest = events.pop();
    for (const event of events) {
      const [head, name] = event.match(/^event: (\w+)\ndata: /) ?? [];
      handlers[name]?.(JSON.parse(event.slice(head.length)));
    }
    cluster.version++;
    if (events.length) changed();
  }
  return new Error('the controller closed the connection');
}

// Connects again and again; returns the error when the user has to sign in.
export async function follow(changed, lost) {
  for (;;) {
    const error = await readEvents(changed).catch(caught => caught);
    lost(error);
    if (error.status === 401) return error;
    await new Promise(done => setTimeout(done, 1000 + 2000 * Math.random()));
  }
}
