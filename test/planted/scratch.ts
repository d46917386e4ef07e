/** A copy of the source with one defect in it, and what finds it there. */

import {spawn} from 'node:child_process';
import {cpSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync} from 'node:fs';
import {tmpdir} from 'node:os';
import {join} from 'node:path';
import {projectRoot} from '../tidy/files.ts';
import {planted, seedsOf} from './defect.ts';
import type {Defect} from './defect.ts';

export type Outcome =
  /** `rule`: the broken rule, `transcript`, or `test`; `seed`: the one that found it, if any. */
  | {
      readonly kind: 'found';
      readonly rule: string;
      readonly text: string;
      readonly seed: number | null;
    }
  | {readonly kind: 'missed'}
  /** The change does not run at all, which finds nothing. */
  | {readonly kind: 'broken'; readonly text: string};

/** One defect may take this long; a bound of seeds is reached well before. */
const huntMsMax = 15 * 60_000;
const copied = ['src', 'test', 'bin', 'conf', 'docs', 'model', 'scripts', 'package.json'];

/** One copy serves all defects, one at a time: Node keeps compiled code by path and content. */
export class Scratch {
  readonly #tree = mkdtempSync(join(tmpdir(), 'ha-planted-'));

  constructor() {
    for (const part of copied) {
      cpSync(join(projectRoot, part), join(this.#tree, part), {recursive: true});
    }
    symlinkSync(join(projectRoot, 'node_modules'), join(this.#tree, 'node_modules'));
  }

  /** Plants the defect, looks for it, and takes it out again. */
  async hunt(defect: Defect): Promise<Outcome> {
    const path = join(this.#tree, 'src', defect.file);
    const sound = readFileSync(join(projectRoot, 'src', defect.file), 'utf8');
    try {
      writeFileSync(path, planted(sound, defect));
      return await look(this.#tree, defect);
    } finally {
      writeFileSync(path, sound);
    }
  }

  remove(): void {
    rmSync(this.#tree, {recursive: true, force: true});
  }
}

function commandOf(tree: string, {by, knownSeed}: Defect): readonly string[] {
  if ('test' in by) return ['test/planted/look-test.ts', tree, by.test, by.title ?? ''];
  const seen = 'scenario' in by ? [by.scenario] : ['', ...seedsOf(by, knownSeed).map(String)];
  return ['test/planted/look.ts', tree, ...seen];
}

/** In a process of its own: a defect may loop or throw. */
function look(tree: string, defect: Defect): Promise<Outcome> {
  const [script = '', ...args] = commandOf(tree, defect);
  const child = spawn(process.execPath, [join(projectRoot, script), ...args], {
    timeout: huntMsMax,
    env: {
      ...process.env,
      CI: 'true',
      HA_TEST_DAEMON: 'src/daemon/main.ts',
      NODE_COMPILE_CACHE: join(tree, '.node-cache'),
    },
  });
  let out = '';
  let err = '';
  child.stdout.on('data', (chunk: Buffer) => (out += chunk.toString()));
  child.stderr.on('data', (chunk: Buffer) => (err += chunk.toString()));
  return new Promise((done) => {
    child.on('close', (code, signal) => {
      if (code === 0) done(JSON.parse(out) as Outcome);
      else done({kind: 'broken', text: `${signal ?? ''}${err.slice(0, 2_000)}`});
    });
  });
}
