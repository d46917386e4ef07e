/** A pair in which each node runs either an old version or this one. */

import {join} from 'node:path';
import {expect} from 'vitest';
import {projectRoot} from '../cluster/harness/node.ts';
import {waitFor} from '../cluster/harness/wait-for.ts';
import type {Pair} from '../cluster/kit/pair.ts';

/** The programs. A test sets those of earlier releases when they are built. */
export const versions = {tooOld: '', old: '', new: join(projectRoot, 'bin/ha')};
export type Version = keyof typeof versions;

export const start = (pair: Pair, node: string, version: Version): Promise<void> =>
  pair.startAs(node, [versions[version], 'daemon']);

/** An order by the client that came with the daemon of that node. */
export const order = (
  pair: Pair,
  node: string,
  version: Version,
  ...words: string[]
): Promise<string> => pair.node(node).must([versions[version], ...words], {deadlineMs: 60_000});

export async function untilWell(pair: Pair): Promise<void> {
  await waitFor('both nodes see each other alive, and differ in nothing', async () => {
    const seen = await Promise.all(['node1', 'node2'].map((name) => pair.status(name)));
    const isWell = seen.every(
      ({nodes, codes}) =>
        Object.values(nodes).every(({state}) => state === 'alive') && codes.length === 0,
    );
    if (!isWell) throw new Error(JSON.stringify(seen.map(({nodes, codes}) => [nodes, codes])));
    return true;
  });
}

/** The daemon goes, its services stay, and one of the other version finds them. */
export async function replace(pair: Pair, node: string, from: Version, to: Version): Promise<void> {
  await order(pair, node, from, 'daemon', 'stop', '--keep', '--yes');
  expect(await pair.daemon(node).ended).toBe(0);
  await start(pair, node, to);
  await untilWell(pair);
}
