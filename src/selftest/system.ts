/** Trials of the reading side of the operating system. None opens a watchdog or resets. */

import {networkInterfaces} from 'node:os';
import {readMounts} from '../drivers/fs/read-mounts.ts';
import {readBootId} from '../drivers/host/boot-id.ts';
import {loadSocketCalls} from '../drivers/host/libc-socket.ts';
import {readInterfaces} from '../drivers/ip/read-interfaces.ts';
import {verdict, type Trial} from './trial.ts';

export const systemTrials: readonly Trial[] = [
  {
    name: 'boot id',
    expected: 'the same id twice',
    async attempt() {
      const [first, second] = [await readBootId(), await readBootId()];
      if (!first.ok) return verdict(false, first.error.message);
      return verdict(second.ok && first.value === second.value, first.value);
    },
  },
  {
    name: 'interfaces',
    expected: 'each interface that Node knows, with its carrier',
    async attempt() {
      const all = await readInterfaces();
      if (typeof all === 'string') return verdict(false, all);
      const names = new Set(all.map(({name}) => name.split(':')[0]));
      const lacking = Object.keys(networkInterfaces()).filter(
        (one) => !names.has(one.split(':')[0]),
      );
      if (lacking.length > 0) return verdict(false, `not listed: ${lacking.join(' ')}`);
      const words = all.map(
        ({name, hasCarrier}) => `${name} (carrier: ${hasCarrier ?? 'unknown'})`,
      );
      return verdict(true, words.join(', '));
    },
  },
  {
    name: 'mounts',
    expected: 'a table with the root file system',
    async attempt() {
      const all = await readMounts();
      if (typeof all === 'string') return verdict(false, all);
      const hasRoot = all.some(({mountPoint}) => mountPoint === '/');
      return verdict(hasRoot, `${all.length} mounts`);
    },
  },
  {
    name: 'koffi',
    expected: 'it loads, and finds the socket calls of the C library',
    attempt: async () =>
      (await loadSocketCalls()) === null
        ? ['not-installed', 'koffi does not load']
        : verdict(true, 'it loads'),
  },
];
