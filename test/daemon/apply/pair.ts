/** Two daemons on loopback, each with a configuration directory of its own. */

import {cpSync, existsSync, mkdirSync, readFileSync, renameSync, rmSync} from 'node:fs';
import {statSync, writeFileSync} from 'node:fs';
import {dirname, join} from 'node:path';
import {expect} from 'vitest';
import type {
  ApplyReport,
  Edits,
  GenerationView,
} from '../../../src/operator/control/apply-types.ts';
import type {CallEnd} from '../../../src/operator/control/io/client.ts';
import {Place, type Circumstances, type Outcome} from '../../cli/cli.ts';
import {eventually} from '../../eventually.ts';
import {Site, type TestDaemon} from '../harness.ts';

const waitMs = 40_000;

export class Machine {
  readonly daemon: TestDaemon;

  constructor(daemon: TestDaemon) {
    this.daemon = daemon;
  }

  path(name: string): string {
    return join(this.daemon.place.conf, name);
  }

  read(name: string): string | null {
    return existsSync(this.path(name)) ? readFileSync(this.path(name), 'utf8') : null;
  }

  write(name: string, text: string, mode = 0o644): void {
    mkdirSync(dirname(this.path(name)), {recursive: true});
    const path = this.path(name);
    const old = existsSync(path) ? statSync(path).mode & 0o777 : 0;
    if ((old & 0o100) === 0) return writeFileSync(path, text, {mode});
    // The kernel refuses to open a script for writing while a probe is executing it.
    writeFileSync(`${path}.new~`, text, {mode: old});
    renameSync(`${path}.new~`, path);
  }

  remove(name: string): void {
    rmSync(this.path(name), {recursive: true});
  }

  ha(line: string, circumstances: Circumstances = {}): Promise<Outcome> {
    const {conf, state, run, node} = this.daemon.place;
    const env = {HA_CONF: conf, HA_STATE: state, HA_RUN: run, HA_NODE: node};
    return new Place().ha(line.split(' '), {...circumstances, env});
  }

  async report(line = 'apply'): Promise<ApplyReport & {readonly exit: number}> {
    const {exit, stdout, stderr} = await this.ha(`${line} --json`);
    if (stdout === '') throw new Error(stderr);
    return {exit, ...(JSON.parse(stdout) as ApplyReport)};
  }

  /** Does what `applyChange` does for a command that edits files. */
  async edit(edits: Partial<Edits>): Promise<CallEnd> {
    const piece = Buffer.from(JSON.stringify({move: [], write: [], ...edits})).toString('base64');
    const base = {node: null, actor: 'test', change: 'one'};
    await this.daemon.ask({...base, op: 'apply-edits', piece});
    const manner = {what: null, back: null, dryRun: false, force: false, agreed: null};
    return this.daemon.ask({...base, op: 'apply', pieces: 1, ...manner});
  }

  async history(): Promise<readonly GenerationView[]> {
    const {data} = await this.daemon.ask({op: 'config-history', node: null, actor: 'test'});
    return data as GenerationView[];
  }

  async hasGeneration(number: number): Promise<void> {
    await eventually(
      async () => expect((await this.history()).at(-1)?.number).toBe(number),
      waitMs,
    );
  }

  /** Waits until the alarms about files are these, and returns their texts. */
  async alarms(...codes: readonly string[]): Promise<string> {
    let texts = '';
    await eventually(async () => {
      const {alarms} = await this.daemon.view();
      const found = alarms.filter(({code}) => /_DIFFER$|^CONFIG_/.test(code));
      expect(found.map(({code}) => code)).toEqual(codes);
      texts = found.map(({text}) => text).join('\n');
    }, waitMs);
    return texts;
  }
}

export interface Pair {
  readonly site: Site;
  readonly one: Machine;
  readonly two: Machine;
}

/** `conf` and `state` are the directories of node2. */
export async function startPair(second: {conf?: string; state?: string} = {}): Promise<Pair> {
  const site = await Site.create('4s');
  const conf = second.conf ?? join(site.path, 'conf2');
  cpSync(site.conf, conf, {recursive: true});
  const daemons = [site.daemon('node1'), site.daemon('node2', {...second, conf})];
  const [one, two] = await Promise.all(
    daemons.map(async (daemon) => new Machine(await daemon.up())),
  );
  await one!.hasGeneration(1);
  await two!.hasGeneration(1);
  return {site, one: one!, two: two!};
}
