/**
 * A virtual machine with a Debian of its own: its kernel, its systemd, and a disk that forgets all
 * changes. It is for what the host's files can not show, such as labels or another processor.
 */

import {createHash} from 'node:crypto';
import {existsSync, readFileSync} from 'node:fs';
import {mkdir, readdir, rename, rm} from 'node:fs/promises';
import {join} from 'node:path';
import {fileURLToPath} from 'node:url';
import {must, type CommandResult} from '../../cluster/harness/command.ts';
import {kernelWords, Machine} from './machine.ts';
import {online} from '../../online.ts';

export interface System {
  readonly name: string;
  readonly architecture: 'amd64' | 'arm64';
  /** Of Debian, beside those that every machine has. */
  readonly packages: readonly string[];
  /** Further words for the kernel. */
  readonly boot: readonly string[];
}

const cache = '/var/cache/understudy-tests';
const beside = (path: string): string => fileURLToPath(new URL(path, import.meta.url));
const builder = beside('build-system.sh');
const sources = [builder, beside('../guest/orders@.service'), beside('../guest/orders.sh')];
const buildMs = 30 * 60_000;
/** For a boot, and for one order. */
const patienceMs = 600_000;

const processors = {
  amd64: {qemu: 'qemu-system-x86_64 -cpu qemu64,+ssse3,+sse4.1,+sse4.2,+popcnt', tty: 'ttyS0'},
  arm64: {qemu: 'qemu-system-aarch64 -machine virt -cpu cortex-a72', tty: 'ttyAMA0'},
} as const;
const always = 'loglevel=1 systemd.show_status=0 net.ifnames=0';

/** The folder with the files that the machine boots. They are made once, and kept. */
export async function prepareSystem({name, architecture, packages}: System): Promise<string> {
  const words = [architecture, ...packages];
  const recipe = [...words, ...sources.map((path) => readFileSync(path, 'utf8'))].join(' ');
  const prefix = `machine-${name}-`;
  const mark = createHash('sha256').update(recipe).digest('hex').slice(0, 12);
  const folder = join(cache, `${prefix}${mark}`);
  if (existsSync(folder)) return folder;
  await mkdir(cache, {recursive: true});
  // Those of older recipes, and one that was interrupted.
  for (const old of (await readdir(cache)).filter((one) => one.startsWith(prefix))) {
    await rm(join(cache, old), {recursive: true, force: true});
  }
  const making = `${folder}.tmp`;
  await mkdir(making);
  // What it mounts and starts must end with it, also if it is killed.
  const alone = ['unshare', '--mount', '--pid', '--kill-child', '--mount-proc', '--wd', making];
  await must(online([...alone, 'sh', builder, ...words]), {deadlineMs: buildMs});
  await rename(making, folder);
  return folder;
}

export interface SystemOptions {
  /** What `prepareSystem` has returned. */
  readonly image: string;
  /** For the socket of its monitor. */
  readonly folder: string;
  /** Words for qemu. Their disks are /dev/vdb and on. */
  readonly devices: readonly string[];
  /** A command line before qemu's, to start it elsewhere. */
  readonly enter: readonly string[];
}

export class SystemMachine {
  readonly name = 'node2';
  readonly #machine: Machine;

  private constructor(machine: Machine) {
    this.#machine = machine;
  }

  static async boot(system: System, options: SystemOptions): Promise<SystemMachine> {
    const {image, folder, devices, enter} = options;
    const {qemu, tty} = processors[system.architecture];
    const orders = `console=${tty} systemd.wants=orders@${tty}.service`;
    const machine = await Machine.start('node2', folder, [
      ...enter,
      ...`${qemu} -accel tcg -m 1536 -display none -nodefaults -no-reboot`.split(' '),
      '-kernel',
      join(image, 'kernel'),
      '-initrd',
      join(image, 'memory.img'),
      '-append',
      [kernelWords, always, orders, ...system.boot].join(' '),
      '-drive',
      `file=${join(image, 'disk.img')},format=raw,if=none,id=root,snapshot=on`,
      '-device',
      'virtio-blk-pci,drive=root',
      ...devices,
    ]);
    try {
      await machine.untilLine(/^vm: ready/, 0, patienceMs);
    } catch (error) {
      await machine.kill();
      throw error;
    }
    return new SystemMachine(machine);
  }

  /** The words are those of a shell, which root types. */
  async exec(words: readonly string[]): Promise<CommandResult> {
    const since = this.#machine.lines.length;
    this.#machine.tell(Buffer.from(words.join(' ')).toString('base64'));
    const answer = await this.#machine.untilLine(/^vm: /, since, patienceMs);
    const [code, stdout = '', stderr = ''] = answer.slice('vm: '.length).split(',');
    const text = (coded: string): string => Buffer.from(coded, 'base64').toString();
    return {code: Number(code), stdout: text(stdout), stderr: text(stderr)};
  }

  /** What the lines print. Each of them must succeed. */
  async sh(lines: string): Promise<string> {
    const {code, stdout, stderr} = await this.exec([`set -e\n${lines}`]);
    if (code !== 0) throw new Error(`${this.name}: ${lines}: ${code}: ${stdout}${stderr}`);
    return stdout.trim();
  }

  /** As a power cut does. */
  kill(): Promise<void> {
    return this.#machine.kill();
  }
}
