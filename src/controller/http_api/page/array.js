// A job array as a whole: how its tasks are doing, and buttons that act on all of them.
import {cluster, isActive, isWaiting, mayManage, polled} from './cluster.js';
import {el, fill, note} from './dom.js';
import {explained} from './explanation.js';
import {jobButtons} from './job_buttons.js';

export function wholeArray(main, id) {
  let held;
  const head = el('div', {class: 'tools'}), body = el('div', {class: 'stack'}), {failure, buttons} = jobButtons();
  const explanation = polled(`api/jobs/${id}/explain`, 5, update), details = polled(() => `api/jobs/${held.id}`, 15, update);
  main.append(head, failure, body);

  function update() {
    const {value, error, status} = explanation();
    // Goodput cannot tell an array from a single job, so its links lead here for both.
    if (value ? !value.array : status === 404) return location.replace(`#job?id=${id}`);
    if (!value) return fill(body, note(error ?? 'Loading…'));
    const tasks = [...cluster.jobs.values()].filter(job => job.label.startsWith(`${id}_`) && isActive(job) && mayManage(job));
    held = tasks.find(job => job.held);
    fill(head, el('h1', {}, `Job array ${id}: ${value.job.name}`), el('a', {href: `#history?q=job:${id}`}, 'All tasks'),
      buttons(id, `all tasks of job array ${id}`, {hold: tasks.some(job => isWaiting(job) && !job.held),
        release: Boolean(held && details(held.id + held.reason).value?.may_release), cancel: tasks.length > 0}));
    fill(body, explained(isWaiting(value.job) ? value : {summary: value.summary, array: value.array}));
  }
  return update;
}
