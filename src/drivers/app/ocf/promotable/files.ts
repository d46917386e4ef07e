/**
 * The files of one promotable resource: its saved values, and what bin/ha-crm reads and writes. The
 * latter are in the run directory, so that an agent can be demoted when the disk is full.
 */

import {appendFile, mkdir, open, readFile, readlink} from 'node:fs/promises';
import {rm, symlink, writeFile} from 'node:fs/promises';
import {dirname} from 'node:path';
import {fileURLToPath} from 'node:url';
import {fixedPath} from '../../../../base/host/fixed-path.ts';
import type {DriverHost} from '../../../kit.ts';
import {replaceFile} from '../../../../base/host/replace-file.ts';

const program = fileURLToPath(new URL('../../../../../bin/ha-crm', import.meta.url));

/** Also those that only fail: no call may reach a Pacemaker that is installed. */
const tools = [
  'attrd_updater',
  'cibadmin',
  'crm',
  'crm_attribute',
  'crm_failcount',
  'crm_master',
  'crm_mon',
  'crm_node',
  'crm_resource',
  'crm_simulate',
  'crm_standby',
  'crm_ticket',
  'crmadmin',
  'pacemakerd',
  'pcs',
  'stonith_admin',
];

/** So much of the end of an agent's changes is read. */
const changesBytesMax = 256 * 1_024;

/** A value that a process of the agent waits to have set. Null stands for a deleted value. */
export interface Ask {
  readonly pid: string;
  readonly key: string;
  readonly value: string | null;
}

export interface Changes {
  /** By key. */
  readonly values: ReadonlyMap<string, string | null>;
  /** The first call that bin/ha-crm could not answer. */
  readonly unsupported: string | undefined;
}

export class AgentFiles {
  readonly state: string;
  readonly #saved: string;
  readonly #folder: string;
  #savedText = '';
  #saving: Promise<void> | null = null;
  #showing: Promise<unknown> = Promise.resolve();

  constructor({environment = {}, agents}: DriverHost, name: string) {
    const {HA_STATE: state = '/var/lib/ha', HA_RUN: run = '/run/ha'} = environment;
    this.state = state;
    this.#saved = `${state}/agents/${name}`;
    // The guard may run a stop beside a daemon that hangs.
    this.#folder = `${run}/agents/${name}/${agents === undefined ? 'guard' : 'daemon'}`;
  }

  /** Values that can not be read come back from the other nodes. */
  async load(): Promise<readonly string[]> {
    this.#savedText = await readFile(this.#saved, 'utf8').catch(() => '');
    return this.#savedText.split('\n');
  }

  /** One write at a time. It is repeated until the file has the newest lines. */
  save(lines: () => readonly string[]): Promise<void> {
    const write = async (): Promise<void> => {
      for (let text = textOf(lines()); text !== this.#savedText; text = textOf(lines())) {
        await mkdir(dirname(this.#saved), {recursive: true, mode: 0o700});
        await replaceFile(this.#saved, text);
        this.#savedText = text;
      }
    };
    return (this.#saving ??= write().finally(() => (this.#saving = null)));
  }

  show(lines: readonly string[]): Promise<void> {
    const shown = this.#showing.then(async () => {
      await mkdir(this.#folder, {recursive: true, mode: 0o700});
      await replaceFile(`${this.#folder}/view`, textOf(lines), {sync: 'nothing'});
    });
    this.#showing = shown.catch(() => undefined); // The caller gets the error.
    return shown;
  }

  /** Prepares a call of the agent, and returns its variables. With `asks` its changes wait. */
  async begin(
    view: readonly string[],
    {asks}: {readonly asks: boolean},
  ): Promise<Readonly<Record<string, string>>> {
    const bin = `${this.#folder}/bin`;
    await this.show(view);
    const changes = `${this.#folder}/changes`;
    await Promise.all([
      writeFile(changes, ''),
      writeFile(`${changes}.answers`, ''),
      asks ? writeFile(`${changes}.asks`, '') : rm(`${changes}.asks`, {force: true}),
    ]);
    if ((await readlink(`${bin}/${tools.at(-1)}`).catch(() => null)) !== program) {
      await rm(bin, {recursive: true, force: true});
      await mkdir(bin);
      for (const tool of tools) await symlink(program, `${bin}/${tool}`);
    }
    return {
      PATH: `${bin}:${fixedPath}`,
      HA_SBIN_DIR: bin,
      HA_CRM_VIEW: `${this.#folder}/view`,
      HA_CRM_CHANGES: changes,
    };
  }

  /** What the agent has done since `begin`. */
  async changes(): Promise<Changes> {
    const text = await this.#endOf('changes');
    const found = text.matchAll(/^((?:cluster|forever|reboot) \S+ \S+) (?:-|=(.*))\n/gm);
    const values = new Map([...found].map(([, key, value]) => [key!, value ?? null]));
    return {values, unsupported: /^unsupported (.*)$/m.exec(text)?.[1]};
  }

  /** All since `begin`. */
  async asks(): Promise<readonly Ask[]> {
    const found = (await this.#endOf('changes.asks')).matchAll(
      /^(\d+) (\S+ \S+ \S+) (?:-|=(.*))\n/gm,
    );
    return [...found].map(([, pid, key, value]) => ({pid: pid!, key: key!, value: value ?? null}));
  }

  answer({pid}: Ask, isSet: boolean): Promise<void> {
    return appendFile(`${this.#folder}/changes.answers`, `${pid} ${isSet ? 0 : 1}\n`);
  }

  async #endOf(name: string): Promise<string> {
    const file = await open(`${this.#folder}/${name}`);
    try {
      const {size} = await file.stat();
      const buffer = Buffer.alloc(Math.min(size, changesBytesMax));
      await file.read({buffer, position: size - buffer.length});
      return buffer.toString();
    } finally {
      await file.close();
    }
  }
}

function textOf(lines: readonly string[]): string {
  return lines.map((line) => `${line}\n`).join('');
}
