/**
 * Virtual machines on a switch, which a test operates as a person would. Each keeps its files on a
 * disk of its own over a power cut, and starts its daemon at a boot once that was set up.
 */

import {truncate, writeFile} from 'node:fs/promises';
import {join} from 'node:path';
import type {CommandResult} from '../../cluster/harness/command.ts';
import {Network} from '../../cluster/harness/network.ts';
import {projectRoot} from '../../cluster/harness/node.ts';
import {claimRun, type RunNames} from '../../cluster/harness/run-names.ts';
import {happens, note, showTyped, whileRunning} from '../../cluster/harness/session.ts';
import {startStallWitness} from '../../cluster/harness/stall-witness.ts';
import {sweep} from '../../cluster/harness/sweep.ts';
import {waitFor} from '../../cluster/harness/wait-for.ts';
import {readStatus, type Status} from '../../cluster/kit/status.ts';
import {onSwitch, sharedDisk} from './between.ts';
import {DrivenMachine} from './driven.ts';
import type {Image} from './image.ts';

export const patienceMs = 600_000;
const diskMebibytes = 256;
const kept = 'etc home root srv usr/local var/lib var/log';
const log = '/var/log/ha.log';
const daemon = `setsid ha daemon >>${log} 2>&1 </dev/null &`;

export interface Plan {
  readonly image: Image;
  /** By name: lines of sh for each boot. The first machine has the address 10.50.0.1. */
  readonly machines: Readonly<Record<string, readonly string[]>>;
  readonly links: number;
  /** How many disks all machines see: /dev/vda and on. */
  readonly sharedDisks: number;
  /** How many each has alone, after those. */
  readonly ownDisks: number;
  /** The size of a machine's own disks, one of which keeps its files. */
  readonly ownMebibytes?: number;
}

export interface Room {
  readonly run: RunNames;
  readonly network: Network;
}

export class OperatedMachine {
  readonly name: string;
  readonly number: number;
  readonly #plan: Plan;
  readonly #room: Room;
  #machine: DrivenMachine | null = null;
  #isNew = true;

  constructor(name: string, plan: Plan, room: Room) {
    this.name = name;
    this.number = Object.keys(plan.machines).indexOf(name) + 1;
    this.#plan = plan;
    this.#room = room;
  }

  /** Types commands into a shell of root, until one fails. */
  async attempt(commands: string): Promise<CommandResult> {
    // What an operator typed was on the disk long before the power goes.
    const result = await whileRunning(this.name, commands, () =>
      this.#run(`trap 'sync -f /run/own' EXIT\n${commands}`),
    );
    showTyped(this.name, commands, result.stdout + result.stderr, result.code);
    return result;
  }

  /** The same, but a command that fails is a failure of the test. */
  async type(commands: string): Promise<string> {
    const {code, stdout, stderr} = await this.attempt(commands);
    if (code !== 0) throw new Error(`${this.name}: ${commands}: ${code}: ${stdout}${stderr}`);
    return stdout;
  }

  status(): Promise<Status> {
    return readStatus({name: this.name, exec: (words) => this.#run(words.join(' '))});
  }

  /** Waits until the screen of a command has this. Returns the screen, on one line. */
  untilShows(command: string, wanted: RegExp): Promise<string> {
    const look = async (): Promise<string> => {
      const {stdout, stderr} = await this.attempt(command);
      const screen = `${stdout}${stderr}`.replaceAll(/\n[| ]+# |\s+/g, ' ');
      if (wanted.test(screen)) return screen;
      throw new Error(screen);
    };
    return waitFor(`"${command}" on ${this.name} shows ${wanted}`, look, patienceMs);
  }

  async startDaemon(): Promise<void> {
    await this.#run(`${daemon}\nsync -f /run/own`);
    happens(`The daemon starts on ${this.name}.`);
  }

  async powerOff(): Promise<void> {
    const machine = this.#machine;
    this.#machine = null;
    await machine?.kill();
    happens(`The test cuts ${this.name}'s power.`);
  }

  /** Stops the whole machine, including its clocks, as a snapshot does. */
  pause(): Promise<void> {
    return this.#machine!.pause();
  }

  resume(): Promise<void> {
    return this.#machine!.resume();
  }

  /** True while the machine has no power, or has reset itself, which ends its emulator. */
  get isOff(): boolean {
    return this.#machine?.isOver !== false;
  }

  async powerOn(): Promise<void> {
    const {name, number} = this;
    const {image, machines, sharedDisks, ownDisks, ownMebibytes = diskMebibytes} = this.#plan;
    const {run, network} = this.#room;
    const cables = onSwitch({tag: run.tag, name, number, links: network.links});
    const shared = sharedFiles(this.#plan, run).flatMap((file, at) => sharedDisk(file, at));
    const own = `/dev/vd${String.fromCodePoint(97 + sharedDisks + ownDisks)}`;
    const hosts = Object.keys(machines).map((one, at) => `10.50.0.${at + 1} ${one}`);
    this.#machine = await DrivenMachine.boot(image, {
      name,
      folder: run.directory,
      disks: ownDisks + 1,
      diskMebibytes: ownMebibytes,
      enter: cables.enter,
      devices: [...cables.devices, ...shared],
      setup: [
        ...cables.setup,
        ...keepFiles(own, this.#isNew),
        `printf '%s\\n' '127.0.0.1 localhost' '${hosts.join("' '")}' >/etc/hosts`,
        ...machines[name]!,
        `[ ! -e ${log} ] || ${daemon}`,
      ],
    });
    if (!this.#isNew) happens(`${name} has booted again.`);
    this.#isNew = false;
  }

  /** The end of the log of its daemon. */
  async lastWords(): Promise<string> {
    if (this.isOff) return `${this.name} is off`;
    const {stdout} = await this.#run(`tail -n 40 ${log}`);
    return `---- ${this.name}\n${stdout}`;
  }

  #run(commands: string): Promise<CommandResult> {
    const coded = Buffer.from(commands).toString('base64');
    return this.#machine!.exec([`HOME=/root sh -ec "$(echo ${coded} | base64 -d)"`]);
  }
}

const sharedFiles = ({sharedDisks}: Plan, {directory}: RunNames): readonly string[] =>
  Array.from({length: sharedDisks}, (_, at) => join(directory, `disk.${at}`));

const keepFiles = (disk: string, isNew: boolean): readonly string[] => [
  // Another account can not enter the folders above the project.
  `mkdir /run/understudy && mount --bind '${projectRoot}' /run/understudy`,
  ...(isNew ? [`mkfs.ext4 -q ${disk}`] : []),
  `mkdir /run/own && mount -t ext4 ${disk} /run/own`,
  `for folder in ${kept}; do`,
  '  own=/run/own/$folder && mkdir -p $own/files $own/work',
  '  mount -t overlay -o lowerdir=/$folder,upperdir=$own/files,workdir=$own/work none /$folder',
  'done',
  ...(isNew ? [`rm -rf /etc/ha /var/lib/ha /root/.ssh ${log} && mkdir /etc/ha`] : []),
  'ln -sf /run/understudy/bin/ha /usr/local/bin/ha',
];

/** Boots the machines, and removes them after `work`. */
export async function withMachines(
  plan: Plan,
  work: (machines: readonly OperatedMachine[], room: Room) => Promise<void>,
): Promise<void> {
  const run = claimRun();
  // It also removes them if this process is killed.
  const witness = await startStallWitness(run);
  note('run', run.directory);
  let machines: readonly OperatedMachine[] = [];
  try {
    const room = {run, network: await Network.create(run.tag, plan.links)};
    for (const file of sharedFiles(plan, run)) {
      await writeFile(file, '');
      await truncate(file, diskMebibytes * 1_048_576);
    }
    machines = Object.keys(plan.machines).map((name) => new OperatedMachine(name, plan, room));
    for (const {name} of machines) await room.network.plugMachine(name);
    await Promise.all(machines.map((one) => one.powerOn()));
    await work(machines, room);
  } catch (error) {
    const logs = await Promise.all(machines.map((one) => one.lastWords().catch(String)));
    if (error instanceof Error) error.message += `\n${logs.join('\n')}`;
    throw error;
  } finally {
    await sweep(run);
    await witness.close();
  }
}
