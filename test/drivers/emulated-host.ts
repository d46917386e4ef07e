/**
 * A host of which some programs are emulators: in a mount namespace and with a name of its own, so
 * that the drivers of the product run as they are. What it keeps lies in a folder of the test, and
 * is there again at the next call.
 */

import {execFile} from 'node:child_process';
import {mkdir} from 'node:fs/promises';
import {fileURLToPath} from 'node:url';
import {promisify} from 'node:util';
import type {Answer} from '../cluster/kit/drive.ts';
import {quickNode} from '../quick-node.ts';
import {inShort} from './in-short.ts';
import type {Folder} from './scripts.ts';
import {noForwarding} from '../no-forwarding.ts';

const call = promisify(execFile);
const program = fileURLToPath(new URL('../cluster/kit/drive-process.ts', import.meta.url));

export const canEmulate = process.getuid?.() === 0;

export interface DriveOptions {
  readonly forced?: boolean;
  readonly epoch?: number;
  readonly proof?: string;
  readonly deadlineMs?: number;
  /** From the step with this index on, the state directory is full: no action is recorded. */
  readonly unrecordedFrom?: number;
  /** Of single steps. */
  readonly deadlines?: Readonly<Record<string, number>>;
}

export interface Emulation {
  /** Name -> the words that stand for it; its own arguments follow. */
  readonly programs: Readonly<Record<string, readonly string[]>>;
  /** Whether /sys/block is empty but for what an emulator puts there. */
  readonly hidesDisks?: boolean;
  /** Folders that are its own: below `root` under the same path, made by the test. */
  readonly own?: readonly string[];
  /** Commands that set up a network of its own. Each call begins with a new one. */
  readonly network?: readonly string[];
}

export class EmulatedHost {
  readonly name: string;
  /** Stands for `/` where the product reads /proc; has `block` for /sys/block. */
  readonly root: string;
  readonly #emulation: Emulation;

  constructor(folder: Folder, name: string, emulation: Emulation) {
    this.name = name;
    this.root = `${folder.path}/${name}`;
    this.#emulation = emulation;
  }

  async drive(
    conf: string,
    options: DriveOptions,
    ...steps: readonly string[]
  ): Promise<readonly Answer[]> {
    const {name: node, root} = this;
    await mkdir(`${root}/block`, {recursive: true});
    await mkdir(`${root}/proc`, {recursive: true});
    const environment = {HA_RUN: `${root}/run`, HA_STATE: `${root}/state`};
    const order = {node, conf, steps, deadlineMs: 20_000, host: {root, environment}, ...options};
    const net = this.#emulation.network === undefined ? [] : ['--net'];
    const flags = ['--mount', '--propagation', 'private', '--uts', ...net];
    // In no file: another call for this host may be reading it.
    const words = [...flags, '/bin/sh', '-c', this.#boot(), 'boot', JSON.stringify(order)];
    const {stdout} = await call('unshare', words);
    return JSON.parse(stdout) as readonly Answer[];
  }

  /** Kinds and states, with what was said where it did not go well. */
  async driven(conf: string, ...steps: readonly string[]): Promise<readonly string[]> {
    const answers = await this.drive(conf, {}, ...steps);
    return answers.map((answer) => {
      const word = answer.kind ?? answer.state ?? '';
      return ['done', 'up', 'down'].includes(word) ? word : inShort(answer);
    });
  }

  #boot(): string {
    const {programs, hidesDisks, own = [], network = []} = this.#emulation;
    const shims = Object.entries(programs).map(([name, words]) => {
      const path = `/usr/local/sbin/${name}`;
      return `printf '#!/bin/sh\\nexec ${words.join(' ')} "$@"\\n' > ${path}; chmod 755 ${path}`;
    });
    return [
      `hostname ${this.name}`,
      'mount -t tmpfs -o mode=755 none /usr/local/sbin',
      ...shims,
      ...(this.#emulation.network === undefined ? [] : [noForwarding]),
      ...network,
      ...(hidesDisks === true ? [`mount --bind ${this.root}/block /sys/block`] : []),
      ...own.map((path) => `mount --bind ${this.root}${path} ${path}`),
      `exec ${quickNode(program).join(' ')} "$1"`,
    ].join('\n');
  }
}
