/**
 * Keeps the slots on the heartbeat disks in their places when the list of nodes changes. A slot
 * that moved would be read by one node where another one has not written yet.
 */

import {err, ok, type Result} from '../../base/common/result.ts';
import {findKey, setKey} from './ini.ts';
import type {Refusal} from './services.ts';
import {unquote} from '../read/ini.ts';
import {slotBlocksMax} from '../findings/limits.ts';
import {sectionsOf} from './rewrite-ini.ts';

interface Disk {
  readonly section: string;
  /** True if the file has the slots. Otherwise they follow from the order of the nodes. */
  readonly isWritten: boolean;
  readonly slots: ReadonlyMap<string, number>;
  readonly blocks: number;
}

function disksOf(text: string, nodes: readonly string[]): readonly Disk[] {
  return sectionsOf(text).flatMap(({name: section, entries}) => {
    const value = (key: string, scope: string | null = null): string | undefined => {
      const entry = findKey(text, {section, key, scope});
      return entry === null ? undefined : unquote(entry.raw);
    };
    if (!section.startsWith('hb#') || value('type') !== 'disk') return [];
    const size = value('slot_blocks');
    const isWritten = entries.some(({key}) => key === 'slot');
    const slotOf = (node: string, rank: number): number =>
      isWritten
        ? Number(value('slot', node) ?? value('slot'))
        : rank * Number(size ?? slotBlocksMax);
    const slots = new Map(nodes.map((node, rank) => [node, slotOf(node, rank)]));
    const starts = [...slots.values()].toSorted((one, other) => one - other);
    const gaps = starts.slice(1).map((start, at) => start - starts[at]!);
    return [{section, isWritten, slots, blocks: Number(size ?? Math.min(slotBlocksMax, ...gaps))}];
  });
}

function withNumber(text: string, section: string, name: string, value: number): string {
  const [key = '', scope = null] = name.split('@');
  const edited = setKey(text, {section, key, scope}, String(value));
  // Only a file with a syntax error refuses a number, and the check of the files reports that.
  return edited.ok ? edited.value : text;
}

/** Writes down the slots and their size, where they would change without the node `gone`. */
export function pinSlots(text: string, nodes: readonly string[], gone: string): string {
  const staying = nodes.filter((node) => node !== gone);
  const after = disksOf(text, staying);
  let pinned = text;
  for (const [at, {section, slots, blocks}] of disksOf(text, nodes).entries()) {
    const next = after[at]!;
    if (staying.some((node) => next.slots.get(node) !== slots.get(node)) && !next.isWritten) {
      for (const node of staying) {
        pinned = withNumber(pinned, section, `slot@${node}`, slots.get(node)!);
      }
    }
    if (next.blocks > blocks) pinned = withNumber(pinned, section, 'slot_blocks', blocks);
  }
  return pinned;
}

/**
 * Gives a new node a slot on each disk whose slots are written down. It gets the place that a
 * removed node has left before the last slot. What follows the last slot may belong to others.
 */
export function withSlots(
  text: string,
  nodes: readonly string[],
  added: string,
): Result<string, Refusal> {
  let edited = text;
  for (const {section, isWritten, slots, blocks} of disksOf(text, nodes)) {
    if (!isWritten || findKey(text, {section, key: 'slot', scope: added}) !== null) continue;
    const starts = [...slots.values()];
    const end = Math.max(...starts) + blocks;
    // Slots that begin further back were placed by hand, behind something else.
    const first = starts.every((start) => start <= nodes.length * blocks) ? [0] : [];
    const free = [...first, ...starts.map((start) => start + blocks)]
      .filter((start) => !starts.includes(start) && starts.includes(start + blocks))
      .toSorted((one, other) => one - other)[0];
    if (free === undefined) {
      return err({
        message: `[${section}] of cluster.conf lacks the key "slot@${added}"`,
        hint:
          `If nothing else uses the blocks from ${end} on, type: ` +
          `ha node add ${added} --kw ${section}.slot=${end}`,
      });
    }
    edited = withNumber(edited, section, `slot@${added}`, free);
  }
  return ok(edited);
}
