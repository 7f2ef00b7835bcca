// The jobs that are ticked in the queue, and the button that cancels them.
import {isActive, mayManage} from './cluster.js';
import {count, counted, el} from './dom.js';
import {changeJob} from './job_buttons.js';

const NAMED_MAX = 20;
const mayCancel = job => isActive(job) && mayManage(job);
const named = jobs => jobs.slice(0, NAMED_MAX).map(job => job.label).join(', ') + (jobs.length > NAMED_MAX ? ` and ${count(jobs.length - NAMED_MAX)} more` : '');

// `listed` gives the jobs that the filters leave. Others are never cancelled, even if they were ticked before.
export function selection(listed, changed) {
  const ids = new Set(), chosen = () => ids.size ? listed().filter(job => ids.has(job.id) && mayCancel(job)) : [];
  const failure = el('span', {class: 'bad', role: 'alert'});
  const all = el('input', {type: 'checkbox', 'aria-label': 'Select all', onchange() {
    ids.clear();
    if (all.checked) listed().forEach(job => ids.add(job.id));
    changed();
  }});
  const button = el('button', {hidden: '', async onclick() {
    const jobs = chosen();
    if (!confirm(`Cancel ${counted(jobs.length, 'job')}?\n\n${named(jobs)}`)) return;
    button.disabled = true;
    failure.textContent = '';
    for (const {id, label} of jobs)
      await changeJob(label, 'cancel').then(() => ids.delete(id), error => failure.textContent = `Job ${label}: ${error.message}`);
    button.disabled = false;
    changed();
  }});

  return {all, tools: [button, failure],
    box: job => mayCancel(job) && el('input', {type: 'checkbox', value: job.id, 'aria-label': `Select job ${job.label}`}),
    toggle({target}) {
      ids[target.checked ? 'add' : 'delete'](Number(target.value));
      changed();
    },
    show(rows) {
      for (const box of rows.querySelectorAll('input')) box.checked = ids.has(Number(box.value));
      const {length} = chosen();
      all.checked = length > 0 && length === listed().filter(mayCancel).length;
      all.indeterminate = length > 0 && !all.checked;
      Object.assign(button, {hidden: length === 0, textContent: `Cancel ${counted(length, 'job')}`});
    }};
}
