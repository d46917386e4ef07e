/** Takes memory until the kernel kills it: fast at first, and then page cache bit by bit. */

import {readFileSync, writeFileSync} from 'node:fs';
import {setTimeout as sleep} from 'node:timers/promises';

const [group = ''] = process.argv.slice(2);
const megabyte = 2 ** 20;
const valueOf = (file: string, pattern: RegExp): number =>
  Number(pattern.exec(readFileSync(`${group}/${file}`, 'utf8'))?.[1]) / megabyte;
const limitMb = valueOf('memory.limit_in_bytes', /(\d+)/);

writeFileSync('/proc/self/oom_score_adj', '1000');
writeFileSync(`${group}/cgroup.procs`, String(process.pid));
const taken: Buffer[] = [];
for (;;) {
  const fixedMb =
    valueOf('memory.stat', /^rss (\d+)/m) + valueOf('memory.stat', /^unevictable (\d+)/m);
  taken.push(Buffer.alloc(megabyte, 1));
  await sleep(limitMb - fixedMb > 60 ? 1 : 400);
}
