/**
 * Compares the program with what users rely on. A promise is a question that the program answers,
 * such as a command line, a configuration key or a path in a JSON answer.
 *
 * The directory `surface` has the one snapshot of these answers. An addition needs no entry there,
 * but an answer that is gone or has changed fails the test. To break a promise deliberately, edit
 * the snapshot and give the upgrade step in the changelog. A directory such as `0.6` has the values
 * that must be read from the files which that release has stored.
 *
 * `RECORD=0.7 npm test -- test/promises` replaces the snapshot, and writes the directory `0.7`.
 */

import {globSync, mkdirSync, readFileSync, writeFileSync} from 'node:fs';
import {dirname, join} from 'node:path';
import {expect, test} from 'vitest';

export interface Promised {
  /** The name of the file in the snapshot. */
  readonly name: string;
  /** Who relies on these answers. */
  readonly to: string;
  /** Returns all questions that the program's own tables yield. It is called only to record. */
  readonly questions: () => readonly string[] | Promise<readonly string[]>;
  /** Returns null if what the question names does not exist, or is refused. */
  readonly ask: (question: string) => string | null | Promise<string | null>;
  /** Returns true if a different answer is as good as the promised one. By default none is. */
  readonly isKept?: (was: string, is: string) => boolean;
}

type Answers = Readonly<Record<string, string>>;

const {RECORD: recordedRelease} = process.env;
/** A file has up to some thousand questions, and the machine may be busy. */
const askMsMax = 400_000;

/** Returns a sentence for each promise that is not kept. */
export async function broken(
  answers: Answers,
  {to, ask, isKept}: Pick<Promised, 'to' | 'ask' | 'isKept'>,
): Promise<readonly string[]> {
  const sentences: string[] = [];
  for (const [question, was] of Object.entries(answers)) {
    const is = await ask(question);
    if (is === was || (is !== null && isKept?.(was, is) === true)) continue;
    const now = is === null ? 'is gone, or refused' : `says "${is}"`;
    sentences.push(`"${question}": "${was}" was promised to ${to}, and now it ${now}`);
  }
  return sentences;
}

async function record(path: string, {questions, ask}: Promised): Promise<void> {
  const answers: Record<string, string> = {};
  for (const question of await questions()) {
    const answer = await ask(question);
    if (answer !== null) answers[question] = answer;
  }
  mkdirSync(dirname(path), {recursive: true});
  writeFileSync(path, `${JSON.stringify(answers, null, 1)}\n`);
}

async function compare(path: string, promised: Promised): Promise<void> {
  const answers = JSON.parse(readFileSync(path, 'utf8')) as Answers;
  expect(Object.keys(answers).length).toBeGreaterThan(0);
  expect(await broken(answers, promised)).toEqual([]);
}

/** Defines the test that compares the answers with their file in `directory`, or records them. */
export function keepPromises(promised: Promised, directory = 'surface'): void {
  const file = `${directory}/${promised.name}.json`;
  const act = recordedRelease === undefined ? compare : record;
  test(
    `${promised.to} can rely on ${file}`,
    () => act(join(import.meta.dirname, file), promised),
    askMsMax,
  );
}

/** Returns each value with the path that leads to it. */
function leaves(value: unknown, path: string): readonly (readonly [string, string])[] {
  if (value instanceof Map) return leaves(Object.fromEntries(value), path);
  if (typeof value === 'object' && value !== null && Object.keys(value).length > 0) {
    return Object.entries(value).flatMap(([key, item]) => leaves(item, `${path}/${key}`));
  }
  return [[path, JSON.stringify(value)]];
}

/** The fields of a decoded frame whose names in the code differ from those in the recordings. */
const frameFields: Readonly<Record<string, string>> = {
  claims: 'reports',
  claimsDigest: 'reportsDigest',
  claimsTotal: 'reportsTotal',
  copy: 'replica',
  orders: 'directives',
};

/** Returns the path under which the code now yields a recorded value. */
function presentPath(recorded: string): string {
  const pathInFrame = /(?<=\/(?:frames|slots|frame)\/).*/;
  return recorded.replace(pathInFrame, (path) =>
    path.replaceAll(/\w+/g, (field) => frameFields[field] ?? field),
  );
}

/** Promises every value that `open` reads from the files that a release has stored. */
export function keepStored(name: string, open: (release: string) => Promise<unknown>): void {
  const releases =
    recordedRelease === undefined
      ? globSync(`*/${name}.json`, {cwd: import.meta.dirname}).map(dirname)
      : [recordedRelease];
  for (const release of releases.toSorted()) {
    let opened: Promise<ReadonlyMap<string, string>> | null = null;
    const values = () => (opened ??= open(release).then((all) => new Map(leaves(all, release))));
    const questions = async () => [...(await values()).keys()];
    const ask = async (path: string) => (await values()).get(presentPath(path)) ?? null;
    keepPromises({name, to: 'nodes that are upgraded', questions, ask}, release);
  }
}
