/**
 * What a release has promised, and whether the present program keeps it. A promise is a question
 * that the program answers: a line that is typed, a key that is written, a name in an answer. Each
 * release has a folder with the answers that it gave; `RECORD=0.3 npm test -- test/promises` makes
 * that of 0.3. What is new needs no word here, what is gone or answers otherwise fails.
 */

import {existsSync, mkdirSync, readdirSync, readFileSync, writeFileSync} from 'node:fs';
import {describe, expect, test} from 'vitest';

export interface Promised {
  /** Of the file in each release's folder. */
  readonly name: string;
  /** Who relies on it, as the message names them. */
  readonly to: string;
  /** Asked when a release is recorded: all that it can be asked, from its own tables. */
  readonly questions: () => readonly string[] | Promise<readonly string[]>;
  /** null: it is not there, or is refused. */
  readonly ask: (question: string) => string | null | Promise<string | null>;
  /** Whether another answer is as good as the one that was promised. Default: none is. */
  readonly isKept?: (was: string, is: string) => boolean;
}

type Answers = Readonly<Record<string, string>>;

/** Thousands of questions on a machine that does three other things. */
const askMsMax = 400_000;

const folder = new URL('.', import.meta.url);

/** Folders of releases, as `0.1`. */
const releases = (): readonly string[] =>
  readdirSync(folder).filter((name) => /^\d+\.\d+$/.test(name));

async function record(release: string, promised: Promised): Promise<void> {
  const answers: Record<string, string> = {};
  for (const question of await promised.questions()) {
    const answer = await promised.ask(question);
    if (answer !== null) answers[question] = answer;
  }
  mkdirSync(new URL(`${release}/`, folder), {recursive: true});
  const path = new URL(`${release}/${promised.name}.json`, folder);
  writeFileSync(path, `${JSON.stringify(answers, null, 1)}\n`);
}

/** A sentence for each promise that is not kept. */
export async function broken(
  answers: Answers,
  {to, ask, isKept}: Pick<Promised, 'to' | 'ask' | 'isKept'>,
  release: string,
): Promise<readonly string[]> {
  const sentences: string[] = [];
  for (const [question, was] of Object.entries(answers)) {
    const is = await ask(question);
    if (is === was || (is !== null && isKept?.(was, is) === true)) continue;
    const now = is === null ? 'is gone, or refused' : `says "${is}"`;
    sentences.push(`"${question}": ${release} promised "${was}" to ${to}, and now it ${now}`);
  }
  return sentences;
}

/** A test per release; or, where one is to be recorded, its file. */
export function keepPromises(promised: Promised): void {
  const {RECORD: recorded} = process.env;
  describe(`${promised.name} that ${promised.to} rely on`, () => {
    if (recorded !== undefined) {
      test(`are recorded as those of ${recorded}`, () => record(recorded, promised), askMsMax);
      return;
    }
    // Releases share most of their questions.
    const asked = new Map<string, ReturnType<Promised['ask']>>();
    const ask: Promised['ask'] = (question) => {
      if (!asked.has(question)) asked.set(question, promised.ask(question));
      return asked.get(question) ?? null;
    };
    test.each(releases())(
      'of %s are still there',
      async (release) => {
        const path = new URL(`${release}/${promised.name}.json`, folder);
        if (!existsSync(path)) return;
        const answers = JSON.parse(readFileSync(path, 'utf8')) as Answers;
        expect(Object.keys(answers).length).toBeGreaterThan(0);
        expect(await broken(answers, {...promised, ask}, release)).toEqual([]);
      },
      askMsMax,
    );
  });
}

/** Each value by the way to it, without folders of this run. */
function leaves(value: unknown, path = ''): readonly (readonly [string, string])[] {
  if (value instanceof Map) return leaves(Object.fromEntries(value), path);
  if (typeof value === 'object' && value !== null && Object.keys(value).length > 0) {
    return Object.entries(value).flatMap(([key, item]) => leaves(item, `${path}/${key}`));
  }
  return [[path, JSON.stringify(value)]];
}

/** Promises every value that `open` reads from the files that a release has stored. */
export function keepStored(name: string, open: (release: string) => Promise<unknown>): void {
  const opened = new Map<string, Promise<ReadonlyMap<string, string>>>();
  const known = (release: string): Promise<ReadonlyMap<string, string>> => {
    const values = opened.get(release) ?? open(release).then((all) => new Map(leaves(all)));
    opened.set(release, values);
    return values;
  };
  keepPromises({
    name,
    to: 'nodes that are upgraded',
    questions: async () => {
      const {RECORD: release = ''} = process.env;
      return [...(await known(release)).keys()].map((path) => release + path);
    },
    ask: async (question) => {
      const slash = question.indexOf('/');
      return (await known(question.slice(0, slash))).get(question.slice(slash)) ?? null;
    },
  });
}
