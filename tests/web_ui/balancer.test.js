// Three controllers behind the example configuration of HAProxy, which HttpUrl names.
import assert from 'node:assert/strict';
import {PAGE_URL, linkOf, press, signIn, submitAs, withPage} from './browser.js';
import {NAMES, repair, signal} from './controllers.js';

// The balancer chooses the controller of the event stream, so each one fails in turn.
for (const failure of ['SIGKILL', 'SIGSTOP']) {
  withPage(`the page stays at the balancer's address, signed in, after ${failure} of any controller`, {}, async (page, see) => {
    let streams = 0;
    assert.ok(linkOf('daemon').startsWith(PAGE_URL));
    await signIn(page, 'daemon', 'queue');
    await page.evaluate(() => window.sameDocument = true);
    page.on('request', request => streams += request.url().endsWith('api/events'));
    for (const name of NAMES) {
      if (streams > 0) break;
      signal(name, failure);
      const job = submitAs('daemon', '--begin=now+1hour', '--wrap=true');
      await page.getByRole('link', {name: job, exact: true}).click();
      await press(page, 'Hold');
      await see('The job is held');
      await page.getByRole('link', {name: 'Queue'}).click();
      await repair();
    }
    assert.ok(streams > 0);
    assert.equal(await page.locator('#outage').isVisible(), false);
    assert.equal(await page.evaluate(() => window.sameDocument), true);
  });
}
