// Failures of the three controllers of a local cluster.
import {readFileSync} from 'node:fs';
import {FLURM, run, until} from './browser.js';

const {LOCAL_DIR} = process.env;
export const NAMES = ['ctl1', 'ctl2', 'ctl3'];
const flurm = (...words) => run(FLURM, ...words, '--dir', LOCAL_DIR);
const pidOf = name => parseInt(readFileSync(`${LOCAL_DIR}/run/${name}.process`, 'utf8'));
const stopped = new Set();

export function signal(name, which) {
  process.kill(pidOf(name), which);
  if (which === 'SIGSTOP') stopped.add(name);
}

function status() {
  try {
    return JSON.parse(flurm('cluster', 'status', '--json'));
  } catch {
    return {};  // it is degraded
  }
}

// Starts or continues all controllers, and waits until they are healthy.
export async function repair() {
  stopped.forEach(name => signal(name, 'SIGCONT'));
  stopped.clear();
  flurm('local', 'up');
  await until(() => status().healthy);
}

// Under load a transfer may time out, which leaves the old leader in place.
export const lead = name => until(() => {
  try {
    flurm('cluster', 'transfer-leadership', name);
  } catch {
    return false;
  }
  return status().leader === name;
});
