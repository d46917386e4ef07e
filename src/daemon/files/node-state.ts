/** What the nodes tell each other about their files, and what they conclude from it. */

import {someOf} from '../../base/common/plural.ts';
import {alarmOf} from '../../base/common/problem-codes.ts';
import type {AlarmView} from '../../state/view.ts';
import type {NodeName} from '../../base/common/ids.ts';
import {filesOf, headOf, isLater, lastApplied, type Generation} from './history.ts';
import {changesBetween, digestOf, pathsOf, sumOf, type Marks} from './marks.ts';
import type {OwnFiles} from './own-files.ts';
import {isOff, type ApplyPorts} from './ports.ts';

export interface NodeFiles {
  readonly head: Pick<Generation, 'id' | 'number' | 'digest' | 'at'> | null;
  /** The number of the last generation that `ha apply` has made. Others are never fetched. */
  readonly applied: number;
  /** The files that the daemon has loaded. Null while they are not in force. */
  readonly loaded: {readonly digest: string; readonly by: string; readonly atMs: number} | null;
  /** The checksum of the files on disk. Null if they can not be read. */
  readonly disk: string | null;
  /** Set if the files on disk have an error. */
  readonly hasError?: true;
  /** The checksum of the list of scripts that are not carried. */
  readonly outside: string;
  /** The change for which the node is locked. */
  readonly change: string | null;
  /** The change that the node leads. */
  readonly leads?: string | null;
}

/** A list is left out if the asker has one with the same checksum. */
export interface StateAnswer extends NodeFiles {
  readonly marks?: readonly (readonly [string, string])[];
  readonly scripts?: readonly (readonly [string, string])[];
}

export interface PeerFiles extends NodeFiles {
  readonly marks: Marks;
  readonly scripts: Marks;
}

/** What a peer has answered. `silent` means that it has not. */
export type Heard = PeerFiles | 'silent';

export function ownState(ports: ApplyPorts, files: OwnFiles, change: string | null): NodeFiles {
  const {history, loaded, disk, scripts} = files;
  const head = headOf(history);
  return {
    head: head && {id: head.id, number: head.number, digest: head.digest, at: head.at},
    applied: lastApplied(history),
    loaded:
      loaded === null || ports.isProposing()
        ? null
        : {digest: loaded.files.digest, by: loaded.by, atMs: loaded.atMs},
    disk: disk?.digest ?? null,
    ...(ports.hasFileError() && {hasError: true}),
    outside: digestOf(scripts),
    change,
  };
}

/** Returns a fingerprint that the nodes exchange, so all of them must compute it in the same way. */
export const printOf = ({head, loaded, disk, outside, change, hasError}: NodeFiles): string =>
  sumOf(JSON.stringify([head?.id, loaded?.digest, disk, outside, change]) + (hasError ?? ''));

export function answerState(
  own: NodeFiles,
  files: OwnFiles,
  known: readonly string[],
): StateAnswer {
  const marks = files.disk === null || known[0] === files.disk.digest ? null : files.disk.marks;
  return {
    ...own,
    ...(marks === null ? {} : {marks: [...marks]}),
    ...(known[1] === own.outside ? {} : {scripts: [...files.scripts]}),
  };
}

export type Finding = Omit<AlarmView, 'ageMs'>;

interface Known {
  readonly ports: ApplyPorts;
  readonly files: OwnFiles;
  readonly heard: ReadonlyMap<NodeName, Heard>;
}

/** Returns the alarms about files that differ from the generation in force or between the nodes. */
export function findingsOf(known: Known): readonly Finding[] {
  const answers = [...known.heard].flatMap(([node, one]) =>
    typeof one === 'string' ? [] : [{node, ...one}],
  );
  const differing = filesFinding(known, answers);
  const scripts = answers.flatMap(({node, scripts: theirs}) => {
    const paths = [...known.files.scripts].filter(([at, sum]) => (theirs.get(at) ?? sum) !== sum);
    const names = someOf(paths.map(([path]) => path).sort());
    return paths.length === 0 ? [] : [`between ${known.ports.node} and ${node}: ${names}`];
  });
  const text = `scripts that ha apply does not copy differ ${scripts.join('; ')}`;
  return [
    ...(differing === null ? [] : [filesAlarm(differing, known, answers)]),
    ...(scripts.length === 0 ? [] : [alarmOf('SCRIPTS_DIFFER', text, [])]),
  ];
}

function filesAlarm(text: string, {ports, files}: Known, answers: readonly Answer[]): Finding {
  const own = {
    node: ports.node,
    ...ownState(ports, files, null),
    marks: files.disk?.marks ?? new Map(),
  };
  const {why, command} = whoseFiles([own, ...answers]);
  return alarmOf('FILES_DIFFER', `${text}${why}`, ['ha config diff', ...command]);
}

type Answer = Omit<PeerFiles, 'scripts'> & {readonly node: NodeName};

/** Says whose files to apply. This node comes first. Only an edit of the latest files counts. */
export function whoseFiles(all: readonly Answer[]): {why: string; command: readonly string[]} {
  if (all.some(({disk}) => disk === null)) return {why: '', command: []};
  const apply = ({node}: Answer): string =>
    `ha apply${node === all[0]!.node ? '' : ` --node ${node}`}`;
  const names = (some: readonly Answer[]): string => some.map(({node}) => node).join(' and ');
  const latest = all.filter(({head}) => all.every((other) => !isLater(other.head, head)));
  const edited = all.filter(({head, disk}) => disk !== head?.digest);
  const hasAllOf = (one: Answer, other: Answer): boolean =>
    one.disk === other.disk ||
    (one.head === null && [...other.marks].every(([path, mark]) => one.marks.get(path) === mark));
  const source = edited.find(
    (one) => latest.includes(one) && edited.every((other) => hasAllOf(one, other)),
  );
  if (source?.hasError === true) {
    const why = `. The edits on ${source.node} have an error, so run "ha check" there`;
    return {why, command: []};
  }
  if (source !== undefined)
    return {why: `. The edits on ${source.node} have not been applied`, command: [apply(source)]};
  if (edited.length === 0) return {why: '', command: []};
  if (edited.some((one) => latest.includes(one))) {
    const merge = 'Merge them on one node, and run "ha apply --force" there';
    const why = `. There are different edits on ${names(edited)}. ${merge}`;
    return {why, command: []};
  }
  const why = `. A change that ${latest[0]!.node} has applied is missing on ${names(edited)}`;
  return {why, command: latest[0]!.hasError ? [] : [`${apply(latest[0]!)} --force`]};
}

function filesFinding({ports, files, heard}: Known, answers: readonly Answer[]): string | null {
  const {disk, history, loaded} = files;
  if (disk === null)
    return `the configuration files on ${ports.node} cannot be compared: ${files.fault}`;
  const head = headOf(history);
  const isLoaded = loaded?.files.digest === disk.digest;
  const states = ports.peers();
  const isSame = ([node, one]: readonly [NodeName, Heard]): boolean =>
    typeof one === 'string'
      ? isOff(states.get(node))
      : one.disk === disk.digest && one.loaded?.digest === disk.digest;
  // The nodes agree, and the generation is being recorded.
  if (isLoaded && [...heard].every(isSame)) return null;
  const expected = head === null ? disk.marks : filesOf(history.generations);
  const all = [
    {node: ports.node, marks: disk.marks},
    ...answers.filter((one) => one.disk !== null),
  ];
  const lines = all.flatMap(({node, marks}) => {
    const paths = pathsOf(changesBetween(expected, marks));
    return paths.length === 0 ? [] : [`${someOf(paths)} on ${node}`];
  });
  if (lines.length === 0) return null;
  const from = head === null ? `those on ${ports.node}` : `the applied version ${head.number}`;
  return `configuration files differ from ${from} (${lines.join('; ')})`;
}
