// Chromium on the cluster that tests/e2e/admin/test_live_page.py names in the environment.
import assert from 'node:assert/strict';
import {execFileSync} from 'node:child_process';
import {after, test} from 'node:test';
import {chromium} from 'playwright-core';

export const {PAGE_URL, CHROMIUM} = process.env;
export const run = (program, ...words) => execFileSync(program, words, {encoding: 'utf8'}).trim();
export const submit = (...words) => run('sbatch', '--parsable', '-o', '/dev/null', ...words);
const browser = await chromium.launch({executablePath: CHROMIUM, args: ['--disable-gpu', '--disable-quic']});
after(() => browser.close());

// No test may meet an error of a script, or a request to anybody else.
export const withPage = (name, options, story) => test(name, async () => {
  const page = await browser.newPage(options), problems = [];
  page.on('pageerror', error => problems.push(error.stack));
  page.on('console', message => message.text().includes('Content Security') && problems.push(message.text()));
  page.on('request', request => request.url().startsWith(PAGE_URL) || problems.push(request.url()));
  await page.goto(PAGE_URL);
  try {
    await story(page, text => page.getByText(text).first().waitFor());
  } finally {
    await page.close();
    assert.deepEqual(problems, []);
  }
});
