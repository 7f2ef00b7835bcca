// History, Accounts and coordinators, with PrivateData=jobs, job IDs of eight digits, and either accounting daemon.
import assert from 'node:assert/strict';
import {setTimeout as sleep} from 'node:timers/promises';
import {PHONE, cellsOf, damagedWords, fact, photograph, press, run, show, signIn, stateOf, submitAs, until, withPage} from './browser.js';

const submit = (user, ...words) => submitAs(user, '-o/dev/null', ...words);
const elapsedOf = job => run('sacct', '-nXP', '-j', job, '-oState,ElapsedRaw').match(/^(?:COMPLETED|CANCELLED.*)\|(\d+)$/)?.[1];
for (const words of ['account science', 'account physics parent=science fairshare=3', 'account chem parent=science', 'user daemon account=physics',
  'user bin account=chem', 'user sys account=chem', 'coordinator account=physics names=sys'])
  run('sacctmgr', '-i', 'add', ...words.split(' '));
run('sacctmgr', '-i', 'modify', 'qos', 'normal', 'set', 'MaxSubmitJobsPerUser=100');
await until(() => /sys/.test(run('sshare', '-ahn', '-oUser')));

withPage('History gains a job that ends, and finds names that are numbers', {}, async (page, see) => {
  await signIn(page, 'daemon', 'history');
  await see('0 found');
  const [words, number] = ['run 7', '2024'].map(name => submit('daemon', '-J', name, '--wrap=true'));
  const named = submit('daemon', `-Jafter-${number}`, '--wrap=true');
  await see('3 found');
  for (const [text, jobs] of [['run 7', [words]], ['2024', [number]], [number, [number, named]], [`job:${number}`, [number]]]) {
    await page.getByLabel('Search').fill(text);
    await until(async () => String(await page.locator('.history a').allTextContents()) === String(jobs));
  }
});

withPage('a past job that was suspended has the run time of sacct, and no invented options', {}, async (page, see) => {
  const job = submit('daemon', '-c4', '-t5', '--wrap=sleep 600');
  await until(() => stateOf(job) === 'RUNNING');
  await signIn(page, 'daemon', `job?id=${job}`);
  await see('--cpus-per-task=4');
  run('scontrol', 'suspend', job);
  await sleep(3000);
  run('scontrol', 'resume', job);
  run('scancel', job);
  await until(() => !stateOf(job) && elapsedOf(job));
  await page.reload();
  await see('Accounting does not keep the options');
  await see('-c4 -t5');
  assert.equal(await page.getByText('--partition').count(), 0);
  assert.equal(await fact(page, 'Run time').textContent(), `${elapsedOf(job)} s`);
  await photograph(page, 'past-job');
  await show(page, 'history');
  await page.getByRole('link', {name: job}).waitFor();
  assert.equal((await cellsOf(page, job))[9], `${elapsedOf(job)} s`);
});

withPage('a label leads to a past task, and History and Limits fit a telephone', {viewport: PHONE}, async (page, see) => {
  const array = submit('daemon', '-Jsweep', '-a1-2', '--wrap=true');
  await until(() => !run('squeue', '-h', '-tall', '-nsweep') && elapsedOf(`${array}_1`));
  await signIn(page, 'daemon', `job?id=${array}_1`);
  await page.getByRole('heading', {name: `Job ${array}_1: sweep`}).waitFor();
  await show(page, 'history');
  await page.getByRole('link', {name: `${array}_*`}).waitFor();
  assert.deepEqual(await damagedWords(page, '.history td:not(:nth-child(2))'), []);
  const lines = await page.locator('.history td:last-child').first().evaluate(cell => {
    const range = new Range();
    range.selectNodeContents(cell);
    return range.getBoundingClientRect().height / parseFloat(getComputedStyle(cell).lineHeight);
  });
  assert.equal(Math.round(lines), 2);
  await photograph(page, 'history-phone');
  await show(page, 'limits');
  await see('MaxSubmitJobs');
  assert.deepEqual(await damagedWords(page, 'td'), []);
  await photograph(page, 'limits-phone');
});

withPage('Accounts is a tree of sums, with blanks for hidden jobs', {}, async (page, see) => {
  const jobs = [submit('daemon', '-c2', '--wrap=sleep 600'), submit('bin', '--wrap=sleep 600')], waiting = submit('bin', '-H', '-a1-4', '--wrap=true');
  const counts = async name => (await cellsOf(page, name)).slice(1, 5).join();
  await signIn(page, 'root', 'accounts');
  await until(async () => await counts('root') === '2,4,0,3');
  assert.deepEqual([await counts('science'), await counts('physics'), await counts('chem')], ['2,4,0,3', '1,0,0,2', '1,4,0,1']);
  const [root, science, chem, physics] = await page.locator('tbody a').evaluateAll(links => links.map(each => each.getBoundingClientRect().x));
  assert.ok(root < science && science < chem && chem === physics);
  await photograph(page, 'accounts');
  await page.setViewportSize(PHONE);
  await photograph(page, 'accounts-phone');
  for (const name of ['Share of usage', 'Shares']) {
    const {x, width} = await page.getByText(name, {exact: true}).boundingBox();
    assert.ok(x + width <= PHONE.width, `${name} ends at ${x + width}`);
  }
  assert.deepEqual(await damagedWords(page, 'td'), []);
  await signIn(page, 'sys', 'accounts');
  await see('Jobs are not counted');
  assert.deepEqual([await counts('science'), await counts('physics'), await counts('chem')], [',,,', '1,0,0,2', ',,,']);
  run('scancel', ...jobs, waiting);
});

withPage("a coordinator cancels a member's job in the queue", {}, async page => {
  const job = submit('daemon', '-H', '--wrap=true');
  await signIn(page, 'sys', 'queue');
  page.on('dialog', dialog => dialog.accept());
  await page.getByLabel(`Select job ${job}`).check();
  await press(page, 'Cancel 1 job');
  await until(() => stateOf(job) !== 'PENDING');
});

withPage("only an operator is offered to release an operator's hold", {}, async (page, see) => {
  const job = submit('daemon', '-H', '--wrap=true'), release = page.getByRole('button', {name: 'Release'});
  await signIn(page, 'daemon', `job?id=${job}`);
  await release.waitFor();
  run('scontrol', 'hold', job);
  await see('JobHeldAdmin');
  await release.waitFor({state: 'detached'});
  await signIn(page, 'root', `job?id=${job}`);
  await release.click();
  await until(() => stateOf(job) !== 'PENDING');
});
