// Chromium on the cluster that tests/e2e/admin/test_live_page.py names in the environment.
import assert from 'node:assert/strict';
import {execFileSync} from 'node:child_process';
import {after, test} from 'node:test';
import {setTimeout as sleep} from 'node:timers/promises';
import {chromium} from 'playwright-core';

// OTHER_URLS: where the page may move. HOST_RULES: for Chromium's resolver. SCREENSHOTS: a directory for them.
export const {PAGE_URL, CHROMIUM, FLURM, OTHER_URLS = '', HOST_RULES, SCREENSHOTS} = process.env;
export const run = (program, ...words) => execFileSync(program, words, {encoding: 'utf8'}).trim();
export const submit = (...words) => run('sbatch', '--parsable', '-o', '/dev/null', ...words);
export const runAs = (user, ...words) => run('runuser', '-u', user, '--', ...words);
export const submitAs = (user, ...words) => runAs(user, 'sbatch', '--parsable', ...words);
export const linkOf = (user, ...options) => runAs(user, FLURM, 'web', ...options).match(/http\S+/)[0];
export const stateOf = job => run('squeue', '-h', '-tall', '-o%i %T').match(new RegExp(`^${job} (.*)`, 'm'))?.[1];
export const PHONE = {width: 360, height: 700};

export async function until(condition) {
  for (const deadline = Date.now() + 90000; !await condition(); await sleep(200)) assert.ok(Date.now() < deadline, `timed out: ${condition}`);
}

export const show = (page, view) => page.evaluate(hash => location.hash = hash, view);
export const press = (page, name) => page.getByRole('button', {name, exact: true}).click();
export const fact = (page, name) => page.locator('dl div', {has: page.getByText(name, {exact: true})}).locator('dd');
export const cellsOf = (page, link) => page.locator('tr', {has: page.getByRole('link', {name: link, exact: true})}).locator('td').allTextContents();
export const photograph = (page, name) => SCREENSHOTS && page.screenshot({path: `${SCREENSHOTS}/${name}.png`});

// The words of these elements that are cut off, or are broken in the middle.
export const damagedWords = (page, selector) => page.locator(selector).evaluateAll(cells => cells.flatMap(cell => {
  const texts = document.createTreeWalker(cell, NodeFilter.SHOW_TEXT), damaged = [], range = new Range();
  while (texts.nextNode()) {
    for (const {0: word, index} of texts.currentNode.data.matchAll(/\w+/g)) {
      range.setStart(texts.currentNode, index);
      range.setEnd(texts.currentNode, index + word.length);
      const boxes = range.getClientRects();
      if (boxes.length > 1 || boxes[0]?.right > cell.getBoundingClientRect().right + 1) damaged.push(word);
    }
  }
  return damaged;
}));

export async function signIn(page, user, view, link = linkOf(user)) {
  const switchUsers = dialog => dialog.accept();
  page.on('dialog', switchUsers);
  await page.goto(link);
  await page.getByRole('button', {name: `Sign out ${user}`}).waitFor();
  page.off('dialog', switchUsers);
  await show(page, view);
}

const browser = await chromium.launch({executablePath: CHROMIUM,
  args: ['--disable-gpu', '--disable-quic', ...HOST_RULES ? [`--host-resolver-rules=${HOST_RULES}`] : []]});
after(() => browser.close());

// No test may meet an error of a script, or a request to anybody else.
export const withPage = (name, options, story) => test(name, async () => {
  const page = await browser.newPage({ignoreHTTPSErrors: true, ...options}), problems = [], allowed = [PAGE_URL, ...OTHER_URLS.split(' ').filter(Boolean)];
  page.setDefaultTimeout(60000);
  page.on('pageerror', error => problems.push(error.stack));
  page.on('console', message => message.text().includes('Content Security') && problems.push(message.text()));
  page.on('request', request => allowed.some(url => request.url().startsWith(url)) || problems.push(request.url()));
  await page.goto(PAGE_URL);
  try {
    await story(page, text => page.getByText(text).first().waitFor());
  } finally {
    await page.close();
    assert.deepEqual(problems, []);
  }
});
