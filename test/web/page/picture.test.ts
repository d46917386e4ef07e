/**
 * The picture of the page in the README: a simulated pair, two minutes after a power cut.
 * `UPDATE=1` makes it again.
 */

import {statSync} from 'node:fs';
import {fileURLToPath} from 'node:url';
import {expect, onTestFinished, test} from 'vitest';
import {Stage} from '../../sim/stage.ts';
import {healthy} from '../../status/views.ts';
import {findChromium, pageTest, PageStage, startChromium} from './browser.ts';

const path = fileURLToPath(new URL('../../../docs/pictures/incident.png', import.meta.url));
const bytesMax = 150_000;
const width = 1_000;

const powerCut = `
cluster links=2 disks=0 fence=off
service db class=data resources=2 promotable=yes start=2s
service web class=address
boot node1
boot node2
run 3m
crash node1
run 100s
`;

test.skipIf(findChromium() === null)('the page shows an outage', pageTest, async () => {
  const pair = new Stage(powerCut);
  const at = new Date(pair.wallMs).toISOString();
  const browser = await startChromium();
  onTestFinished(() => browser.close());
  const stage = await PageStage.open(
    browser,
    healthy({...pair.view('node2'), cluster: 'shop', at}),
  );
  stage.records = pair.events.filter(({node}) => node === 'node2');
  const page = await stage.visit({viewport: {width, height: 900}, timezoneId: 'UTC'});
  const timeLine = page.getByRole('region', {name: 'Timeline'});
  await timeLine.getByTitle(/^db went down on node1/).waitFor();
  expect(await timeLine.locator('.track .down').count()).toBe(2);
  expect(stage.errors).toEqual([]);
  if (process.env['UPDATE'] === '1') {
    const {y, height} = (await timeLine.boundingBox())!;
    await page.screenshot({
      path,
      fullPage: true,
      clip: {x: 0, y: 0, width, height: y + height + 12},
    });
  }
  expect(statSync(path).size).toBeLessThan(bytesMax);
});
