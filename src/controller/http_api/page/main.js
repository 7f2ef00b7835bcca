// The frame of the page. A view is a function that fills <main> and returns what brings it up to date.
import {budgets} from './budgets.js';
import {destroyCharts} from './charts.js';
import {ask, cluster, follow, now, polled} from './cluster.js';
import {dateAndTime, el, fill, note, zone} from './dom.js';
import {addressAt} from './failover.js';
import {goodput} from './goodput.js';
import {history as pastJobs} from './history.js';
import {idle} from './idle.js';
import {job} from './job.js';
import {limits} from './limits.js';
import {node, nodes} from './nodes.js';
import {accounts, controllers} from './overviews.js';
import {plan} from './plan.js';
import {queue} from './queue.js';
import {trends} from './trends.js';
import {where} from './where.js';

const views = new Map(Object.entries({queue, where, history: pastJobs, job, nodes, node, plan, trends, goodput, idle, limits, accounts,
  budgets, controllers}));
const one = selector => document.querySelector(selector);
const linkInAddress = () => location.hash.match(/^#sign-in\?link=(.*)/)?.[1];
let update = null, updated = 0, wasReady = false, hadJobs = false, role;

const status = polled('api/status', 5, showTrouble);
function showTrouble() {
  const {status: word, problems = []} = cluster.ready && status().value?.health || {};
  const textContent = problems.length ? `The cluster is ${word}: ${problems.join('; ')}.` : '';
  if (one('#trouble').textContent !== textContent) Object.assign(one('#trouble'), {textContent, hidden: !textContent});
}

function draw() {
  if (!cluster.about.cluster || document.hidden) return;
  showTrouble();
  // A long queue is shown while it loads. After a reconnection, the old picture stays until the new one is complete.
  if (update && !cluster.ready && (wasReady || (hadJobs && Date.now() - updated < 300))) return;
  hadJobs = cluster.jobs.size > 0;
  wasReady ||= cluster.ready;
  if (!update) {
    const [wanted, query] = location.hash.slice(1).split('?'), name = views.has(wanted) ? wanted : 'queue';
    for (const link of one('nav').children) link.ariaCurrent = link.hash === `#${name}` ? 'page' : null;
    document.title = `${name} · ${cluster.about.cluster} · FLURM`;
    destroyCharts();
    one('main').replaceChildren();
    update = views.get(name)(one('main'), new URLSearchParams(query));
  }
  update();
  updated = Date.now();
}
window.onhashchange = () => {
  if (linkInAddress()) return location.reload();
  update = null;
  if (cluster.lost) showConnection();  // its links have the address
  draw();
  one('main').focus();
};
setInterval(() => Date.now() - updated > 1100 && draw(), 300);  // clocks run on when nothing changes

document.onkeydown = event => {
  if (event.key !== '/' || event.target.matches('input, textarea')) return;
  event.preventDefault();
  one('[type=search]')?.focus();
};

const prefersDark = matchMedia('(prefers-color-scheme: dark)'), root = document.documentElement;
const paint = () => root.dataset.theme = localStorage.getItem('theme') ?? (prefersDark.matches ? 'dark' : 'light');
prefersDark.onchange = paint;
one('#theme').onclick = () => {
  localStorage.setItem('theme', root.dataset.theme === 'dark' ? 'light' : 'dark');
  paint();
};
paint();

function useToken(token) {
  sessionStorage.setItem('token', token);
  location.reload();
}
function offerSignIn(reason = '') {
  if (one('dialog').open) return;
  one('#refusal').textContent = reason;
  one('dialog').showModal();
}
const signOut = () => sessionStorage.getItem('token') ? useToken('')
  : ask('api/sign-out', 'POST').then(() => location.reload(), error => alert(`You are still signed in: ${error.message}`));
one('#user').onclick = () => cluster.about.user ? signOut() : offerSignIn();
one('dialog').onclose = ({target}) => target.returnValue && useToken(one('#token').value.trim().replace('SLURM_JWT=', ''));

function showConnection() {
  const {lost, ready, about: {cluster: name, standbys = []}} = cluster;
  const [textContent, className] = lost ? ['not connected', 'bad'] : [ready ? 'live' : 'loading', 'good'];
  if (one('#connection').textContent !== textContent) Object.assign(one('#connection'), {textContent, className});
  one('main').classList.toggle('old', Boolean(lost));
  one('#outage').hidden = !lost;
  fill(one('#outage'), lost && [
    el('span', {}, `Not connected: ${lost}. `, name && `This page shows the state of ${dateAndTime(now())}. `, 'It keeps trying. '),
    standbys.length > 0 && el('span', {}, 'Other controllers:',
      standbys.map(each => [' ', el('a', {href: addressAt(each)}, each.name || new URL(each.origin).host)]))] || []);
}

// Anybody can send a link of their own, so it replaces another user's session only after a question.
async function useLink(link) {
  try {
    await ask('api/sign-in', 'POST', {link, keep_other_user: true});
  } catch (error) {
    if (error.status === 401 && sessionStorage.getItem('token')) {  // it has expired
      sessionStorage.removeItem('token');
      return useLink(link);
    }
    if (error.status !== 412) throw error;
    if (!confirm(`Switch users? At present ${error.message}.`)) return;
    await ask('api/sign-in', 'POST', {link});
  }
  sessionStorage.removeItem('token');
}

// The secret is in the fragment, so that neither a proxy's log nor a link preview sees it.
const link = linkInAddress();
if (link) {
  history.replaceState(null, '', '#queue');
  await useLink(link).catch(error => offerSignIn(error.message));
}

function showChange() {
  const {user, proxied, operator, administrator} = cluster.about, previousRole = role;
  role = `${user} ${operator} ${administrator}`;
  if (role !== previousRole) update = null;  // views have other buttons then
  showConnection();
  one('#cluster').textContent = cluster.about.cluster ?? '';
  one('#zone').textContent = cluster.about.cluster ? zone.name : '';
  Object.assign(one('#user'), {textContent: proxied ? user : user ? `Sign out ${user}` : 'Sign in', disabled: proxied});
  draw();
}

// Without a token that was rejected, the browser may still have a session, or be allowed to read.
for (let hadToken = true; hadToken;) {
  const refusal = await follow(showChange);
  hadToken = Boolean(sessionStorage.getItem('token'));
  sessionStorage.removeItem('token');
  Object.assign(cluster, {about: {}, ready: false, lost: ''});
  showChange();
  Object.assign(one('#connection'), {textContent: 'not signed in', className: 'bad'});
  one('main').replaceChildren(note('Sign in to see this cluster.'));
  offerSignIn(refusal.message.startsWith('authentication required') ? '' : refusal.message);
}
