/** What people do with the page: watch a node die, look for reasons, and give orders. */

import type {Browser, Page} from 'playwright-core';
import {afterAll, beforeAll, describe, expect, test} from 'vitest';
import {json} from '../../../src/operator/web/answers.ts';
import type {Order} from '../../../src/operator/web/orders.ts';
import {
  frozen,
  healthy,
  holding,
  jeopardy,
  local,
  node,
  other,
  own,
  peerNode,
  service,
} from '../../status/views.ts';
import {findChromium, pageTest, PageStage, startChromium} from './browser.ts';
import {afterCrash, crashJournal, scenes} from './scenes.ts';

describe.skipIf(findChromium() === null)('in Chromium', () => {
  let browser: Browser;
  beforeAll(async () => {
    browser = await startChromium();
  });
  afterAll(async () => {
    await browser.close();
  });

  test('the other node dies while somebody looks', pageTest, async () => {
    const stage = await PageStage.open(browser, healthy());
    const page = await stage.visit();
    stage.view = afterCrash();
    for (const record of crashJournal) stage.happen(record);
    const incidents = page.getByRole('region', {name: 'Incidents'});
    await incidents.getByText(/node2 .* node1 .*web.* 24 s/).click();
    await incidents.getByText('node1 takes web over from node2').waitFor();
    await incidents.getByText(/^Based on: /).waitFor();
    await incidents.getByText('hb#3: slot unchanged').waitFor();
    const availability = page.getByRole('region', {name: 'Availability'});
    await availability.getByText('24 s unplanned').click();
    await availability.getByText(/node2 .* node1 .*web.* 24 s/).waitFor();
    await page.close();
  });

  test('only a node that is proved off has no unknown services', pageTest, async () => {
    const stage = await PageStage.open(browser, afterCrash());
    const page = await stage.visit();
    const cells = page.getByRole('region', {name: 'Services'}).locator('td:last-child');
    expect(await cells.locator('.state').allTextContents()).toEqual(['UNKNOWN', 'UNKNOWN']);
    stage.view = {...stage.view, nodes: [node(), peerNode({state: 'dead'})]};
    await page.getByText('dead', {exact: true}).waitFor();
    expect(await cells.locator('.state').allTextContents()).toEqual(['off', 'off']);
    await page.close();
  });

  test(
    'a page without answers says how old it is, and names the other node',
    pageTest,
    async () => {
      const stage = await PageStage.open(browser, healthy());
      const page = await stage.visit();
      stage.isDead = true;
      await page.getByText(/^This status is .* old\.$/).waitFor();
      const link = page.getByRole('link', {name: 'node2 (192.168.100.12)'});
      expect(await link.getAttribute('href')).toBe(
        stage.url.replace('127.0.0.1', '192.168.100.12'),
      );
      stage.isDead = false;
      await link.waitFor({state: 'detached'});
      await page.close();
    },
  );

  test('an order shows its preview first, by keyboard alone', pageTest, async () => {
    const stage = await PageStage.open(browser, healthy());
    const orders: Order[] = [];
    stage.onOrder = ({order}) => {
      orders.push(order);
      const text = order.body.dryRun === true ? 'stop web on node1' : 'web is STARTED on node2';
      return json(200, {exit: 0, steps: [{title: 'switch web', text}]});
    };
    const page = await stage.visit();
    await pressOn(page, 'web');
    await pressOn(page, 'Switch to node2');
    await page.getByText('this request needs a token').waitFor();
    await page.getByLabel('Token').focus();
    await page.keyboard.type('secret-of-anna');
    await page.keyboard.press('Enter');
    await page.getByText('stop web on node1').waitFor();
    expect(orders.map(({body}) => body)).toEqual([{to: 'node2', dryRun: true}]);
    await pressOn(page, 'Switch to node2 now');
    await page.getByText('web is STARTED on node2').waitFor();
    expect(orders[1]).toEqual({
      scope: 'services',
      name: 'web',
      verb: 'switch',
      body: {to: 'node2'},
    });
    await page.keyboard.press('Escape');
    await page.getByRole('dialog').waitFor({state: 'detached'});
    await page.close();
  });

  test('a refused token is forgotten, and the old status stays hidden', pageTest, async () => {
    const stage = await PageStage.open(browser, healthy());
    const page = await stage.visit();
    let refusal = {status: 401, json: {error: 'the token was revoked'}};
    await page.evaluate(`sessionStorage.setItem('understudy-token', 'secret-of-anna')`);
    await page.route('**/v1/status', (route) => route.fulfill(refusal));
    await page.getByText(refusal.json.error).waitFor();
    const next = await page.waitForRequest('**/v1/status');
    expect(await next.headerValue('authorization')).toBeNull();
    refusal = {status: 429, json: {error: 'too many wrong tokens'}};
    await page.getByText(refusal.json.error).waitFor();
    expect(await page.getByLabel('Token').count()).toBe(1);
    expect(await page.getByRole('table').count()).toBe(0);
    await page.close();
  });

  test('an order that needs a confirmation asks for it', pageTest, async () => {
    const stage = await PageStage.open(browser, healthy());
    const bodies: Order['body'][] = [];
    stage.onOrder = ({order: {body}}) => {
      bodies.push(body);
      if (body.confirm !== true) return json(428, {error: 'the copy on node2 is 3 h old'});
      const text = body.dryRun === true ? 'start web on node2' : 'web is STARTED on node2';
      return json(200, {exit: 0, steps: [{title: 'switch web', text}]});
    };
    const page = await stage.visit();
    await page.evaluate(`sessionStorage.setItem('understudy-token', 'secret-of-anna')`);
    await pressOn(page, 'web');
    await pressOn(page, 'Switch to node2');
    await page.getByText('the copy on node2 is 3 h old').waitFor();
    await pressOn(page, 'Confirm and show the preview');
    await page.getByText('start web on node2').waitFor();
    await pressOn(page, 'Switch to node2 now');
    await page.getByText('web is STARTED on node2').waitFor();
    expect(bodies).toEqual([
      {to: 'node2', dryRun: true},
      {to: 'node2', confirm: true, dryRun: true},
      {to: 'node2', confirm: true},
    ]);
    await page.close();
  });

  test('an order that continues is not called done', pageTest, async () => {
    const stage = await PageStage.open(browser, healthy());
    stage.onOrder = ({order}) => {
      const isDry = order.body.dryRun === true;
      const text = isDry ? 'stop web on node1' : 'it is still running';
      return json(isDry ? 200 : 202, {exit: isDry ? 0 : 75, steps: [{title: 'switch web', text}]});
    };
    const page = await stage.visit();
    await page.evaluate(`sessionStorage.setItem('understudy-token', 'secret-of-anna')`);
    await pressOn(page, 'web');
    await pressOn(page, 'Switch to node2');
    await pressOn(page, 'Switch to node2 now');
    await page.getByText('Still in progress').waitFor();
    await page.close();
  });

  test('the dialog of a service shows its present state', pageTest, async () => {
    const stage = await PageStage.open(browser, healthy());
    const page = await stage.visit();
    await pressOn(page, 'web');
    const dialog = page.getByRole('dialog', {name: 'web'});
    await dialog.getByText('STARTED', {exact: true}).waitFor();
    stage.view = {...frozen(), at: '2026-11-20T22:11:19.120Z'};
    await dialog.getByText('STARTED, frozen', {exact: true}).waitFor();
    const freeze = dialog.getByText('Frozen by root@pts/1: kernel update of node2');
    expect(await freeze.textContent()).toContain(', until ');
    stage.view = {...frozen(null), at: '2026-11-20T22:11:21.120Z'};
    await dialog.getByText('Frozen by root@pts/1: kernel update of node2', {exact: true}).waitFor();
    await page.close();
  });

  test('the dialogs show the guard, and its deadline during a fault', pageTest, async () => {
    const held = own('STARTED', {local: local({hold: {leftMs: 6_500, loose: ['fs#7']}})});
    const services = [service('web', {instances: [held, other('STOPPED')]})];
    const stage = await PageStage.open(browser, {...jeopardy(), guard: holding, services});
    const page = await stage.visit();
    await pressOn(page, 'web');
    await page
      .getByRole('dialog')
      .getByText(/6\.5 s.*fs#7/)
      .waitFor();
    await page.keyboard.press('Escape');
    await page
      .getByRole('button', {name: /^node1/})
      .first()
      .click();
    await page.getByRole('dialog').getByText('protecting 1').waitFor();
    await page.close();
  });

  test('a status that is requested in a pause comes right after it', pageTest, async () => {
    const stage = await PageStage.open(browser, healthy());
    const page = await stage.visit();
    const startMs = Date.parse('2026-11-20T22:00:00Z');
    await page.clock.install({time: startMs});
    await page.clock.pauseAt(startMs + 1_000);
    await page.reload();
    await page.clock.runFor(100);
    await page.getByRole('button', {name: 'web'}).waitFor();
    stage.view = healthy({services: [service('mail')]});
    await page.evaluate(`document.dispatchEvent(new Event('visibilitychange'))`);
    // The page waits for at most 0.7 s before the next request, and otherwise for 2 s more.
    await page.clock.runFor(1_000);
    await page.getByRole('button', {name: 'mail'}).waitFor();
    await page.close();
  });

  test('one of a thousand services is found by its name', pageTest, async () => {
    const stage = await PageStage.open(browser, scenes['1000 services on 8 nodes']!());
    const page = await stage.visit();
    await page.getByText('1000 services without problems').waitFor();
    await page.getByRole('searchbox').fill('0815');
    await page.getByRole('button', {name: 'app-0815'}).waitFor();
    expect(await page.getByRole('rowheader').filter({hasText: 'app-'}).count()).toBe(1);
    await page.close();
  });
});

/** Moves the focus with the Tab key until it is on that button, and presses Enter. */
async function pressOn(page: Page, name: string): Promise<void> {
  const button = page.getByRole('button', {name, exact: true});
  await button.waitFor();
  for (let count = 0; count < 100; count += 1) {
    if (await button.evaluate((element) => element.matches(':focus'))) {
      await page.keyboard.press('Enter');
      return;
    }
    await page.keyboard.press('Tab');
  }
  throw new Error(`the Tab key does not reach "${name}"`);
}
