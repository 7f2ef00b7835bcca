// Users who sign in with `flurm web`, on three controllers with accounting and PrivateData.
import assert from 'node:assert/strict';
import {writeFileSync} from 'node:fs';
import {connect, createServer} from 'node:net';
import {setTimeout as sleep} from 'node:timers/promises';
import {PAGE_URL, linkOf, run, runAs, signIn, submitAs, withPage} from './browser.js';

const {HTTP_PORT, DBD_PID} = process.env, MARKUP = '<img src=x onerror=alert(1)>';
const askController = async (host, path) => (await fetch(`http://${host}:${HTTP_PORT}${path}`)).text();

// A load balancer, which uses the leader until that fails.
const controllers = [];
for (const host of ['127.0.0.1', '127.0.0.2', '127.0.0.3'])
  controllers[(await askController(host, '/health')).includes('"consensus":"leader"') ? 'unshift' : 'push'](host);
createServer(client => {
  const server = connect(HTTP_PORT, controllers[0]);
  client.on('error', () => server.destroy()).pipe(server.on('error', () => client.destroy())).pipe(client);
}).listen(new URL(PAGE_URL).port, '127.0.0.1').unref();

withPage('two users each see only their own jobs', {}, async (page, see) => {
  await see('on a login node');
  const jobs = Object.fromEntries(['daemon', 'bin'].map(user => [user, submitAs(user, '-H', `-Jof-${user}`, '--wrap=true')]));
  for (const [user, other] of [['daemon', 'bin'], ['bin', 'daemon']]) {
    await signIn(page, user, 'queue');
    await see(`of-${user}`);
    await see('1 of 1 jobs');
    assert.equal(await page.evaluate(() => document.cookie), '');
    await page.evaluate(id => location.hash = `job?id=${id}`, jobs[other]);
    await see('not found in the queue or in accounting');
    await page.getByRole('button', {name: 'Sign out'}).click();
    await page.locator('dialog[open]').waitFor();
  }
});

withPage('a link works once', {}, async (page, see) => {
  const link = linkOf('daemon');
  await signIn(page, 'daemon', 'queue', link);
  await page.context().clearCookies();
  await page.goto(link);
  await see('expired or was already used');
  assert.deepEqual(await page.context().cookies(), []);
});

withPage("another user's link asks before it replaces a session", {}, async page => {
  await signIn(page, 'daemon', 'queue');
  const link = linkOf('bin');
  for (const [answer, user] of [['dismiss', 'daemon'], ['accept', 'bin']]) {
    await page.goto('about:blank');
    const asked = page.waitForEvent('dialog').then(async dialog => {
      await dialog[answer]();
      return dialog.message();
    });
    await page.goto(link);
    assert.match(await asked, /signed in as daemon, but this link is for bin/);
    await page.getByRole('button', {name: `Sign out ${user}`}).waitFor();
  }
});

withPage('a link expires', {}, async (page, see) => {
  const link = linkOf('daemon', '--valid=1');
  await sleep(1100);
  await page.goto(link);
  await see('expired or was already used');
  assert.deepEqual(await page.context().cookies(), []);
});

withPage('markup in a name and in output stays text, also in the history', {}, async (page, see) => {
  const job = submitAs('daemon', '-J', MARKUP, '-c2', '--wrap', `printf '1%%\\r\\033[1m${MARKUP}\\n'; until [ -e end ]; do sleep 0.2; done; exit 127`);
  await signIn(page, 'daemon', `job?id=${job}`);
  assert.equal(await page.locator('pre:visible').textContent(), `${MARKUP}\n`);
  await see('2 allocated');
  await page.locator('.plot canvas').first().waitFor();
  assert.equal(await page.locator('img').count(), 0);
  writeFileSync('end', '');
  while (run('squeue', '-h', '-tall', '-o%i').split('\n').includes(job)) await sleep(500);
  await page.getByRole('link', {name: 'History'}).click();
  await page.getByRole('cell', {name: MARKUP}).waitFor();
  assert.equal(await page.locator('img').count(), 0);
  await page.getByRole('link', {name: job, exact: true}).click();
  await see('a command that it cannot find');
  await page.getByRole('cell', {name: '127:0'}).waitFor();
  assert.equal(await page.locator('pre:visible').textContent(), `${MARKUP}\n`);
  await signIn(page, 'bin', 'history?q=');
  await see('0 found');
});

withPage('a long search pauses, says how far it came, and can be continued', {}, async (page, see) => {
  await signIn(page, 'bin', 'queue');
  await page.route(/api\/history\?.*cursor=&/, async route => {
    await page.evaluate(() => Date.now = (real => () => real() + 60000)(Date.now));
    await route.fulfill({json: {jobs: [], cursor: '1', searched_to: 1700000000}});
  });
  await page.getByRole('link', {name: 'History'}).click();
  await see(/Found 0 since 2023-11-.*Older jobs have not been searched/);
  await page.getByRole('button', {name: 'Continue searching'}).click();
  await see(/^0 found/);
});

withPage("output that links to another user's file is not shown", {}, async (page, see) => {
  runAs('bin', 'sh', '-c', 'umask 077; echo confidential >private');
  const job = submitAs('daemon', '-olinked', '--wrap', 'ln -sf private linked; sleep 600');
  await signIn(page, 'daemon', `job?id=${job}`);
  await see("not a regular file that the job's user owns");
  assert.doesNotMatch(await page.content(), /confidential/);
  run('scancel', job);
});

withPage('an administrator drains and resumes a reserved node by keyboard', {}, async (page, see) => {
  async function tabTo(locator) {
    await locator.waitFor();
    for (let presses = 0; !await locator.evaluate(each => each === document.activeElement); presses++) {
      assert.ok(presses < 40);
      await page.keyboard.press('Tab');
    }
  }
  run('scontrol', 'create', 'reservation=course', 'nodes=n2', 'users=bin', 'start=now', 'duration=60', 'flags=ignore_jobs');
  await signIn(page, 'daemon', 'plan');
  assert.equal(await page.locator('.bar.reserved').textContent(), 'reserved');
  await signIn(page, 'root', 'plan');
  await see('reservation course');
  for (const name of ['Nodes', /^n2 ?reserved/]) {
    await tabTo(page.getByRole('link', {name}));
    await page.keyboard.press('Enter');
  }
  await tabTo(page.getByLabel('Reason'));
  await page.keyboard.type('new fan\n');
  await tabTo(page.getByRole('button', {name: 'Resume'}));
  assert.equal(run('sinfo', '-hR', '-o%N %E'), 'n2 new fan');
  await page.keyboard.press('Enter');
  await page.locator('dd .reserved').waitFor();
});

withPage('a demoted administrator loses the buttons', {}, async page => {
  run('sacctmgr', '-i', 'add', 'user', 'sys', 'account=root', 'adminlevel=admin');
  await signIn(page, 'sys', 'node?name=n1');
  await page.getByRole('button', {name: 'Drain'}).waitFor();
  run('sacctmgr', '-i', 'modify', 'user', 'sys', 'set', 'adminlevel=operator');
  await page.getByRole('button', {name: 'Drain'}).waitFor({state: 'detached'});
});

withPage('a sign-in survives a failover', {}, async (page, see) => {
  await signIn(page, 'daemon', 'queue');
  process.kill(JSON.parse(await askController(controllers.shift(), '/api/controller')).pid, 'SIGKILL');
  const job = submitAs('daemon', '--begin=now+1hour', '--wrap=true');
  await page.getByRole('link', {name: job, exact: true}).click();
  await page.getByRole('button', {name: 'Hold'}).click();
  await see('The job is held');
});

withPage('without accounting, the history says so and the queue works', {}, async (page, see) => {
  process.kill(Number(DBD_PID), 'SIGKILL');
  await signIn(page, 'daemon', 'history');
  await see('accounting is unavailable');
  await page.getByRole('button', {name: 'Retry'}).waitFor();
  await page.getByRole('link', {name: 'Queue'}).click();
  await see('of-daemon');
});
