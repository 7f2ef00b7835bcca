// Hold, Release and Cancel, for a job or a whole array.
import {ask} from './cluster.js';
import {el} from './dom.js';

const TITLES = {hold: 'Hold', release: 'Release', cancel: 'Cancel'};
export const changeJob = (label, order) => ask(`api/jobs/${encodeURIComponent(label)}/${order}`, 'POST');

export function jobButtons() {
  const failure = el('p', {class: 'bad', role: 'alert'});
  // `offered` has a boolean for each order. `description` is for the confirmation.
  const buttons = (label, description, offered) => Object.keys(TITLES).filter(order => offered[order]).map(order =>
    el('button', {name: order, value: label, onclick() {
      if (order === 'cancel' && !confirm(`Cancel ${description}?`)) return;
      failure.textContent = '';
      changeJob(label, order).catch(error => failure.textContent = error.message);
    }}, TITLES[order]));
  return {failure, buttons};
}
