// The GPUs of one node, and an administrator's buttons for them.
import {el, section, table} from './dom.js';

const OUT_OF_SERVICE = ['drained', 'quarantined'];

// `change(action, gpus)` is missing for other users. A suspect can be resumed too, which clears its evidence.
export const gpuTable = (gpus, change) => gpus?.length > 0 && el('div', {class: 'wrapped'}, section('GPUs', table(
  ['GPU', 'Type', 'Status', 'Jobs', 'Details', ...change ? ['Change'] : []], gpus.map(each => {
    const button = (title, action) => el('button', {type: 'button', name: action, value: each.gpu,
      'aria-label': `${title} GPU ${each.gpu}`, onclick: () => change(action, String(each.gpu))}, title);
    return [String(each.gpu), each.type, el('span', {class: OUT_OF_SERVICE.includes(each.status) || each.status === 'suspect' ? 'bad' : null}, each.status),
      each.jobs.join(', ') || (each.is_allocated ? 'in use' : ''), each.text || each.evidence,
      ...change ? [[each.status !== 'drained' && button('Drain', 'drain-gpus'), ' ', each.status !== 'ok' && button('Resume', 'resume-gpus')]] : []];
  }))));
