/** A removed machine gets no heartbeats on unicast links, and must still learn that it is out. */

import {expect, test} from 'vitest';
import {eventually} from '../eventually.ts';
import {naming} from '../naming.ts';
import {startPair} from './apply/pair.ts';

test(
  'a node is removed only with a proof, and then starts nothing',
  {timeout: 120_000},
  async () => {
    const {site, one, two} = await startPair();
    try {
      const restart = async (): Promise<void> => {
        one.daemon.signal('SIGTERM');
        await one.daemon.ended();
        await one.daemon.up();
      };
      const alone = one
        .read('cluster.conf')!
        .replace('node1 node2', 'node1')
        .replaceAll(/^.*@node2 .*\n/gm, '')
        .replace(/\[service#web\][^]*/, '');
      one.write('cluster.conf', alone);
      one.remove('services');
      await restart();
      await one.daemon.sees('node2', 'alive');
      const alarmsOf = async ({daemon}: typeof one): Promise<string> =>
        (await daemon.view()).alarms.map(({code, text}) => `${code} ${text}`).join('\n');
      expect(await alarmsOf(one)).toEqual(naming('CONFIG_PENDING', 'ha daemon stop'));
      two.daemon.signal('SIGTERM');
      await two.daemon.ended();
      await eventually(async () => expect((await one.daemon.view()).nodes).toHaveLength(1), 40_000);
      await two.daemon.up();
      await eventually(
        async () => expect(await alarmsOf(two)).toEqual(naming('CONFIG_SKEW', 'ha node remove')),
        40_000,
      );
    } finally {
      await site.remove();
    }
  },
);
