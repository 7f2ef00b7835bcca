// The Budgets view, on the site of tests/harness/funded.py, where JOB borrows a GPU.
import assert from 'node:assert/strict';
import {readFileSync} from 'node:fs';
import {cellsOf, damagedWords, fact, photograph, show, signIn, withPage} from './browser.js';

const overflows = page => page.locator('main, section').evaluateAll(all => all.filter(each => each.scrollWidth > each.clientWidth).length);

for (const [size, viewport] of Object.entries({wide: {width: 1280, height: 800}, narrow: {width: 400, height: 900}})) {
  withPage(`budgets, loans and a statement in a ${size} window`, {viewport}, async (page, see) => {
    await signIn(page, 'root', 'budgets');
    await see('Quotas and loans');
    await page.getByRole('cell', {name: '<b>spring</b>'}).waitFor();
    await see('in 1 job');
    assert.deepEqual((await cellsOf(page, 'science')).slice(0, 3), ['science', 'billing', '5,100']);
    assert.deepEqual(await damagedWords(page, 'td'), []);
    await photograph(page, `budgets-${size}`);
    assert.equal(await overflows(page), 0);

    await page.getByRole('link', {name: 'science'}).click();
    await page.getByRole('cell', {name: 'bin', exact: true}).waitFor();
    assert.equal(await fact(page, 'Granted').textContent(), '5,100');
    await photograph(page, `budgets-statement-${size}`);
    assert.equal(await overflows(page), 0);
    const [saved] = await Promise.all([page.waitForEvent('download'), page.getByRole('button', {name: 'Download CSV'}).click()]);
    assert.match(readFileSync(await saved.path(), 'utf8'), /,science,billing,granted,,,5100\.0000\n/);

    await show(page, `job?id=${process.env.JOB}`);
    await see(/Account science: this run has cost/);
  });
}
