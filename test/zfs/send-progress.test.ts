/** What `zfs send -v -P` says while it sends, and that nothing of it is taken for a complaint. */

import {expect, test} from 'vitest';
import {formatBytes} from '../../src/base/common/size.ts';
import {complaintsOf, sendProgress} from '../../src/drivers/copy/zfs/rules/send-progress.ts';

const begin =
  'incremental\ta\ttank/a@b\t1048576\nincremental\tb\ttank/a@c\t1048576\nsize\t2097152\n';

test('is a share of the estimate, over all snapshots, however the text is cut', () => {
  const take = sendProgress();
  expect(take(begin.slice(0, 20))).toBeNull();
  expect(take(begin.slice(20))).toBeNull();
  const quarter = take('23:59:58\t524288\ttank/a@b\n23:59:');
  expect(quarter).toEqual({text: '25 % of 2.0 MiB', share: 0.25});
  const more = take('59\t1048576\ttank/a@b\n00:00:06\t262144\ttank/a@c\n');
  expect(more?.text).toBe('62 % of 2.0 MiB, 96.0 KiB/s, 8.0 s left');
  expect(take('00:00:07\t9999999\ttank/a@c\n')).toMatchObject({share: 0.99});
});

test('is a count where nothing was estimated', () => {
  const seen = sendProgress()('12:00:01\t1500\ttank/a@b\n');
  expect(seen).toEqual({text: '1.5 KiB', share: null});
});

test('leaves the complaints', () => {
  const resumed = 'resume token contents:\nnvlist version: 0\n\tobject = 0x6\n';
  const denied = 'cannot receive compression property on dr/a: permission denied\n';
  const odd = "Warning: dr/v: property 'sharenfs' does not apply to datasets of this type\n";
  const broken = "warning: cannot send 'tank/a@c': Broken pipe\n";
  const said = `${begin}12:00:01\t5\ttank/a@b\n${resumed}${denied}${odd}${broken}`;
  expect(complaintsOf(said).trim()).toBe("warning: cannot send 'tank/a@c': Broken pipe");
});

test.each([
  [0, '0 B'],
  [1_023, '1023 B'],
  [1_536, '1.5 KiB'],
  [150 * 1_024 ** 3, '150 GiB'],
])('%d bytes are %s', (bytes, shown) => {
  expect(formatBytes(bytes)).toBe(shown);
});
