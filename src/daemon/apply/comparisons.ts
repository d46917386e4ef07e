/** Answers `ha config diff`. */

import {messageOf} from '../../base/common/result.ts';
import type {Comparison} from '../../operator/control/apply-types.ts';
import type {NodeName} from '../../base/common/ids.ts';
import type {Parts} from './catch-up.ts';
import {fileChanges} from './file-changes.ts';
import {filesOf, headOf, type Generation, type History} from '../files/history.ts';
import {changesBetween, sumsIn, type Marks} from '../files/marks.ts';
import type {Heard} from '../files/node-state.ts';
import {fetchContents} from './source.ts';

const nameOf = (one: Generation | null): string =>
  one === null ? 'nothing' : `version ${one.number}`;

/** Without `from`, shows what the generation `to` has changed. */
export function betweenGenerations(
  {generations, contents}: History,
  from: Generation | undefined,
  to: Generation,
): Comparison {
  const isBefore = ({number, kind}: Generation): boolean =>
    number < to.number && kind !== 'replaced';
  const old = from ?? generations.findLast(isBefore) ?? null;
  const before: Marks = old === null ? new Map() : filesOf(generations, old.id);
  const files = fileChanges(before, filesOf(generations, to.id), contents);
  return {from: nameOf(old), to: nameOf(to), files};
}

/** Compares the files of each node with the generation in force, or else with this node. */
export async function ofNodes(
  {ports, files}: Parts,
  heard: ReadonlyMap<NodeName, Heard>,
): Promise<readonly Comparison[]> {
  const {history} = files;
  const disk = await files.read();
  const head = headOf(history);
  const from = head === null ? ports.node : nameOf(head);
  const before = head === null ? disk.marks : filesOf(history.generations);
  const known = new Map([...history.contents, ...disk.contents]);
  const own = {from, to: ports.node, files: fileChanges(before, disk.marks, known)};
  const others = [...heard].map(async ([to, one]): Promise<Comparison> => {
    const failed = (fault: string): Comparison => ({from, to, files: [], fault});
    if (one === 'silent') return failed('it does not respond');
    if (one.disk === null) return failed('its files cannot be read');
    try {
      const contents = await fetchContents(
        ports,
        to,
        sumsIn(changesBetween(before, one.marks)),
        known,
      );
      return {from, to, files: fileChanges(before, one.marks, contents)};
    } catch (error) {
      return failed(messageOf(error));
    }
  });
  return [...(head === null ? [] : [own]), ...(await Promise.all(others))];
}
