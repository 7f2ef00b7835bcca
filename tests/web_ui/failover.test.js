// Three controllers with default settings, each at an address of its own, and the link of `flurm web`.
import assert from 'node:assert/strict';
import {afterEach} from 'node:test';
import {setTimeout as sleep} from 'node:timers/promises';
import {FLURM, PAGE_URL, PHONE, cellsOf, linkOf, photograph, press, run, runAs, show, signIn, stateOf, submitAs, until, withPage} from './browser.js';
import {lead, repair, signal} from './controllers.js';

const urlOf = number => PAGE_URL.replace('127.0.0.1', `127.0.0.${number}`);
const banner = page => page.getByRole('alert').filter({hasText: 'Not connected'});
const sleeper = () => submitAs('daemon', '-o/dev/null', '-t1', '--wrap=sleep 600');
afterEach(async () => {
  await repair();
  run('scancel', '-udaemon');
});

async function hasMoved(page, from) {
  await page.waitForURL(url => !url.href.startsWith(from));
  await page.getByRole('button', {name: 'Sign out daemon'}).waitFor();
  await page.locator('#connection', {hasText: 'live'}).waitFor();
}

for (const failure of ['SIGKILL', 'SIGSTOP']) {
  withPage(`after ${failure} of the leader that served it, the page goes on elsewhere, signed in`, {}, async (page, see) => {
    const job = submitAs('daemon', '-H', '-Jsurvivor', '--wrap=true'), addresses = [], tickets = [];
    await lead('ctl1');
    await signIn(page, 'daemon', 'queue?q=survivor');
    assert.ok(page.url().startsWith(PAGE_URL));
    const [{value: secret}] = await page.context().cookies();
    page.on('request', request => {
      addresses.push(request.url());
      if (request.url().includes('resume-session')) tickets.push(request.postData().split('=')[1]);
    });
    signal('ctl1', failure);
    await banner(page).waitFor();
    await hasMoved(page, PAGE_URL);
    assert.equal(await page.getByLabel('Search').inputValue(), 'survivor');
    assert.equal(tickets.length, 1);
    assert.deepEqual(addresses.filter(url => url.includes(secret) || url.includes(tickets[0])), []);
    assert.equal(await page.evaluate(() => document.cookie), '');
    await page.reload();
    await page.getByRole('link', {name: job, exact: true}).click();
    page.on('dialog', dialog => dialog.accept());
    await press(page, 'Cancel');
    await see('ended as CANCELLED');

    // The next failure leads on again, and signing out there ends the session everywhere.
    await repair();
    const second = new URL(page.url());
    signal(`ctl${second.hostname.at(-1)}`, failure);
    await hasMoved(page, second.origin);
    await press(page, 'Sign out daemon');
    await page.getByRole('button', {name: 'Sign in'}).first().waitFor();
    await repair();
    await page.goto(second.origin);
    await page.locator('#connection', {hasText: 'live'}).waitFor();
    assert.equal(await page.locator('#user').textContent(), 'Sign in');
  });
}

withPage('without a quorum, the page keeps its data, marks it as old and stops its clocks', {}, async (page, see) => {
  const job = sleeper();
  await until(() => stateOf(job) === 'RUNNING');
  await signIn(page, 'daemon', 'controllers');
  await see('All controllers are healthy');
  for (const name of ['ctl1', 'ctl2']) signal(name, 'SIGKILL');
  await banner(page).getByRole('link', {name: 'ctl3'}).waitFor();
  await sleep(4000);  // the view's own requests fail meanwhile
  assert.equal(await page.getByRole('cell', {name: 'ctl2'}).count(), 1);
  assert.equal(await page.getByText('Failed to fetch').count(), 0);
  await show(page, 'queue');
  await page.getByRole('cell', {name: 'running'}).waitFor();
  const row = await cellsOf(page, job), text = await banner(page).textContent();
  assert.match(text, /shows the state of 20\d\d-/);
  await sleep(3000);
  assert.deepEqual([await cellsOf(page, job), await banner(page).textContent()], [row, text]);
  await photograph(page, 'old');
  await page.setViewportSize(PHONE);
  await photograph(page, 'old-phone');
  await repair();
  await banner(page).waitFor({state: 'hidden'});
  await page.getByRole('button', {name: 'Sign out daemon'}).waitFor();
});

withPage("something else at a controller's address gets no ticket, even if it relays the challenge", {}, async page => {
  const received = [];
  await page.route(`${urlOf(2)}**`, async route => {
    const request = route.request();
    received.push(`${request.method()} ${new URL(request.url()).pathname} ${await request.headerValue('cookie')}`);
    const json = await (await fetch(request.url().replace(urlOf(2), urlOf(3)))).json();
    await route.fulfill({json, headers: {'Access-Control-Allow-Origin': '*'}});
  });
  await lead('ctl3');
  await signIn(page, 'daemon', 'queue');
  signal('ctl1', 'SIGKILL');
  await hasMoved(page, PAGE_URL);
  assert.ok(page.url().startsWith(urlOf(3)));
  assert.deepEqual([...new Set(received)], ['GET /api/standby null']);
});

// The browser's resolver stands in for the tunnel.
withPage("through the tunnel, the page goes on at the next port, and never uses the controllers' addresses", {}, async page => {
  const hosts = new Set();
  await signIn(page, 'daemon', 'nodes', runAs('daemon', FLURM, 'web').match(/http:\/\/localhost\S+/)[0]);
  page.on('request', request => hosts.add(new URL(request.url()).hostname));
  signal('ctl1', 'SIGKILL');
  await hasMoved(page, 'http://localhost:18080');
  assert.match(page.url(), /^http:\/\/localhost:1808[12]\/#nodes$/);
  assert.deepEqual([...hosts], ['localhost']);
});

withPage("the controllers' names work like their addresses", {}, async page => {
  const named = PAGE_URL.replace('127.0.0.1', 'ctl1');
  await signIn(page, 'daemon', 'queue', linkOf('daemon').replace(PAGE_URL, named));
  signal('ctl1', 'SIGKILL');
  await hasMoved(page, named);
  assert.match(page.url(), /^http:\/\/ctl[23]:/);
});
