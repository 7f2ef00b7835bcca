// A job whose process uses one of its two GPUs, as a mock of NVML reports.
import assert from 'node:assert/strict';
import {PHONE, damagedWords, photograph, press, run, show, signIn, withPage} from './browser.js';

withPage("a job's charts show the use of its GPUs and of their memory", {viewport: {width: 1280, height: 1300}}, async (page, see) => {
  const chart = title => page.locator('.chart', {has: page.getByRole('heading', {name: title, exact: true})});
  await signIn(page, 'root', `job?id=${process.env.JOB}`);
  for (const [title, texts] of [['GPUs', ['0.6 used', '2 allocated']], ['GPU memory', ['300 MiB used']]]) {
    for (const text of texts) await chart(title).getByText(text).waitFor();
    const canvas = chart(title).locator('canvas').first();
    await canvas.waitFor();
    assert.ok((await canvas.boundingBox()).width > 100, title);
  }
  await photograph(page, 'gpus');
  await show(page, 'trends');
  await chart('GPUs').getByText('2 allocated').waitFor();
  await page.setViewportSize(PHONE);
  await show(page, 'where');
  await see('Free now');
  assert.deepEqual(await damagedWords(page, 'td'), []);
  await photograph(page, 'where-phone');
});

withPage("an administrator drains and resumes a GPU on its node's page", {viewport: {width: 1280, height: 800}}, async (page, see) => {
  const drained = () => run('scontrol', '-d', 'show', 'node', 'n1').match(/GresDrain=(\S+)/)[1];
  await signIn(page, 'root', 'node?name=n1');
  await page.getByLabel('Reason').fill('<b>ECC</b> errors');
  await press(page, 'Drain GPU 1');
  await see('GPU 1 of n1 is drained. 1 job is still using it.');
  await page.getByRole('cell', {name: /Drained since .*<b>ECC<\/b> errors/}).waitFor();
  assert.match(drained(), /:1\(IDX:1\)$/);
  await photograph(page, 'node-gpus');
  await press(page, 'Resume GPU 1');
  await see('GPU 1 of n1 is in service.');
  assert.equal(drained(), 'N/A');
  await press(page, 'Check now');
  await see('no node check is configured');
});
