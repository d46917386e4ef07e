/**
 * The files of one promotable resource: its saved values, and what bin/ha-crm reads and writes. The
 * latter are in the run directory, so that an agent can be demoted when the disk is full.
 */

import {mkdir, open, readFile, readlink, rename, rm, symlink, writeFile} from 'node:fs/promises';
import {dirname} from 'node:path';
import {fileURLToPath} from 'node:url';
import {replaceDurably} from '../../../../base/host/durable-file.ts';
import {fixedPath} from '../../../../base/host/fixed-path.ts';
import type {DriverHost} from '../../../kit/call.ts';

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
        await replaceDurably(this.#saved, text);
        this.#savedText = text;
      }
    };
    return (this.#saving ??= write().finally(() => (this.#saving = null)));
  }

  show(lines: readonly string[]): Promise<void> {
    const shown = this.#showing.then(async () => {
      await mkdir(this.#folder, {recursive: true, mode: 0o700});
      await writeFile(`${this.#folder}/view.new`, textOf(lines));
      return rename(`${this.#folder}/view.new`, `${this.#folder}/view`);
    });
    this.#showing = shown.catch(() => undefined); // The caller gets the error.
    return shown;
  }

  /** Prepares a call of the agent, and returns its variables. */
  async begin(view: readonly string[]): Promise<Readonly<Record<string, string>>> {
    const bin = `${this.#folder}/bin`;
    await this.show(view);
    await writeFile(`${this.#folder}/changes`, '');
    if ((await readlink(`${bin}/${tools.at(-1)}`).catch(() => null)) !== program) {
      await rm(bin, {recursive: true, force: true});
      await mkdir(bin);
      for (const tool of tools) await symlink(program, `${bin}/${tool}`);
    }
    return {
      PATH: `${bin}:${fixedPath}`,
      HA_SBIN_DIR: bin,
      HA_CRM_VIEW: `${this.#folder}/view`,
      HA_CRM_CHANGES: `${this.#folder}/changes`,
    };
  }

  /** What the agent has set since `begin`, by key. Null stands for a deleted value. */
  async changes(): Promise<ReadonlyMap<string, string | null>> {
    const file = await open(`${this.#folder}/changes`);
    try {
      const {size} = await file.stat();
      const buffer = Buffer.alloc(Math.min(size, changesBytesMax));
      await file.read({buffer, position: size - buffer.length});
      const found = buffer.toString().matchAll(/^(\S+ \S+ \S+) (?:-|=(.*))\n/gm);
      return new Map([...found].map(([, key, value]) => [key!, value ?? null]));
    } finally {
      await file.close();
    }
  }
}

function textOf(lines: readonly string[]): string {
  return lines.map((line) => `${line}\n`).join('');
}
