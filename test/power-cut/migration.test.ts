/** A migration that is interrupted at any file operation has the same result when it is repeated. */

import {mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync} from 'node:fs';
import {join} from 'node:path';
import {describe, expect, test, vi} from 'vitest';
import {finishInstalls} from '../../src/daemon/files/install.ts';
import {migrateConf} from '../../src/daemon/migration/migrate.ts';
import {readBook} from '../../src/operator/alerts/io/book-file.ts';
import {copyState, start, writeSnapshot} from '../daemon/migration/old-states.ts';
import {folderOf} from '../import/kit.ts';
import {afterCut, cutsOf} from './cuts.ts';
import {endRecording, startRecording} from './recorded-files.ts';

vi.mock('node:fs/promises', async (original) => {
  const {recordedFiles} = await import('./recorded-files.ts');
  return recordedFiles(await original());
});

interface Case {
  /** Fills an empty directory with the old form. */
  readonly fill: (directory: string) => void;
  /** Does what a starting daemon does, and returns what the daemon then knows. */
  readonly load: (directory: string) => Promise<unknown>;
}

function stateOf(fill: Case['fill'], node?: string): Case {
  const load = async (state: string): Promise<unknown> => [
    (await start(state, node)).facts,
    await readBook(state),
    readdirSync(state).includes('writers.json'),
  ];
  return {fill, load};
}

function recorded(release: string): Case {
  return stateOf((state) => {
    copyState(release, state, 'node2');
    // The migration does not touch the journal, and every cut would have to copy it.
    rmSync(join(state, 'journal'), {recursive: true});
  }, 'node2');
}

/** An installation that has replaced `web.conf`, but has not yet added `web.env`. */
function installation(direction: 'forth' | 'back'): Case {
  const fill = (conf: string): void => {
    const entries = ['web.conf', 'web.env'].map((path) => ({path, kind: 'file', mode: 0o600}));
    const intent = {service: 'web', direction, entries, held: ['web.conf'], surplus: []};
    for (const part of ['old', 'new']) mkdirSync(join(conf, '.sync-web', part), {recursive: true});
    writeFileSync(join(conf, 'web.conf'), 'new');
    writeFileSync(join(conf, '.sync-web/old/web.conf'), 'old');
    writeFileSync(join(conf, '.sync-web/new/web.env'), 'new');
    writeFileSync(join(conf, '.sync-web/intent.json'), JSON.stringify(intent));
  };
  const load = async (conf: string): Promise<unknown> => {
    await migrateConf(conf);
    await finishInstalls(conf);
    return readdirSync(conf).map((name) => [name, readFileSync(join(conf, name), 'utf8')]);
  };
  return {fill, load};
}

describe.each([
  ['the state of 0.2', recorded('0.2')],
  ['the state of 0.3', recorded('0.3')],
  ['version 1 of facts.json', stateOf((state) => writeSnapshot(state, {web: {epoch: 3}}, 1))],
  ['an installation', installation('forth')],
  ['an installation that was being undone', installation('back')],
])('the migration of %s', (_, {fill, load}) => {
  const filled = (): string => {
    const directory = folderOf();
    fill(directory);
    return directory;
  };

  test('survives a power cut between any two calls', async () => {
    const expected = await load(filled());
    const directory = filled();
    const cuts = await cutsOf(directory, async () => void (await load(directory)));
    expect(cuts.length).toBeGreaterThan(5);
    for (const cut of cuts) expect(await afterCut(cut, load), cut.when).toEqual(expected);
  });

  test('survives a disk that refuses all writes from any call on', async () => {
    const expected = await load(filled());
    let [allowed, calls] = [-1, 0];
    while (calls > allowed) {
      [allowed, calls] = [allowed + 1, 0];
      const [directory, most] = [filled(), allowed];
      let count = 0;
      startRecording(directory, {refuses: () => (count += 1) > most});
      await load(directory).catch(() => null);
      endRecording();
      calls = count;
      expect(await load(directory), `after ${allowed} calls`).toEqual(expected);
    }
    expect(allowed).toBeGreaterThan(3);
  });
});
