/** Types the blocks of a page, each on its machines. */

import {expect} from 'vitest';
import {joinNodes} from '../../cluster/kit/dialogue.ts';
import type {PageBlock} from './blocks.ts';
import type {Machine} from './machine.ts';

export async function typeBlocks(
  machines: readonly Pick<Machine, 'name' | 'node' | 'type'>[],
  blocks: readonly PageBlock[],
): Promise<void> {
  for (const {kind, places, text} of blocks) {
    const named = machines.filter(({name}) => places.includes(name));
    const typing = places.includes('both') ? machines : named;
    expect(typing, `${places.join(' ')}: machines of a block`).not.toEqual([]);
    if (kind === 'sh') for (const machine of typing) await machine.type(text);
    // `ha invite` waits for it.
    else if (text.startsWith('$ ha join ')) {
      const first = machines.find(({name}) => text === `$ ha join ${name}\n`);
      await joinNodes(first!.node, typing[0]!.node, {unknown: false});
    }
  }
}
