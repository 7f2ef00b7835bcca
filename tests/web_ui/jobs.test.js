// The queue, arrays and forms, on an open cluster without accounting whose job IDs have eight digits.
import assert from 'node:assert/strict';
import {spawnSync} from 'node:child_process';
import {writeFileSync} from 'node:fs';
import {afterEach} from 'node:test';
import {setTimeout as sleep} from 'node:timers/promises';
import {PHONE, cellsOf, damagedWords, fact, photograph, press, run, show, signIn, stateOf, submit, until, withPage} from './browser.js';

const SLEEP = '--wrap=sleep 600';
const secondsOf = text => text.split(':').reduce((all, part) => 60 * all + Number(part), 0);
afterEach(async () => {
  run('scancel', '--me');
  await until(() => !run('squeue', '-h'));
});

withPage('a script with slashes can be typed into Where', {}, async page => {
  const text = '#!/bin/sh\n#SBATCH -o logs/out.txt';
  await signIn(page, 'root', 'where');
  await page.getByLabel('Options or script').pressSequentially(text);
  assert.equal(await page.getByLabel('Options or script').inputValue(), text);
});

withPage('Where does not say "now" for what sbatch rejects', {}, async page => {
  const accepts = (...words) => spawnSync('sbatch', ['-H', '-o/dev/null', ...words]).status === 0;
  async function startOf(text) {
    await show(page, 'queue');
    await page.getByLabel('Options or script').waitFor({state: 'detached'});
    await show(page, 'where');
    await page.getByLabel('Options or script').fill(text);
    await press(page, 'When would it start?');
    return page.locator('section', {hasText: 'Start of this job'}).locator('p').first().textContent();
  }
  submit('-H', SLEEP);  // the page takes the release of sbatch from the newest job
  await signIn(page, 'root', 'queue');
  assert.match(await startOf('-w n1,n2 -N1'), accepts('-w', 'n1,n2', '-N1', SLEEP) ? /^now$/ : /^rejected/);
  assert.match(await startOf('#!/bin/sh\n#SBATCH -t 5\necho\n#FLURM --retry=2\n'), /^rejected: #FLURM in line 4 /);
  assert.equal(await startOf('#!/bin/sh\n#SBATCH -t 5\ncat <<END\nany\n#FLURM --retry=2\nEND\n'), 'now');
});

withPage("a suspended job's clocks stand at the values of squeue, and go on from there", {}, async (page, see) => {
  const job = submit('-t1', SLEEP), clocks = async () => (await cellsOf(page, job)).slice(9, 11).map(each => parseInt(each));
  const ofSqueue = () => run('squeue', '-h', '-j', job, '-o%M %L').split(' ').map(secondsOf);
  await until(() => ofSqueue()[0] >= 2);
  run('scontrol', 'suspend', job);
  await see('suspended');
  await sleep(5000);
  const [used, left] = ofSqueue();
  assert.deepEqual(await clocks(), [used, left]);
  run('scontrol', 'resume', job);
  await until(async () => (await clocks())[0] > used + 1);
  const [shown, shownLeft] = await clocks();
  assert.ok(shown <= ofSqueue()[0] + 1 && [59, 60].includes(shown + shownLeft), `${shown} ${shownLeft}`);
});

withPage('long job IDs are whole in the queue and in the confirmation', {}, async page => {
  const array = submit('-Jsweep', '-a1-197:4%1', SLEEP), labels = [`${array}_1`, `${array}_[5-197:4]`];
  await signIn(page, 'root', 'queue?q=sweep');
  for (const label of labels) await page.getByLabel(`Select job ${label}`).check();
  for (const width of [1280, 801, PHONE.width]) {
    await page.setViewportSize({width, height: 400});
    assert.deepEqual(await damagedWords(page, 'td.id'), []);
    assert.deepEqual(await page.locator('td.id').evaluateAll(cells => cells.map(each => each.offsetHeight)), [32, 32]);
    await photograph(page, `queue-${width}`);
  }
  page.once('dialog', dialog => dialog.dismiss());
  const [dialog] = await Promise.all([page.waitForEvent('dialog'), press(page, 'Cancel 2 jobs')]);
  assert.ok(dialog.message().endsWith(labels.join(', ')), dialog.message());
});

withPage('"Select all" follows the rows', {}, async page => {
  const [job] = [1, 2].map(() => submit('-H', '-Jpair', SLEEP)), all = page.getByLabel('Select all');
  await signIn(page, 'root', 'queue?q=pair');
  await page.getByText('2 of').waitFor();
  await all.check();
  await page.getByLabel(`Select job ${job}`).uncheck();
  assert.equal(await all.isChecked(), false);
  await page.getByLabel(`Select job ${job}`).check();
  assert.equal(await all.isChecked(), true);
});

withPage("Goodput's worst jobs lead to an array's summary, or to a single job", {}, async (page, see) => {
  const array = submit('-a1-3', '--wrap=sleep 2; test $SLURM_ARRAY_TASK_ID = 3'), job = submit('-Jalone', '--wrap=sleep 2; false');
  await until(() => !run('squeue', '-h'));
  await show(page, 'goodput');
  await page.getByRole('link', {name: array}).click();
  await see('1 completed, 2 failed');
  await page.goBack();
  await page.getByRole('link', {name: job}).click();
  await page.getByRole('heading', {name: `Job ${job}: alone`}).waitFor();
  await page.goBack();
  await see('Worst jobs');
});

withPage("a retried job's page keeps up with its attempts, and ends with its exit code", {}, async (page, see) => {
  const job = submit('--export=ALL,FLURM_RETRY=2', '--wrap=until [ -e "end${SLURM_RESTART_COUNT:-0}" ]; do sleep 0.1; done; exit 3');
  await signIn(page, 'root', `job?id=${job}`);
  for (const used of [0, 1, 2]) {
    await until(() => run('scontrol', '-o', 'show', 'job', job).match(new RegExp(`JobState=RUNNING .* Restarts=${used} `)));
    // The 15 seconds after which a pending job is explained again are too long.
    await page.getByText(`Retries used: ${used} of 2`).waitFor({timeout: 10000});
    await see('has been running');
    writeFileSync(`end${used}`, '');
  }
  await fact(page, 'Exit code').getByText('3:0').waitFor();
});

withPage('a whole array is held, released and cancelled, also after some tasks have ended', {}, async (page, see) => {
  const array = submit('-a1-6%2', '--wrap=test $SLURM_ARRAY_TASK_ID = 1 || sleep 600'), shown = (...words) => run('squeue', '-h', '-j', array, ...words);
  await until(() => stateOf(`${array}_3`) === 'RUNNING');
  await signIn(page, 'root', 'queue');
  await page.getByRole('link', {name: `${array}_[`}).click();
  await page.getByRole('link', {name: 'Whole array'}).click();
  await page.getByRole('heading', {name: 'Job array'}).waitFor();
  for (const [order, reason] of [['Hold', /^JobHeld/], ['Release', /^(JobArrayTaskLimit|None)/]]) {
    const [response] = await Promise.all([page.waitForResponse(`**/${order.toLowerCase()}`), press(page, order)]);
    assert.equal(response.status(), 200);
    assert.match(shown('-tPD', '-o%r'), reason);
  }
  await page.getByRole('button', {name: 'Hold'}).waitFor();
  await photograph(page, 'array');
  page.on('dialog', dialog => dialog.accept());
  await press(page, 'Cancel');
  await see('5 cancelled, 1 completed');
  await page.getByRole('button', {name: 'Cancel'}).waitFor({state: 'detached'});
});

withPage('an address can name a task or a component by its label', {}, async (page, see) => {
  const array = submit('-Jtask', '-a7-8', SLEEP), het = submit('-H', ':', '-H', '-Jsecond', SLEEP);
  await until(() => stateOf(`${array}_7`) === 'RUNNING');
  for (const [label, text] of [[`${array}_7`, `Job ${array}_7: task`], [`${het}+1`, `Job ${het}+1: second`], ['16_7', 'Job 16_7 is not in the queue'],
    ['x', "'x' is not a job ID"]]) {
    await show(page, `job?id=${label}`);
    await see(text);
  }
});

withPage('a job has a start time only if it has started', {}, async page => {
  const running = submit(SLEEP), cancelled = submit('-H', SLEEP);
  run('scancel', cancelled);
  await show(page, `job?id=${running}`);
  await fact(page, 'Started').waitFor();
  await photograph(page, 'running');
  await show(page, `job?id=${cancelled}`);
  await fact(page, 'Ended').waitFor();
  assert.equal(await fact(page, 'Started').count(), 0);
});

withPage('the views work again after a rejected token', {}, async (page, see) => {
  await press(page, 'Sign in');
  await page.locator('#token').fill('not.a.token');
  await page.keyboard.press('Enter');
  await page.locator('#refusal', {hasText: /./}).waitFor();
  await press(page, 'Close');
  await see(/\d+ of \d+ jobs/);
  await page.getByRole('link', {name: 'Nodes'}).click();
  await see('0 of 4 CPUs');
});

withPage('a drain needs a node and a reason', {}, async (page, see) => {
  await signIn(page, 'root', 'node?name=n1');
  await page.getByLabel('Reason').fill('   ');
  await press(page, 'Drain');
  await see('a reason of 1 to');
  assert.equal(run('sinfo', '-hR'), '');
  await show(page, 'node?name=nosuch');
  await see('node nosuch not found');
  assert.equal(await page.getByRole('button', {name: 'Drain'}).count(), 0);
});
