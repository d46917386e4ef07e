/** The set-up of the recipe for PostgreSQL with a copy, and what long runs change in it. */

import {bmcPassword, bmcUser} from '../../cluster/harness/bmc.ts';
import {formerBlocks, pageBlocks, type PageBlock} from '../../recipes/kit/blocks.ts';

export type Blocks = readonly PageBlock[];

/** "Set up" is the former one, with fencing alone and class data, which users still run. */
export const recipeSection = (beginning: string): Blocks =>
  beginning === 'Set up'
    ? formerBlocks('postgresql-fencing')
    : pageSection('docs/recipes/postgresql-replication.md', beginning);

export function pageSection(page: string, beginning: string): Blocks {
  const found = pageBlocks(page).filter(({section}) => section.startsWith(beginning));
  if (found.length === 0) throw new Error(`${page} has no commands under "${beginning}"`);
  return found;
}

export function replaced(blocks: Blocks, old: string | RegExp, by: string): Blocks {
  const changed = blocks.map((block) => ({...block, text: block.text.replaceAll(old, by)}));
  if (changed.some(({text}, index) => text !== blocks[index]!.text)) return changed;
  throw new Error(`the recipe has no ${String(old)}`);
}

/** The same nodes fail again and again. */
export const undamped = (blocks: Blocks): Blocks =>
  replaced(blocks, '[cluster]\n', '$&damping = 0\nhold_down = 0\n');

const power = `cat >/usr/local/bin/power <<'END'
#!/bin/sh
said=$(ipmitool -I lanplus -H $2 -U ${bmcUser} -P ${bmcPassword} power $1)
case "$1 $said" in 'status '*off) exit 2 ;; 'status '*on | off*) exit 0 ;; *) exit 1 ;; esac
END
chmod 755 /usr/local/bin/power`;

const fence = `[fence#node$1]
command = /usr/local/bin/power off 10.50.0.20$1
status = /usr/local/bin/power status 10.50.0.20$1
timeout = 3s
`;

const fenceSections = /^\[fence#node(\d)\]\n(?:.* = .*\n)*/gm;

export const unfenced = (blocks: Blocks): Blocks => replaced(blocks, fenceSections, '');

/** With that dead time, and without the fence agent, for whose time limit a standby would wait. */
export function hurried(blocks: Blocks, dead: string): Blocks {
  const timed = replaced(undamped(blocks), '[cluster]\n', `$&dead = ${dead}\n`);
  return [
    {section: '', kind: 'sh', places: ['both'], text: power},
    ...replaced(timed, fenceSections, fence),
  ];
}

/** node3 does what node2 does. `hurried` fills its fence section. */
export function withThirdNode(blocks: Blocks): Blocks {
  const named = replaced(blocks, 'node1 node2', '$& node3');
  return replaced(named, '[fence#node2]', '[fence#node3]\n$&').flatMap((block) =>
    block.places.includes('node2') ? [block, {...block, places: ['node3']}] : [block],
  );
}
