// The live views, on an open cluster without accounting.
import assert from 'node:assert/strict';
import {writeFileSync} from 'node:fs';
import {damagedWords, photograph, run, show, submit, withPage} from './browser.js';

withPage('a job appears, is explained, starts and ends without a reload', {}, async (page, see) => {
  await see('0 of 0 jobs');
  await page.evaluate(() => window.sameDocument = true);
  const name = '<img src=x onerror=alert(1)>', first = submit('-N2', '--exclusive', '-t60', '--wrap', 'sleep 600');
  const job = submit('-J', name, '-t30', '--wrap', 'srun -J solver sh -c "until [ -e go ]; do sleep 0.1; done"');
  await see(name);
  await page.getByRole('link', {name: 'Plan'}).click();
  await page.locator('.bar.RUNNING').nth(1).waitFor();
  await page.locator('.bar.PENDING', {hasText: job}).click();
  await see('Other jobs are using the required resources');
  await see('is using 8 CPUs on n[1-2]');
  assert.equal(await page.locator('img').count(), 0);
  assert.equal(await page.getByRole('button', {name: 'Cancel'}).count(), 0);
  run('scancel', first);
  await see('solver on n');
  writeFileSync('go', '');
  await see('ended as COMPLETED');
  assert.equal(await page.evaluate(() => window.sameDocument), true);
});

withPage('a job and a node show their attempts', {}, async (page, see) => {
  const job = submit('-wn1', '--export=ALL,FLURM_RETRY=1', '--wrap', '[ -n "$SLURM_RESTART_COUNT" ] || exit 3');
  await page.evaluate(id => location.hash = `#job?id=${id}`, job);
  await see('Exited with code 3. Retry 1 of 1.');
  await see('Succeeded.');
  await see('Retries used: 1 of 1.');
  await page.evaluate(() => location.hash = '#node?name=n1');
  await see('Latest attempts');
  await see('Exited with code 3. Retry 1 of 1.');
});

withPage('a user signs in, holds, releases and cancels', {}, async (page, see) => {
  const job = submit('--begin=now+1hour', '--array=1-3', '--wrap', 'true'), shown = form => run('squeue', '-h', '-tall', '-j', job, '-o', form);
  const press = name => page.getByRole('button', {name}).click();
  await page.getByRole('link', {name: `${job}_[1-3]`}).click();
  await press('Sign in');
  await page.locator('#token').fill('not.a.token');
  await page.keyboard.press('Enter');
  await page.locator('#refusal', {hasText: /./}).waitFor();
  await page.locator('#token').fill(run('scontrol', 'token'));
  await page.keyboard.press('Enter');
  await press('Hold');
  await see('The job is held');
  assert.match(shown('%r'), /^JobHeld/);
  await press('Release');
  await page.getByRole('button', {name: 'Hold'}).waitFor();
  page.on('dialog', dialog => dialog.accept());
  await press('Cancel');
  await page.locator('#state', {hasText: 'cancelled'}).waitFor();
  assert.equal(shown('%T'), 'CANCELLED');
});

async function signIn(page) {
  await page.evaluate(token => sessionStorage.setItem('token', token), run('scontrol', 'token').split('=')[1]);
  await page.reload();
}

withPage('what can run now, and when a script would start', {}, async (page, see) => {
  const first = submit('-wn1', '-c3', '-t60', '--wrap', 'sleep 600');
  await signIn(page);
  await page.getByRole('link', {name: 'Where'}).click();
  await see('sbatch --partition=debug --ntasks=5 --time=UNLIMITED');
  for (const [request, answer] of [['sbatch -n4', /^now$/], ['#!/bin/sh\n#SBATCH -n8\nhostname', /^by 20/], ['-n x', 'expected a number']]) {
    await page.getByLabel('Options or script').fill(request);
    await page.getByRole('button', {name: 'When would it start?'}).click();
    await see(answer);
  }
  run('scancel', first);
});

withPage('the queue has time left and expected start, and cancels a selection', {}, async (page, see) => {
  const jobs = [90, 60, 60].map(minutes => submit('-Jticked', '-N2', '--exclusive', `-t${minutes}`, '--wrap', 'sleep 600'));
  const other = submit('-H', '-Jother', '--wrap', 'true'), left = () => run('squeue', '-h', '-tR,PD', '-o%i').split('\n').sort();
  await signIn(page);
  await see(/^1 h (29|30) min$/);
  await see(/^in 2 h (29|30) min$/);
  page.on('dialog', dialog => dialog.accept());
  await page.getByLabel(`Select job ${jobs[2]}`).check();
  await page.getByRole('button', {name: 'Cancel 1 job'}).click();
  await page.getByRole('button', {name: 'Cancel'}).waitFor({state: 'hidden'});
  assert.deepEqual(left(), [jobs[0], jobs[1], other].sort());
  await page.getByLabel('Search').fill('ticked');
  await page.getByLabel('Select all').check();
  await page.getByRole('button', {name: 'Cancel 2 jobs'}).click();
  await page.getByRole('button', {name: 'Cancel'}).waitFor({state: 'hidden'});
  assert.deepEqual(left(), [other]);
  run('scancel', other);
});

withPage("a job's page has its request and script, in the controller's time zone", {timezoneId: 'America/Los_Angeles'}, async (page, see) => {
  const job = submit('--begin=2099-01-01T12:00', '-c2', '--wrap', 'echo "<b>hello</b>"');
  await signIn(page);
  await page.evaluate(id => location.hash = `job?id=${id}`, job);
  await see('Not before 2099-01-01 12:00');
  await see('--cpus-per-task=2');
  await page.getByText('Script', {exact: true}).click();
  await see('echo "<b>hello</b>"');
  run('scancel', job);
});

withPage('a task leads to the summary of its array', {}, async (page, see) => {
  const array = submit('-a1-3', '--wrap', 'test $SLURM_ARRAY_TASK_ID != 2');
  await page.getByRole('link', {name: `${array}_3`}).click();
  await see('ended as COMPLETED');
  while (run('squeue', '-h', '-j', array)) await page.waitForTimeout(100);
  await page.getByRole('link', {name: 'Whole array'}).click();
  await see('2 completed, 1 failed');
  await page.getByRole('link', {name: `${array}_2`}).waitFor();
});

withPage('every view has a banner while the cluster is degraded', {}, async page => {
  const banner = page.getByText('The cluster is degraded: no job can be submitted');
  run(process.env.FLURM, 'drain');
  await banner.click();
  await page.getByRole('heading', {name: 'Problems'}).waitFor();
  run(process.env.FLURM, 'resume');
  await banner.waitFor({state: 'hidden'});
});

withPage('the keyboard finds one of many jobs', {}, async (page, see) => {
  const jobs = Array.from({length: 120}, (_, i) => submit('-H', '-J', i % 2 ? 'odd' : 'even', '--wrap', 'true'));
  await see('odd');
  await page.keyboard.press('/');
  await page.keyboard.type('name:odd');
  await see(/^60 of/);
  assert.ok(await page.locator('tbody tr').count() < 60);
  for (let i = 0; i < 55; i++) {
    await page.keyboard.press('ArrowDown');
    await page.evaluate(() => new Promise(requestAnimationFrame));
  }
  await page.keyboard.press('Enter');
  await page.getByRole('heading', {name: `Job ${jobs[109]}: odd`}).waitFor();
});

withPage('the queue cuts off no ordinary cell at any width', {}, async (page, see) => {
  const jobs = [submit('-Jassemble', '-N2', '--exclusive', '-t1439', '--wrap', 'sleep 600'), submit('-Jsweep', '-a1-4', '-t60', '--wrap=true')];
  await see('in 23 h');
  await page.getByRole('searchbox').fill('user:root');
  for (const width of [801, 940, 1180, 1340, 1920]) {
    await page.setViewportSize({width, height: 700});
    const cut = await page.evaluate(() => [...document.querySelectorAll('.scroller :is(th, td:not(.long))')]
      .filter(cell => cell.scrollWidth > cell.clientWidth).map(cell => cell.textContent));
    assert.deepEqual(cut, [], `${width} px`);
  }
  run('scancel', ...jobs);
});

withPage('all views fit a telephone, dark and light', {viewport: {width: 360, height: 700}, colorScheme: 'dark'}, async (page, see) => {
  run('scontrol', 'update', 'node=n2', 'state=drain', 'reason=<b>fan</b>');
  for (const [name, text] of [['Where', 'Free now'], ['Nodes', '<b>fan</b>'], ['Plan', 'drained: <b>fan</b>'], ['History', 'need an accounting daemon'],
    ['Trends', '8 total'], ['Goodput', 'Idle in jobs'], ['Idle', 'Waiting for a wide job'],
    ['Limits', 'QOS need accounting'], ['Accounts', '(none)'], ['Budgets', 'No budget covers'], ['Controllers', 'leader'],
    ['Queue', 'Nodes / reason']]) {
    await page.getByRole('link', {name}).click();
    await see(text);
    assert.ok(await page.evaluate(() => [document.documentElement, document.querySelector('main')].every(each => each.scrollWidth <= 360)), name);
  }
  const brightness = () => page.evaluate(() => Number(getComputedStyle(document.body).backgroundColor.match(/\d+/)[0]));
  assert.ok(await brightness() < 50);
  await page.getByRole('button', {name: 'Toggle dark mode'}).click();
  assert.ok(await brightness() > 200);
});

// This cluster has no past, so a day of hours is added to its response.
withPage('idle time is drawn by cause, with the time that nobody recorded', {}, async (page, see) => {
  run('scancel', '--me');
  const job = submit('-H', '-n3', '--wrap', 'true'), row = name => page.locator('tr', {hasText: name}).locator('td');
  await show(page, 'idle');
  await row('Holds').last().getByText('3').waitFor();
  run('scancel', job);

  const amounts = cpus => ({cpu_hours: cpus, gpu_hours: cpus / 16});
  const part = (time, hours, {down, ...idle}, recorded = hours) => {
    const each = counts => Object.fromEntries(Object.entries(counts).map(([name, cpus]) => [name, amounts(cpus * recorded)]));
    const all = Object.values(idle).reduce((sum, cpus) => sum + cpus);
    return {time, recorded_seconds: 3600 * recorded, unrecorded_seconds: 3600 * (hours - recorded), idle_by_cause: each(idle),
      unavailable_by_cause: each({down, drained: 0, powered_off: 0}), ...each({capacity: 512, allocated: 512 - all - down, idle: all, unavailable: down})};
  };
  const causes = hour => ({no_demand: hour < 8 ? 20 * hour : 8, limits: hour > 4 && hour < 12 ? 96 : 0, reservations: hour > 17 ? 64 : 0, holds: 12,
    wide_job: hour > 11 && hour < 16 ? 60 * (hour - 11) : 0, no_fit: 24, scheduling: 4, down: hour > 8 ? 32 : 0});
  await page.route('**/api/idle*', async route => {
    const json = await (await route.fetch()).json(), first = 1800000000;
    json.hours = Array.from({length: 24}, (_, hour) => part(first + 3600 * hour, 1, causes(hour), hour === 17 ? 0.5 : 1));
    await route.fulfill({json: {...json, summary: 'A generated day.', total: part(first, 24, causes(7))}});
  });
  await page.reload();
  await see('64 reservations');
  for (const width of [1280, 400]) {
    await page.setViewportSize({width, height: width > 400 ? 900 : 1400});
    await page.reload();
    const plot = page.getByRole('img', {name: /^Idle CPUs since .* at most 320$/}), {width: length, height} = await plot.boundingBox();
    await page.getByRole('img', {name: /^Idle GPUs/}).locator('canvas').first().waitFor();
    await plot.hover({position: {x: 74 + (length - 79) * 17.6 / 24, y: height / 2}});
    await see('256 not recorded');
    assert.deepEqual(await damagedWords(page, 'main td'), []);
    assert.ok(await page.evaluate(() => [...document.querySelectorAll('main, section')].every(each => each.scrollWidth <= each.clientWidth)));
    await photograph(page, `idle-${width}`);
  }
});

// This cluster is in no federation, so a member's responses are substituted.
withPage('a member shows its federation and the copies of a job', {}, async (page, see) => {
  const job = submit('-H', '--wrap', 'true');
  await page.route('**/api/v1/federation', route => route.fulfill({json: {name: 'grid', clusters: [
    {name: 'west', state: 'ACTIVE', software: 'Slurm', reachable: false, since: 1e9, synced: false, queued_messages: 2, locks: 1}]}}));
  await page.route('**/explain', route => route.fulfill({json: {summary: 'It is pending on other clusters.', federation: [
    {cluster: 'west', origin: false, reachable: true, copy: 'holds the lock'}]}}));
  await page.getByRole('link', {name: 'Controllers'}).click();
  await see('Federation grid');
  await see('unreachable since');
  await page.evaluate(id => location.hash = `job?id=${id}`, job);
  await see('holds the lock');
});
