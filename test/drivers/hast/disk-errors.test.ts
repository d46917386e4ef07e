/** The line of errors is that of sbin/hastctl/hastctl.c. */

import {expect, test} from 'vitest';
import {parseHastList} from '../../../src/drivers/disk/hast/hastctl-text.ts';
import {judgeSights, type HastSight} from '../../../src/drivers/disk/hast/judge.ts';
import {hastReadiness} from '../../../src/drivers/disk/hast/driver.ts';
import {naming} from '../../naming.ts';

function sights(role: string, writes: number): readonly HastSight[] {
  const text = `disk1:
  role: ${role}
  localpath: /dev/ada1
  extentsize: 2097152 (2.0MB)
  remoteaddr: node2
  status: complete
  dirty: 0 (0B)
  statistics:
    local errors: read: 3, write: ${writes}, delete: 0, flush: 0
`;
  const reading = parseHastList(text).get('disk1')!;
  return [{name: 'disk1', reading, hasDevice: role === 'primary'}];
}

test('a primary whose disk fails writes is impaired', () => {
  expect(judgeSights(sights('primary', 0)).impaired).toBe(false);
  expect(judgeSights(sights('primary', 48_211))).toMatchObject({
    state: 'up',
    impaired: true,
    detail: naming('48211'),
  });
});

test('a secondary whose disk fails writes is not ready', () => {
  const ask = (writes: number): unknown =>
    hastReadiness(sights('secondary', writes), {run: null, split: null});
  expect(ask(0)).toMatchObject({word: 'n/a'});
  expect(ask(1)).toMatchObject({word: 'not-ready', detail: naming('hastctl create disk1')});
});
