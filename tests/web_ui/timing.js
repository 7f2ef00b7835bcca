// The browser's part of bench/web.
import {chromium} from 'playwright-core';

const [executablePath, url, link, pendingJob, pastJob] = process.argv.slice(2);
const browser = await chromium.launch({executablePath, args: ['--disable-gpu', '--disable-quic']}), page = await browser.newPage();

// Milliseconds from the change of address (without one: from the page load) to the first frame that has the text.
const timeUntil = (selector, text, hash) => page.evaluate(async ([selector, text, hash]) => {
  const start = hash ? performance.now() : 0;
  if (hash) await new Promise(changed => {
    addEventListener('hashchange', changed, {once: true});
    location.hash = hash;
  });
  do {
    await new Promise(requestAnimationFrame);
    [...document.querySelectorAll('main button')].find(each => each.textContent === 'Continue searching')?.click();
    if (performance.now() - start > 30_000) return 'more than 30000';
  } while (!document.querySelector(selector)?.textContent.includes(text));
  return Math.round(performance.now() - start);
}, [selector, text, hash]);

await page.goto(`${url}#sign-in?link=${link}`, {waitUntil: 'commit'});
console.log('page load, first jobs:', await timeUntil('main tbody a', ''), 'ms');
console.log('page load, whole queue:', await timeUntil('#connection', 'live'), 'ms');
for (const [hash, selector, text] of [
  ['history?q=', '.history a', ''], ['history?q=user:daemon', '.history a', ''], [`job?id=${pastJob}`, 'main', 'ended as'],
  [`job?id=${pendingJob}`, 'main', 'Cause'], ['nodes', '.node', ''], ['node?name=e1', 'main', 'Partitions'], ['plan', '.bar', ''],
  ['trends', '.plot canvas', ''], ['limits', 'main', 'normal'], ['accounts', 'main tbody a', ''], ['controllers', 'main', 'leader'],
  ['queue', 'main tbody a', ''], ['history?q=nosuchname', 'main', '0 found']])
  console.log(`${hash}:`, await timeUntil(selector, text, hash), 'ms');
await browser.close();
