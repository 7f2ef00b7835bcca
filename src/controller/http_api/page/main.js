// The frame of the page. A view is a function that fills <main> and returns what brings it up to date.
import {cluster, follow} from './cluster.js';
import {job} from './job.js';
import {accounts, controllers, nodes} from './overviews.js';
import {plan} from './plan.js';
import {queue} from './queue.js';

const views = new Map(Object.entries({queue, job, nodes, plan, accounts, controllers}));
const one = selector => document.querySelector(selector);
let update = null, updated = 0;

function draw() {
  if (!cluster.ready || document.hidden) return;
  if (!update) {
    const [wanted, query] = location.hash.slice(1).split('?'), name = views.has(wanted) ? wanted : 'queue';
    for (const link of one('nav').children) link.ariaCurrent = link.hash === `#${name}` ? 'page' : null;
    document.title = `${name} · ${cluster.about.cluster} · FLURM`;
    one('main').replaceChildren();
    update = views.get(name)(one('main'), new URLSearchParams(query));
  }
  update();
  updated = Date.now();
}
window.onhashchange = () => {
  update = null;
  draw();
  if (document.activeElement === document.body) one('main').focus();
};
setInterval(() => Date.now() - updated > 1100 && draw(), 300);  // clocks run on when nothing changes

document.onkeydown = event => {
  if (event.key !== '/' || event.target.matches('input')) return;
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
one('#user').onclick = () => cluster.about.user ? useToken('') : one('dialog').showModal();
one('dialog').onclose = ({target}) => target.returnValue && useToken(one('#token').value.trim().replace('SLURM_JWT=', ''));

function showConnection(textContent, className, title) {
  if (one('#connection').textContent !== textContent) Object.assign(one('#connection'), {textContent, className, title});
}
follow(() => {
  showConnection('live', 'good', '');
  one('#cluster').textContent = cluster.about.cluster;
  one('#user').textContent = cluster.about.user ? `Sign out ${cluster.about.user}` : 'Sign in';
  draw();
}, error => showConnection('not connected', 'bad', error.message)).then(refusal => {
  one('#refusal').textContent = sessionStorage.getItem('token') ? refusal.message : '';
  sessionStorage.removeItem('token');
  one('dialog').showModal();
});
