/** A machine on which a test gives orders to the drivers of the product, and to a shell. */

import {truncate, writeFile} from 'node:fs/promises';
import {join} from 'node:path';
import {fileURLToPath} from 'node:url';
import type {Grounds} from '../../../src/failover/grounds.ts';
import type {CommandResult} from '../../cluster/harness/command.ts';
import type {DriveOrder} from '../../cluster/kit/carry-out.ts';
import type {Answer} from '../../cluster/kit/drive.ts';
import type {Image} from './image.ts';
import {Machine} from './machine.ts';

const guest = fileURLToPath(new URL('../guest/drive.ts', import.meta.url));
/** Everything is slow here, and a deadline is no part of these tests. */
const deadlineMs = 120_000;
/** For a boot, and for a command. */
const patienceMs = 600_000;

export interface DrivenOptions {
  readonly name: string;
  /** For its disks: `NAME.0` is /dev/vda. They outlast the machine. */
  readonly folder: string;
  readonly disks: number;
  readonly diskMebibytes?: number;
  /** Lines of sh, before it takes orders. */
  readonly setup: readonly string[];
  readonly devices?: readonly string[];
  /** A command line before qemu's, to start it elsewhere. */
  readonly enter?: readonly string[];
}

export class DrivenMachine {
  readonly name: string;
  readonly #machine: Machine;

  private constructor(name: string, machine: Machine) {
    this.name = name;
    this.#machine = machine;
  }

  static async boot(image: Image, options: DrivenOptions): Promise<DrivenMachine> {
    const {name, folder, disks, diskMebibytes = 64, setup, devices = [], enter = []} = options;
    const drives: string[] = [];
    for (let number = 0; number < disks; number += 1) {
      const file = join(folder, `${name}.${number}`);
      await writeFile(file, '', {flag: 'a'});
      await truncate(file, diskMebibytes * 1_048_576);
      drives.push('-drive', `file=${file},format=raw,if=virtio,cache=unsafe`);
    }
    const machine = await Machine.boot(image, {
      name,
      folder,
      devices: [...drives, ...devices],
      enter,
      script: [`hostname ${name}`, 'modprobe virtio_blk', ...setup, `${process.execPath} ${guest}`],
    });
    try {
      await machine.untilLine(/^vm: ready/, 0, patienceMs);
    } catch (error) {
      await machine.kill();
      throw error;
    }
    return new DrivenMachine(name, machine);
  }

  /** The words are those of a shell. */
  async exec(words: readonly string[]): Promise<CommandResult> {
    return JSON.parse(await this.#machine.ask(words.join(' '), patienceMs)) as CommandResult;
  }

  /** What a command prints; it must succeed. */
  async sh(command: string): Promise<string> {
    const {code, stdout, stderr} = await this.exec([command]);
    if (code !== 0) throw new Error(`${this.name}: ${command}: ${code}: ${stdout}${stderr}`);
    return stdout.trim();
  }

  async drive(
    conf: string,
    grounds: Grounds & Partial<Pick<DriveOrder, 'epoch' | 'deadlineMs'>>,
    ...steps: readonly string[]
  ): Promise<readonly Answer[]> {
    // Nobody answers for udev here: libdevmapper makes its nodes itself.
    const host = {environment: {DM_DISABLE_UDEV: '1'}};
    const order: DriveOrder = {node: this.name, conf, steps, deadlineMs, host, ...grounds};
    const since = this.#machine.lines.length;
    const answer = await this.#machine.ask(JSON.stringify(order));
    // Otherwise a fault of the guest's kernel would look like one of the driver.
    const said = this.#machine.lines.slice(since).join('\n');
    if (/\b(?:Oops|BUG|PANIC|Out of memory)\b/.test(said)) throw new Error(`${this.name}: ${said}`);
    return JSON.parse(answer) as readonly Answer[];
  }

  /** No program of it runs any more, and nobody answers; its devices go on. */
  hang(): void {
    this.#machine.tell('kill -STOP -1');
  }

  get isOver(): boolean {
    return this.#machine.isOver;
  }

  pause(): Promise<void> {
    return this.#machine.pause();
  }

  resume(): Promise<void> {
    return this.#machine.resume();
  }

  /** Off, by whatever hand; the events that qemu told before. */
  async untilOver(): Promise<readonly string[]> {
    await this.#machine.untilOver();
    return this.#machine.events;
  }

  /** As a power cut does. */
  kill(): Promise<void> {
    return this.#machine.kill();
  }
}
