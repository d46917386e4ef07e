/** Dialogues of `ha` that need people at two terminals. */

import {expect} from 'vitest';
import type {ClusterNode} from '../harness/node.ts';
import {Terminal} from './terminal.ts';

/**
 * `ha invite` on one node, and `ha join` on another one, which then has key and configuration. A
 * node that `cluster.conf` does not have is `unknown`, and gets another question.
 */
export async function joinNodes(
  first: ClusterNode,
  second: ClusterNode,
  {unknown}: {readonly unknown: boolean},
): Promise<void> {
  const inviting = await Terminal.type(first, 'ha invite');
  await inviting.reads('Code: ');
  const code = (await inviting.reads('\n')).trim();
  const joining = await Terminal.type(second, `ha join ${first.name}`);
  await joining.answers('Code: ', code.toLowerCase());
  await inviting.reads(unknown ? `Add ${second.name}` : `lists ${second.name}`);
  await inviting.answers('Type yes: ', 'yes');
  for (const terminal of [joining, inviting]) {
    const {code: exit, screen} = await terminal.ends();
    expect(exit, screen).toBe(0);
  }
}
