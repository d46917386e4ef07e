/**
 * The messages between two machines when one of them joins the cluster. The guest is the machine
 * that joins, and the host belongs to the cluster. Each message is a line of JSON.
 * The messages in their order: `hello` from the guest, `files` from the host, `ready` from the
 * guest, `go` from the host, and `done` from the guest. The host sends the files of the services
 * in any number of `more` before `files`. A host of release 0.6 requires `takesMore` in `hello`.
 * The host changes its configuration only after `ready`. So if the guest can not write its files,
 * nothing changes on the host.
 */

import {limits} from '../../base/common/limit-table.ts';
import {
  anyText,
  cases,
  choice,
  count,
  ifFits,
  list,
  number,
  object,
  only,
  optional,
  readOrNull,
  node,
} from '../../base/common/fields.ts';

/** The version of these messages. Both machines must have the same one. */
export const joinProtocol = 1;

export interface JoinFile {
  readonly name: string;
  readonly mode: number;
  readonly base64: string;
}

/** A file, folder or link anywhere below the configuration directory. `name` is its path there. */
export interface JoinEntry extends JoinFile {
  /** Absent for a file. The content of a link is its target. */
  readonly type?: 'folder' | 'link';
  /** `USER:GROUP`. Absent for root. */
  readonly owner?: string;
}

/** The machine that sends the message. */
export interface Introduction {
  readonly protocol: number;
  readonly node: string;
  /** Version of understudy. */
  readonly version: string;
  /** Wall clock, ms since 1970. */
  readonly wallMs: number;
}

export type JoinMessage =
  | (Introduction & {readonly kind: 'hello'; readonly takesMore?: true})
  | {readonly kind: 'more'; readonly entries: readonly JoinEntry[]}
  | (Introduction & {readonly kind: 'files'; readonly files: readonly JoinFile[]})
  | {readonly kind: 'refused'; readonly why: string}
  | {readonly kind: 'ready' | 'go' | 'done'};

export const joinFilesMax = 40;
/** Maximum length of a line. The longest one contains the files of the cluster in base64. */
export const joinLineCharsMax = 8 * limits.files.fileBytes.most;
/** Maximum length of all `more` messages together. The guest keeps them in memory. */
export const joinMoreCharsMax = 32 * joinLineCharsMax;
const textCharsMax = 500;
/**
 * The number of characters reserved in the `files` message for fields other than the files, such as
 * the node name.
 */
const introductionCharsMax = 4_096;

/** Returns an error message if the files do not fit into one join message, otherwise null. */
export function whyTooMuch(files: readonly JoinFile[]): string | null {
  if (files.length > joinFilesMax) {
    return `the configuration has ${files.length} files, but ha join sends at most ${joinFilesMax}`;
  }
  const chars = JSON.stringify(files).length + introductionCharsMax;
  if (chars <= joinLineCharsMax) return null;
  const [largest] = files.toSorted((one, other) => other.base64.length - one.base64.length);
  const kib = (length: number): number => Math.ceil((length * 3) / 4 / 1_024);
  return (
    `the configuration files total ${kib(chars)} KiB, but ha join sends ` +
    `at most ${kib(joinLineCharsMax)} KiB. The largest is ${largest?.name}`
  );
}

/** Divides the entries into groups that each fit into one message. */
export function inPortions(entries: readonly JoinEntry[]): readonly (readonly JoinEntry[])[] {
  const portions: JoinEntry[][] = [];
  let room = 0;
  for (const entry of entries) {
    const chars = JSON.stringify(entry).length + 1;
    if (chars > room) {
      portions.push([]);
      room = joinLineCharsMax - introductionCharsMax;
    }
    portions.at(-1)!.push(entry);
    room -= chars;
  }
  return portions;
}

const text = only(anyText, 'a short text', ({length}) => length <= textCharsMax);
/** The name can not point outside the configuration directory. */
const entry = object({
  name: only(text, 'a path', (name) =>
    name.split('/').every((part) => /^[^.\0][^\0]*$/.test(part)),
  ),
  mode: count(0, 0o777),
  base64: only(anyText, 'base64', (content) => /^[A-Za-z0-9+/]*={0,2}$/.test(content)),
  type: optional(choice(['folder', 'link'])),
  owner: optional(text),
});
const file = only(entry, 'a file', ({type, name}) => !type && /^\w[\w.+@-]{0,127}$/.test(name));
const introduction = {protocol: number, node, version: text, wallMs: number};
const message = object({
  kind: cases({
    hello: {...introduction, takesMore: ifFits(choice([true]))},
    more: {entries: list(entry)},
    files: {...introduction, files: list(file, joinFilesMax)},
    refused: {why: text},
    ready: {},
    go: {},
    done: {},
  }),
});

/** Parses a line. Returns null if the line is not a valid message. */
export function parseMessage(line: string): JoinMessage | null {
  try {
    return readOrNull(message, JSON.parse(line));
  } catch {
    return null;
  }
}
