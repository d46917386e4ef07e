/** Checks the files as a reload on this node would, with the staged files in place of the old. */

import {lstat, readdir} from 'node:fs/promises';
import {setImmediate as nextTurn} from 'node:timers/promises';
import {newNearMisses} from '../../config/edit/near-misses.ts';
import {newFindings} from '../../config/findings/new-findings.ts';
import {newDoubleClaims} from '../../config/service/claims.ts';
import {renamesBetween} from '../../config/service/renames.ts';
import {lostProtection} from '../../config/times/protection.ts';
import type {HostFacts} from '../../config/host-facts.ts';
import type {ClusterConfig} from '../../config/types.ts';
import {err, ok, type Result} from '../../base/common/result.ts';
import {otherName} from '../files/judge-files.ts';
import {findingLine, warningLines} from '../log/findings-text.ts';
import {partsOf} from '../files/marks.ts';
import type {Change, Contents} from '../files/marks.ts';
import {digestOf, isFolder, type Marks} from '../files/marks.ts';
import {stagedRoot, type Move} from '../files/stage.ts';
import {refusal, type ApplyPorts, type Refusal} from '../files/ports.ts';
import {loadCode} from '../reload/load-code.ts';
import {readInChild} from '../files/reader.ts';

export interface Checked {
  readonly config: ClusterConfig;
  readonly facts: HostFacts;
  /** Only those that the configuration in force does not have. */
  readonly warnings: readonly string[];
  /** The protection that the services of this node lose. */
  readonly losses: readonly string[];
  /** The misspelt keys and section names that the active configuration does not have. */
  readonly nearMisses: readonly string[];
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
  const fresh = newFindings(ports.inForce(), {findings});
  const enabledUnits = fresh.filter(
    ({code, severity}) => code === 'HA_CONF_UNIT_ENABLED' && severity === 'error',
  );
  const errors =
    config === null
      ? findings.filter(({severity}) => severity === 'error')
      : [...newDoubleClaims(ports.config(), config, findings), ...enabledUnits];
  if (config === null || errors.length > 0) {
    const lines = errors.slice(0, errorsShown).map(findingLine);
    return err(refusal('HA_APPLY_INVALID', ...lines.map(plain)));
  }
  const {name} = ports.config();
  if (config.name !== name) return err(refusal('HA_APPLY_INVALID', otherName(name, config.name)));
  const unloaded = await loadCode([config]);
  if (unloaded !== null) return err(refusal('HA_APPLY_INVALID', ...unloaded.lines));
  const admission = ports.admit(config);
  if (admission.way === 'refuse') return err(refusal('HA_APPLY_UNSAFE', ...admission.lines));
  const losses = await lostProtection(ports.config(), config, nextTurn);
  const renames = renamesBetween(ports.config(), config);
  const nearMisses = newNearMisses(ports.inForce().findings, findings, renames);
  return ok({
    nearMisses: nearMisses.slice(0, errorsShown).map(findingLine).map(plain),
    config,
    facts: read.value.files.facts,
    moves,
    losses,
    warnings: warningLines(fresh).map(plain),
  });
}

function linksOf({marks, contents}: Files): ReadonlyMap<string, string> {
  const links = new Map<string, string>();
  for (const [path, mark] of marks) {
    const {kind, sum} = partsOf(mark);
    if (kind === 'link' && contents.has(sum)) links.set(path, contents.get(sum)!.toString());
  }
  return links;
}

// The folder of a service may hold what is not carried: large files, hidden ones, and those of one
// node. When the service is renamed, each node moves its own.

/** The carried files of this node, and those that it is to have. */
interface Sides {
  readonly held: Marks;
  readonly marks: Marks;
}

/** Guesses the renamed folders: one goes, and one with the same files comes. */
function alikeFolders({held, marks}: Sides): readonly Move[] {
  const onlyIn = (one: Marks, other: Marks) =>
    Map.groupBy(
      [...one.keys()].filter((path) => /^[^/]+\.d$/.test(path) && !other.has(path)),
      (folder) => {
        const inside = [...one].filter(([path]) => path.startsWith(`${folder}/`));
        return digestOf(new Map(inside.map(([path, mark]) => [path.slice(folder.length), mark])));
      },
    );
  const gone = onlyIn(held, marks);
  if (gone.size === 0) return [];
  const added = onlyIn(marks, held);
  return [...gone].flatMap(([sum, from]): Move[] => {
    const to = added.get(sum) ?? [];
    return from.length === 1 && to.length === 1 ? [[from[0]!, to[0]!]] : [];
  });
}

/** Returns what this node must move so that nothing stays behind in the renamed folders. */
async function movesFor(
  conf: string,
  folders: readonly Move[],
  sides: Sides,
): Promise<readonly Move[]> {
  const {held, marks} = sides;
  const moves: Move[] = [];
  for (const [from, to] of folders) {
    if (!isFolder(held.get(from)) || marks.has(from) || !isFolder(marks.get(to))) continue;
    for (const name of (await readdir(`${conf}/${from}`)).sort()) {
      const move = [`${from}/${name}`, `${to}/${name}`] as const;
      if (held.has(move[0])) moves.push(...(await movesFor(conf, [move], sides)));
      else if (!marks.has(move[1]) && !(await exists(`${conf}/${move[1]}`))) moves.push(move);
    }
  }
  return moves;
}

const exists = async (path: string): Promise<boolean> =>
  (await lstat(path).catch(() => null)) !== null;
