import {expect, test} from 'vitest';
import {pssMb} from './idle.ts';

const mapping = (head: string, [rss, pss, anonymous]: readonly number[]): string =>
  `7f00-7fff ${head}\nRss:  ${rss} kB\nPss:  ${pss} kB\nAnonymous:  ${anonymous} kB\n`;

test('a program counts once for a node, however many other nodes run it', () => {
  const program = (rss: number): string => mapping('r-xp 0 08:01 77 /bin/node', [rss, 100, 0]);
  const heap = mapping('rw-p 0 00:00 0', [2_048, 2_048, 2_048]);
  const shared = mapping('rw-s 0 00:05 9 /dev/shm/ring', [1_024, 512, 0]);
  expect(pssMb([program(10_240) + heap + shared, program(4_096) + heap + shared, ''])).toBe(15);
});
