/** Checks the files as a reload on this node would, with the staged files in place of the old. */

import {renamesBetween} from '../../config/edit/renames.ts';
import type {ClusterConfig} from '../../config/types.ts';
import {err, ok, type Result} from '../../base/common/result.ts';
import {otherName} from '../files/judge-files.ts';
import {findingLine, warningLines} from '../log/findings-text.ts';
import {partsOf} from '../files/marks.ts';
import type {Change, Contents} from '../files/marks.ts';
import {alikeFolders, movesFor, type Sides} from './moves.ts';
import {refusal, type ApplyPorts, type Refusal} from '../files/ports.ts';
import {stagedRoot, type Move} from '../files/stage.ts';
import {loadCode} from '../reload/load-code.ts';
import {readInChild} from '../files/reader.ts';

export interface Checked {
  readonly config: ClusterConfig;
  /** Only those that the configuration in force does not have. */
  readonly warnings: readonly string[];
  readonly moves: readonly Move[];
}

interface Files extends Sides {
  readonly changes: readonly Change[];
  readonly contents: Contents;
}

const errorsShown = 10;

export async function checkStaged(
  ports: ApplyPorts,
  files: Files,
): Promise<Result<Checked, Refusal>> {
  const {conf} = ports.place;
  // Only the check finds the renames, and it may need the files that move with them.
  const guessed = await movesFor(conf, alikeFolders(files), files);
  const checked = await checkWith(ports, files, guessed);
  if (!checked.ok) return checked;
  const renames = renamesBetween(ports.config(), checked.value.config);
  const folders = renames.map(({from, to}): Move => [`${from}.d`, `${to}.d`]);
  const moves = await movesFor(conf, folders, files);
  return moves.join('\0') === guessed.join('\0') ? checked : checkWith(ports, files, moves);
}

async function checkWith(
  ports: ApplyPorts,
  files: Files,
  moves: readonly Move[],
): Promise<Result<Checked, Refusal>> {
  const {place} = ports;
  const {conf: directory, nodeName} = place;
  const staged = {root: stagedRoot(place), changes: files.changes, links: linksOf(files), moves};
  const read = await readInChild({directory, nodeName, staged}, {before: ports.config()});
  if (!read.ok) return err(refusal('HA_APPLY_INVALID', ...read.error.lines));
  const {config, findings} = read.value;
  const plain = (line: string): string => line.replaceAll(staged.root, directory);
  if (config === null) {
    const errors = findings.filter(({severity}) => severity === 'error').slice(0, errorsShown);
    return err(refusal('HA_APPLY_INVALID', ...errors.map(findingLine).map(plain)));
  }
  const {name} = ports.config();
  if (config.name !== name) return err(refusal('HA_APPLY_INVALID', otherName(name, config.name)));
  const unloaded = await loadCode([config]);
  if (unloaded !== null) return err(refusal('HA_APPLY_INVALID', ...unloaded.lines));
  const lines = ports.barrier(config);
  if (lines !== null) return err(refusal('HA_APPLY_UNSAFE', ...lines));
  const known = new Set(ports.inForce().findings.map(({message}) => message));
  const fresh = findings.filter(({message}) => !known.has(message));
  return ok({config, moves, warnings: warningLines(fresh).map(plain)});
}

function linksOf({marks, contents}: Files): ReadonlyMap<string, string> {
  const links = new Map<string, string>();
  for (const [path, mark] of marks) {
    const {kind, sum} = partsOf(mark);
    if (kind === 'link' && contents.has(sum)) links.set(path, contents.get(sum)!.toString());
  }
  return links;
}
