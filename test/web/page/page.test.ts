/** The page as people see it, in Chromium. */

import type {Browser} from 'playwright-core';
import {afterAll, beforeAll, describe, expect, test} from 'vitest';
import {readPage} from '../../../src/operator/web/io/page-files.ts';
import {firstLine} from '../../../src/operator/status/overview.ts';
import {healthy, service} from '../../status/views.ts';
import {findChromium, pageTest, PageStage, startChromium} from './browser.ts';
import {withAddresses} from './scenes.ts';

const sizeMax = 150 * 1_024;

test('the built page is small', async () => {
  const files = await readPage();
  expect(files.has('/'), 'run "npm run build" first').toBe(true);
  const different = new Set(files.values());
  const bytes = [...different].reduce((sum, file) => sum + file.bytes.length, 0);
  expect(bytes).toBeLessThanOrEqual(sizeMax);
});

describe.skipIf(findChromium() === null)('in Chromium', () => {
  let browser: Browser;
  beforeAll(async () => {
    browser = await startChromium();
  });
  afterAll(async () => {
    await browser.close();
  });

  test(
    'the title is the first line of ha status, and no other host is asked',
    pageTest,
    async () => {
      const stage = await PageStage.open(browser, healthy());
      const page = await stage.visit();
      expect(await page.getByRole('heading', {level: 1}).textContent()).toBe(
        firstLine(stage.view, null),
      );
      expect(stage.requests.filter((url) => !url.startsWith(stage.url))).toEqual([]);
      expect(stage.errors).toEqual([]);
      await page.close();
    },
  );

  test('a row shows the first addresses, and the details show all', pageTest, async () => {
    const stage = await PageStage.open(browser, withAddresses());
    const page = await stage.visit();
    await page.getByRole('button', {name: 'web', exact: true}).click();
    expect(await page.locator('.matrix .address').allTextContents()).toEqual([
      '192.0.2.54',
      '2001:db8:85a3:8d3:1319:8a2e:370:7348 and 2 more',
    ]);
    expect(await page.getByRole('dialog').textContent()).toContain('192.0.2.81, 192.0.2.82');
    await page.close();
  });

  test('names and reasons stay text', pageTest, async () => {
    const script = '<img src=x onerror=alert(1)>';
    const stage = await PageStage.open(browser, healthy({services: [service(script)]}));
    const page = await stage.visit();
    await page.getByRole('button', {name: script}).waitFor();
    expect(await page.locator('img').count()).toBe(0);
    await page.close();
  });
});
