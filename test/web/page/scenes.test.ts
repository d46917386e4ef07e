/**
 * Every scene on a screen and on a phone, light and dark. With `PICTURES=DIR` the pictures are kept
 * there, to be looked at.
 */

import {join} from 'node:path';
import type {Browser, Page} from 'playwright-core';
import {afterAll, beforeAll, describe, expect, test} from 'vitest';
import {firstLine} from '../../../src/operator/status/overview.ts';
import {findChromium, pageTest, PageStage, startChromium} from './browser.ts';
import {readLooks} from './looks.ts';
import {afterCrash, crashJournal, scenes} from './scenes.ts';

const sizes = [
  {name: 'screen', viewport: {width: 1_200, height: 900}, colorScheme: 'light'},
  {name: 'phone', viewport: {width: 390, height: 844}, colorScheme: 'dark'},
] as const;
/** What WCAG asks for text of normal size. */
const contrastMin = 4.5;

describe.skipIf(findChromium() === null)('in Chromium', () => {
  let browser: Browser;
  beforeAll(async () => {
    browser = await startChromium();
  });
  afterAll(async () => {
    await browser.close();
  });

  const all = {...scenes, 'after a crash': afterCrash};
  test.each(Object.entries(all))('%s can be read', pageTest, async (title, makeView) => {
    const stage = await PageStage.open(browser, makeView());
    stage.records = crashJournal;
    for (const {name, ...options} of sizes) {
      const page = await stage.visit(options);
      await page.locator('.incident summary').first().click();
      await page.locator('.step').first().waitFor();
      await keepPicture(page, `${title}-${name}`);
      expect(await page.getByRole('heading', {level: 1}).textContent()).toBe(
        firstLine(stage.view, null),
      );
      const looks = await readLooks(page);
      expect(looks.pageWidth, 'no scrolling to the side').toBeLessThanOrEqual(looks.screenWidth);
      expect(looks.texts.filter(({isCut}) => isCut)).toEqual([]);
      expect(looks.texts.filter(({contrast}) => contrast < contrastMin)).toEqual([]);
      await page.close();
    }
    expect(stage.errors).toEqual([]);
  });
});

async function keepPicture(page: Page, name: string): Promise<void> {
  const folder = process.env['PICTURES'];
  if (folder === undefined) return;
  await page.screenshot({path: join(folder, `${name.replaceAll(' ', '-')}.png`), fullPage: true});
}
