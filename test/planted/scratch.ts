/** A copy of the source with one defect in it, and what finds it there. */

import {spawn} from 'node:child_process';
import {cpSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync} from 'node:fs';
import {tmpdir} from 'node:os';
import {join} from 'node:path';
import {projectRoot} from '../tidy/files.ts';
import {planted} from './defect.ts';
import type {Defect} from './defect.ts';

export type Outcome =
  /** `rule`: the broken rule, `transcript`, or `test`; `seeds`: runs until then, null without. */
  | {
      readonly kind: 'found';
      readonly rule: string;
      readonly text: string;
      readonly seeds: number | null;
    }
  | {readonly kind: 'missed'}
  /** The change does not run at all, which finds nothing. */
  | {readonly kind: 'broken'; readonly text: string};

/** One defect may take this long; a bound of seeds is reached well before. */
const huntMsMax = 15 * 60_000;
/** All of src/ that the simulator does not use. */
const unused = /\/src\/(?:cli|daemon|journal)(?:\/|$)/;
/** What tests read beside the source. */
const besideSource = ['test', 'bin', 'conf', 'docs', 'model', 'scripts'];

/** Plants the defect in a fresh copy, looks for it there, and takes the copy away. */
export async function hunt(defect: Defect): Promise<Outcome> {
  const tree = mkdtempSync(join(tmpdir(), 'ha-planted-'));
  try {
    copyInto(tree, {whole: 'test' in defect.by});
    const path = join(tree, 'src', defect.file);
    writeFileSync(path, planted(readFileSync(path, 'utf8'), defect));
    return await look(tree, defect);
  } finally {
    rmSync(tree, {recursive: true, force: true});
  }
}

function copyInto(tree: string, {whole}: {readonly whole: boolean}): void {
  cpSync(join(projectRoot, 'src'), join(tree, 'src'), {
    recursive: true,
    filter: (path) => whole || !unused.test(path),
  });
  for (const part of whole ? besideSource : []) {
    cpSync(join(projectRoot, part), join(tree, part), {recursive: true});
  }
  symlinkSync(join(projectRoot, 'node_modules'), join(tree, 'node_modules'));
  cpSync(join(projectRoot, 'package.json'), join(tree, 'package.json'));
}

function commandOf(tree: string, {by}: Defect): readonly string[] {
  if ('test' in by) return ['test/planted/look-test.ts', tree, by.test, by.title ?? ''];
  const seen = 'scenario' in by ? [by.scenario] : ['', String(by.from ?? 1), String(by.seeds)];
  return ['test/planted/look.ts', tree, ...seen];
}

/** In a process of its own: a defect may loop or throw. */
function look(tree: string, defect: Defect): Promise<Outcome> {
  const [script = '', ...args] = commandOf(tree, defect);
  const child = spawn(process.execPath, [join(projectRoot, script), ...args], {
    timeout: huntMsMax,
    env: {...process.env, CI: 'true'},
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
