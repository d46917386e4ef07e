/**
 * Parses clones in the output of `symld -g GROUP list -v`. The output has one block of `NAME :
 * VALUE` lines for each device of the group. The block of a clone also describes its clone session.
 */

import {err, ok, type Result} from '../../../base/common/result.ts';
import {isNumber, type CloneSession} from './clone-sessions.ts';

type Block = ReadonlyMap<string, string>;

/**
 * Returns the session of each clone, in the order of `clones`. Returns an error if the group lacks
 * a clone or its source.
 */
export function readGroup(
  text: string,
  clones: readonly string[],
  wallMs: (text: string) => number | null,
): Result<readonly CloneSession[], string> {
  const blocks = blocksOf(text);
  const named = (device: string): Block | undefined =>
    blocks.find((block) => isNumber(valueOf(block, 'Device Symmetrix Name'), device));
  const sessions: CloneSession[] = [];
  for (const clone of clones) {
    const block = named(clone);
    if (block === undefined) return err(`the group has no device ${clone}`);
    const sourceNumber = valueOf(block, 'Source (SRC) Device Symmetrix Name');
    const isClone = isNumber(valueOf(block, 'Target (TGT) Device Symmetrix Name'), clone);
    const source = isClone ? named(sourceNumber) : undefined;
    if (isClone && source === undefined) {
      return err(`the source of ${clone} is device ${sourceNumber}, which is not in the group`);
    }
    const path = valueOf(block, 'Device Physical Name');
    sessions.push({
      source: source === undefined ? '' : valueOf(source, 'Device Logical Name'),
      target: valueOf(block, 'Device Logical Name'),
      state: isClone ? valueOf(block, 'State of Session') : '',
      changedMs: isClone ? wallMs(valueOf(block, 'Time of Last Clone Action')) : null,
      device: path.startsWith('/dev/') ? path : null,
    });
  }
  return ok(sessions);
}

function blocksOf(text: string): readonly Block[] {
  const blocks: Map<string, string>[] = [];
  for (const line of text.split('\n')) {
    const [, name = '', value = ''] = /^\s*(\S.*?)\s*:\s+(.*?)\s*$/.exec(line) ?? [];
    if (name === 'Device Physical Name') blocks.push(new Map());
    // If a field appears twice in a block, keep the first value. The first describes this block's
    // device, and the second describes its partner in the clone session.
    const block = blocks.at(-1);
    if (name !== '' && block?.has(name) === false) block.set(name, value);
  }
  return blocks;
}

/**
 * Returns the value of the field `name`. In the output, an arrow may follow the field's name:
 * `State of Session (SRC ====> TGT)`.
 */
function valueOf(block: Block, name: string): string {
  const exact = block.get(name);
  if (exact !== undefined) return exact;
  return [...block].find(([key]) => key.startsWith(`${name} (`))?.[1] ?? '';
}
