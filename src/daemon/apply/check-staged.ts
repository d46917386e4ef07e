/** Checks the files as a reload on this node would, with the staged files in place of the old. */

import {posix} from 'node:path';
import {loadConfig, type Coming} from '../../config/io/read-directory.ts';
import type {ClusterConfig} from '../../config/types.ts';
import {err, ok, type Result} from '../../kernel/result.ts';
import {otherName} from '../config-files/judge-files.ts';
import {findingLine, warningLines} from '../log/findings-text.ts';
import {foldersAbove, isFolder, partsOf} from './marks.ts';
import type {Change, Contents, Marks} from './marks.ts';
import {refusal, type ApplyPorts, type Refusal} from './ports.ts';
import {stagedRoot, type Place} from './stage.ts';

export interface Checked {
  readonly config: ClusterConfig;
  /** Only those that the configuration in force does not have. */
  readonly warnings: readonly string[];
}

interface Files {
  readonly changes: readonly Change[];
  /** All files after the changes. */
  readonly marks: Marks;
  readonly contents: Contents;
}

const errorsShown = 10;
/** The limit of the kernel for the links in one path. */
const linksMax = 40;

export async function checkStaged(
  ports: ApplyPorts,
  files: Files,
): Promise<Result<Checked, Refusal>> {
  const {place} = ports;
  const {conf: directory, nodeName} = place;
  const {config, findings} = await loadConfig({
    directory,
    nodeName,
    coming: comingOf(place, files),
  });
  const plain = (line: string): string => line.replaceAll(stagedRoot(place), directory);
  if (config === null) {
    const errors = findings.filter(({severity}) => severity === 'error').slice(0, errorsShown);
    return err(refusal('HA_APPLY_INVALID', ...errors.map(findingLine).map(plain)));
  }
  const {name} = ports.config();
  if (config.name !== name) return err(refusal('HA_APPLY_INVALID', otherName(name, config.name)));
  const lines = ports.barrier(config);
  if (lines !== null) return err(refusal('HA_APPLY_UNSAFE', ...lines));
  const known = new Set(ports.inForce().findings.map(({message}) => message));
  const fresh = findings.filter(({message}) => !known.has(message));
  return ok({config, warnings: warningLines(fresh).map(plain)});
}

function comingOf(place: Place, {changes, marks, contents}: Files): Coming {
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
  return {
    locate(path) {
      const real = resolved(path);
      return changed.has(relative(real)) ? `${stagedRoot(place)}/${relative(real)}` : real;
    },
    isTouched: (path) => touched.has(relative(path)),
    async namesIn(path, list) {
      const real = resolved(path);
      const own = real === place.conf ? '.' : relative(real);
      if (own !== '.' && !touched.has(own)) return list(real);
      const found = await list(real);
      if (typeof found === 'string' && !isFolder(changed.get(own))) return found;
      const names = new Set(typeof found === 'string' ? [] : found);
      for (const [one, mark] of changes) {
        if (posix.dirname(one) !== own) continue;
        if (mark === null) names.delete(posix.basename(one));
        else names.add(posix.basename(one));
      }
      return [...names];
    },
  };
}
