/**
 * Two virtual machines with a daemon each, booted together: on a switch of the cluster harness,
 * with one disk between them, and a management controller each, whose power switch is their qemu.
 */

import {chmod, mkdir, writeFile} from 'node:fs/promises';
import {dirname, join} from 'node:path';
import {Bmc} from '../../cluster/harness/bmc.ts';
import {freezer} from '../../cluster/harness/freezer.ts';
import {Network} from '../../cluster/harness/network.ts';
import {projectRoot} from '../../cluster/harness/node.ts';
import {claimRun, type RunNames} from '../../cluster/harness/run-names.ts';
import {sweep} from '../../cluster/harness/sweep.ts';
import {waitFor} from '../../cluster/harness/wait-for.ts';
import {
  doubleOwners,
  holdersOf,
  witnessedService,
  type WitnessedService,
} from '../../cluster/harness/witnessed-service.ts';
import {readStatus, type Status} from '../../cluster/kit/status.ts';
import {onSwitch, sharedDisk, type Name} from './between.ts';
import {DrivenMachine} from './driven.ts';
import {prepareImage, type Image} from './image.ts';

const diskBytes = 8 * 1_048_576;
const patienceMs = 240_000;

const names: readonly Name[] = ['node1', 'node2'];

export interface PairOptions {
  /** Of each machine alone: /dev/vdb and on. They outlast it. */
  readonly disks?: number;
  /** Lines of sh, at each boot before the daemon. */
  readonly setup?: (boot: {readonly name: Name; readonly isFirst: boolean}) => readonly string[];
}

interface Stage {
  readonly run: RunNames;
  readonly image: Image;
  readonly network: Network;
  readonly shared: string;
  readonly options: PairOptions;
}

export class MachinePair {
  readonly service: WitnessedService;
  readonly #stage: Stage;
  readonly #machines = new Map<Name, DrivenMachine>();
  readonly #bmcs = new Map<Name, Bmc>();

  private constructor(stage: Stage) {
    this.#stage = stage;
    this.service = witnessedService('web', stage.shared);
  }

  /** `files` go to /etc/ha of both, by name; the script of the service is what they start. */
  static async boot(
    files: (script: string) => Readonly<Record<string, string>>,
    options: PairOptions = {},
  ): Promise<MachinePair> {
    const image = await prepareImage();
    const run = claimRun();
    try {
      const shared = join(run.directory, 'shared');
      await mkdir(join(run.directory, 'conf'));
      await mkdir(shared);
      await writeFile(join(run.directory, 'disk'), new Uint8Array(diskBytes));
      const network = await Network.create(run.tag, 1);
      const stage = {run, image, shared, network, options};
      const pair = new MachinePair(stage);
      for (const [name, text] of Object.entries(files(pair.service.script))) {
        await writeFile(join(run.directory, 'conf', name), text);
        await chmod(join(run.directory, 'conf', name), 0o600);
      }
      await Promise.all(names.map((name) => pair.#plug(name)));
      await Promise.all(names.map((name) => pair.boot(name)));
      return pair;
    } catch (error) {
      await sweep(run);
      throw error;
    }
  }

  async #plug(name: Name): Promise<void> {
    const {run, network, shared} = this.#stage;
    await network.plugMachine(name);
    const processesFile = freezer(`${run.tag}-${name}`).procsFile;
    const node = {name, number: names.indexOf(name) + 1, processesFile};
    const bmc = new Bmc({network, node, shared, directory: join(run.directory, `bmc-${name}`)});
    await bmc.start();
    this.#bmcs.set(name, bmc);
  }

  /** Also again, once it was off. */
  async boot(name: Name): Promise<void> {
    const {run, image, shared, options} = this.#stage;
    const {tag, directory} = run;
    const number = names.indexOf(name) + 1;
    const {enter, ...cables} = onSwitch({tag, name, number, links: [0]});
    const share = 'trans=virtio,version=9p2000.L,cache=none';
    const setup = [
      ...cables.setup,
      `mount -t 9p -o ${share} shared ${shared}`,
      `mkdir -p /etc/ha && cp ${directory}/conf/* /etc/ha`,
      `export PATH=${dirname(process.execPath)}:${projectRoot}/bin:$PATH`,
      'modprobe i6300esb',
      ...(options.setup?.({name, isFirst: !this.#machines.has(name)}) ?? []),
      `ha daemon >${this.logOf(name)} 2>&1 &`,
    ];
    const devices = [
      ...cables.devices,
      ...sharedDisk(join(directory, 'disk')),
      '-fsdev',
      `local,id=shared,path=${shared},security_model=none`,
      '-device',
      'virtio-9p-pci,fsdev=shared,mount_tag=shared',
      '-device',
      'i6300esb',
      '-action',
      'watchdog=reset',
    ];
    const own = {name, folder: directory, disks: options.disks ?? 0};
    const machine = await DrivenMachine.boot(image, {...own, setup, devices, enter});
    this.#machines.set(name, machine);
  }

  machine(name: Name): DrivenMachine {
    return this.#machines.get(name)!;
  }

  /** What its daemon says; both machines and this one have it there. */
  logOf(name: Name): string {
    return join(this.#stage.shared, `${name}.daemon`);
  }

  bmc(name: Name): Bmc {
    return this.#bmcs.get(name)!;
  }

  /** Waits until the status of that node is so. */
  async until(name: Name, what: string, holds: (status: Status) => boolean): Promise<void> {
    const look = async (): Promise<boolean> => {
      const status = await readStatus(this.machine(name));
      if (holds(status)) return true;
      throw new Error(JSON.stringify(status));
    };
    await waitFor(`${name}: ${what}`, look, patienceMs);
  }

  untilState(name: Name, state: string): Promise<void> {
    return this.until(name, state, (status) => status.stateOf('web', name) === state);
  }

  holders(): readonly string[] {
    return holdersOf(this.service.entries());
  }

  doubleOwners(): readonly string[] {
    return doubleOwners(this.service.entries());
  }

  close(): Promise<void> {
    return sweep(this.#stage.run);
  }
}
