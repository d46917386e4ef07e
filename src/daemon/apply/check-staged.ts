/** Checks the files as a reload on this node would, with the staged files in place of the old. */

import {posix} from 'node:path';
import {loadConfig, type Coming} from '../../config/io/read-directory.ts';
import {renamesBetween} from '../../config/edit/renames.ts';
import type {ClusterConfig} from '../../config/types.ts';
import {err, ok, type Result} from '../../base/common/result.ts';
import {otherName} from '../files/judge-files.ts';
import {findingLine, warningLines} from '../log/findings-text.ts';
import {foldersAbove, isFolder, partsOf} from '../files/marks.ts';
import type {Change, Contents} from '../files/marks.ts';
import {alikeFolders, movesFor, type Sides} from './moves.ts';
import {refusal, type ApplyPorts, type Refusal} from '../files/ports.ts';
import {stagedRoot, type Move, type Place} from '../files/stage.ts';
import {loadCode} from '../reload/load-code.ts';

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
/** The limit of the kernel for the links in one path. */
const linksMax = 40;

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
  const {config, findings} = await loadConfig({
    directory,
    nodeName,
    coming: comingOf(place, files, moves),
  });
  const plain = (line: string): string => line.replaceAll(stagedRoot(place), directory);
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

function comingOf(place: Place, {changes, marks, contents}: Files, moves: readonly Move[]): Coming {
  const prefix = `${place.conf}/`;
  const changed = new Map(changes);
  const touched = new Set(changes.flatMap(([path]) => [path, ...foldersAbove(path)]));
  const relative = (path: string): string =>
    path.startsWith(prefix) ? path.slice(prefix.length) : '';
  /** Follows the links that the directory will have. */
  const resolved = (path: string, count = 0): string => {
    const own = relative(path);
    const link = [own, ...foldersAbove(own)].find((one) => marks.get(one)?.startsWith('link'));
    if (link === undefined || count === linksMax || changes.length === 0) return path;
    const target = contents.get(partsOf(marks.get(link)!).sum)!.toString();
    const start = posix.resolve(posix.dirname(prefix + link), target);
    return resolved(`${start}${own.slice(link.length)}`, count + 1);
  };
  const unmoved = (path: string): string => {
    const move = moves.find(([, to]) => `${path}/`.startsWith(`${prefix}${to}/`));
    return move === undefined ? path : prefix + move[0] + relative(path).slice(move[1].length);
  };
  const locateLink = (path: string): string =>
    changed.has(relative(path)) ? `${stagedRoot(place)}/${relative(path)}` : unmoved(path);
  return {
    locate: (path) => locateLink(resolved(path)),
    locateLink,
    isTouched: (path) => touched.has(relative(path)),
    async namesIn(path, list) {
      const real = resolved(path);
      const own = real === place.conf ? '.' : relative(real);
      if (own !== '.' && !touched.has(own)) return list(unmoved(real));
      const found = await list(real);
      if (typeof found === 'string' && !isFolder(changed.get(own))) return found;
      const names = new Set(typeof found === 'string' ? [] : found);
      for (const [one, mark] of changes) {
        if (posix.dirname(one) !== own) continue;
        if (mark === null) names.delete(posix.basename(one));
        else names.add(posix.basename(one));
      }
      for (const [, to] of moves) if (posix.dirname(to) === own) names.add(posix.basename(to));
      return [...names];
    },
  };
}
