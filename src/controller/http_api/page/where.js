// Where can I run now? What is free in each partition, what would start at once, and when a given job would.
import {cluster, polled} from './cluster.js';
import {command, count, el, fill, memory, note, section, span, table} from './dom.js';

const isCommand = line => /^\s*[^#\s]/.test(line);

// Of a script, only the directives before its first command are sent.
function optionsOf(text) {
  if (!text.trimStart().startsWith('#')) return text.trim().replace(/^sbatch\b/, '').replaceAll('\\\n', ' ').trim();
  const lines = text.split('\n'), end = lines.findIndex(isCommand);
  return lines.slice(0, end < 0 ? lines.length : end).filter(line => /^#(SBATCH|FLURM|PBS|BSUB)/.test(line)).join('\n') || '#SBATCH';
}

// The controller decides whether a later #FLURM line is misplaced or only quoted. For that it gets the script's
// outline, in which numbers stand for the words.
function outlineOf(text) {
  const lines = text.split('\n'), first = lines.findIndex(isCommand), last = lines.findLastIndex(line => line.includes('#FLURM'));
  if (!text.trimStart().startsWith('#') || first < 0 || last < first) return '';
  const numbers = new Map(), numberOf = word => numbers.get(word) ?? numbers.set(word, numbers.size).get(word);
  return lines.slice(0, last + 1).map((line, i) => i < first ? '' : /^\s*#FLURM/.test(line) ? line : line.replace(/[\p{L}\w]+/gu, numberOf)).join('\n');
}

const gpuName = type => type ? `${type} GPUs` : 'GPUs';

const freeTable = partitions => section('Free now', table(['Partition', 'Idle nodes', 'CPUs', 'Memory', 'GPUs', 'Max time'],
  partitions.map(({name, free, max_time_minutes}) => [name, `${count(free.idle_nodes)} of ${count(free.nodes)}`, count(free.cpus),
    memory(free.memory_mib), free.gpus.map(each => count(each.count) + (each.type && `\u00a0${each.type}`)).join(', '),
    max_time_minutes ? span(60 * max_time_minutes) : 'none'])));

const offerList = partitions => section('The largest jobs that would start now', partitions.map(({name, offers}) =>
  el('div', {class: 'offers'}, el('b', {}, name), el('div', {}, offers.map(offer => offer.count ? [command(offer.command), offer.note && note(`It ${offer.note}.`)]
    : note(`None${offer.resource === 'gpus' ? ` with ${gpuName(offer.gpu_type)}` : ''}: ${offer.reason}`))))));

const startList = partitions => section('Start of this job', partitions.map(({name, request: {text, start, price}}) =>
  el('div', {class: 'offers'}, el('b', {}, name), el('p', {class: !start || start.never ? 'bad' : start.certainty === 'now' ? 'good' : null}, text,
    price && el('span', {class: 'faint price'}, price.text)))));

export function where(main, parameters) {
  const request = el('textarea', {'aria-label': 'Options or script', rows: 3, spellcheck: 'false',
    placeholder: 'Options of sbatch, such as -N2 --gpus=4 -t 2:00:00, or a job script'}, parameters.get('options') ?? '');
  let script = '';
  const answer = polled(() => `api/where?${new URLSearchParams({options: parameters.get('options') ?? '', ...script && {script}})}`, 15, update);
  const body = el('div', {class: 'stack wrapped'});
  function onsubmit() {
    parameters.set('options', optionsOf(request.value));
    script = outlineOf(request.value);
    history.replaceState(null, '', `#where?${parameters}`);
    update();
    return false;
  }
  main.append(cluster.about.user ? el('form', {class: 'tools', onsubmit}, request, el('button', {}, 'When would it start?'))
    : note('Sign in to see which of your jobs would start now.'), body);

  function update() {
    const {value, error} = answer(`${parameters.get('options')}\n${script}`);
    if (!value) return fill(body, el('p', {class: error ? 'bad' : 'faint', role: 'status'}, error ?? 'Loading…'));
    const part = (key, draw) => value.partitions.some(each => each[key]) && draw(value.partitions);
    fill(body, part('request', startList), value.remarks.map(note), part('free', freeTable), part('offers', offerList));
  }
  return update;
}
