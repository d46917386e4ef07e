/**
 * A virtual machine under qemu's own translation, which works where the host has no KVM. Its
 * console is a pair of line streams; its end, and why it came, is known from the monitor protocol.
 */

import {spawn, type ChildProcess} from 'node:child_process';
import {once} from 'node:events';
import {writeFile} from 'node:fs/promises';
import {connect, type Socket} from 'node:net';
import {join} from 'node:path';
import {createInterface} from 'node:readline';
import {waitFor} from '../../cluster/harness/wait-for.ts';
import type {Image} from './image.ts';

export interface MachineOptions {
  readonly name: string;
  /** For its script and its sockets; the machine sees it under the same path. */
  readonly folder: string;
  /** Lines of sh; the console is its input and output. When they end, the machine is off. */
  readonly script: readonly string[];
  readonly devices?: readonly string[];
  /** A command line before qemu's, to start it elsewhere. */
  readonly enter?: readonly string[];
}

const patienceMs = 240_000;

/**
 * The kernel parameters of every machine. Without `no_timer_check`, the kernel gives up on a busy
 * host. The others save time. In particular, qemu reuses its translation of a program only at the
 * same addresses, so `norandmaps` makes short programs about four times as fast.
 */
export const kernelWords =
  'panic=-1 no_timer_check norandmaps mitigations=off cryptomgr.notests init_on_alloc=0';

const begin = [
  'export PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin',
  'stty -echo -onlcr </dev/console',
  'ip link set lo up',
];
const end = ['echo "vm: script over"', 'echo o >/proc/sysrq-trigger', 'sleep 60'];

export class Machine {
  readonly lines: string[] = [];
  /** Names of the events that qemu told, in their order: WATCHDOG, RESET, SHUTDOWN. */
  readonly events: string[] = [];
  readonly #name: string;
  readonly #qemu: ChildProcess;
  readonly #ended: Promise<unknown>;
  #monitor: Socket | null = null;
  #isOver = false;

  private constructor(name: string, qemu: ChildProcess) {
    this.#name = name;
    this.#qemu = qemu;
    this.#ended = once(qemu, 'close').then(() => (this.#isOver = true));
    for (const stream of [qemu.stdout, qemu.stderr]) {
      if (stream === null) throw new Error('qemu has no console');
      createInterface({input: stream}).on('line', (line) => this.lines.push(line.trimEnd()));
    }
  }

  static async boot(image: Image, options: MachineOptions): Promise<Machine> {
    const {name, folder, enter = [], devices = []} = options;
    const script = join(folder, `${name}.sh`);
    await writeFile(script, [...begin, ...options.script, ...end, ''].join('\n'));
    return Machine.start(name, folder, [...enter, ...qemuWords(image, script), ...devices]);
  }

  /** `words`: the command line of qemu, without its console and its monitor. */
  static async start(name: string, folder: string, words: readonly string[]): Promise<Machine> {
    const monitor = join(folder, `${name}.qmp`);
    const [program = '', ...args] = words;
    const own = ['-serial', 'stdio', '-qmp', `unix:${monitor},server=on,wait=off`];
    const machine = new Machine(name, spawn(program, [...args, ...own], {stdio: 'pipe'}));
    await machine.#listen(monitor);
    return machine;
  }

  get isOver(): boolean {
    return this.#isOver;
  }

  /** The first line from `since` on that matches. */
  async untilLine(pattern: RegExp, since = 0, limitMs = patienceMs): Promise<string> {
    const find = (): string | undefined =>
      this.lines.slice(since).find((line) => pattern.test(line));
    await waitFor(
      `${this.#name} says ${pattern}`,
      () => {
        if (this.isOver || find() !== undefined) return true;
        throw new Error(this.#last());
      },
      limitMs,
    );
    const line = find();
    if (line !== undefined) return line;
    // A power switch sends a signal. A crash of the guest ends qemu with an event.
    const how = this.#qemu.signalCode ?? `exit ${this.#qemu.exitCode}, ${this.events.join(' ')}`;
    throw new Error(`${this.#name} is off (${how}) without ${pattern}; it said:\n${this.#last()}`);
  }

  #last(): string {
    return this.lines.slice(-30).join('\n');
  }

  /** One line to its console. */
  tell(line: string): void {
    this.#qemu.stdin?.write(`${line}\n`);
  }

  /** The same, and the first line of the answer that begins with `vm: `. */
  async ask(line: string, limitMs = patienceMs): Promise<string> {
    const since = this.lines.length;
    this.tell(line);
    return (await this.untilLine(/^vm: /, since, limitMs)).slice(4);
  }

  /** Off, by its own hand or a watchdog's. */
  async untilOver(): Promise<void> {
    await waitFor(`${this.#name} is off`, () => this.isOver, patienceMs);
    this.#monitor?.destroy();
  }

  /** Everything of it stands, its clocks and its watchdog too, as while it is saved or moved. */
  async pause(): Promise<void> {
    await this.#command('stop', 'STOP');
  }

  /** It goes on, and nothing in it knows that time has passed. */
  async resume(): Promise<void> {
    await this.#command('cont', 'RESUME');
  }

  async #command(execute: string, event: string): Promise<void> {
    const before = this.events.length;
    this.#monitor?.write(`${JSON.stringify({execute})}\n`);
    await waitFor(`${this.#name}: ${event}`, () => this.events.slice(before).includes(event));
  }

  async kill(): Promise<void> {
    if (!this.isOver) this.#qemu.kill('SIGKILL');
    await this.#ended;
    this.#monitor?.destroy();
  }

  async #listen(path: string): Promise<void> {
    const socket = await waitFor('the monitor answers', async () => {
      if (this.isOver) throw new Error(this.lines.join('\n'));
      const trial = connect(path);
      await once(trial, 'connect');
      return trial;
    });
    this.#monitor = socket;
    socket.on('error', () => undefined); // It goes with the machine.
    socket.write('{"execute":"qmp_capabilities"}\n');
    createInterface({input: socket}).on('line', (line) => {
      const {event} = JSON.parse(line) as {event?: string};
      if (event !== undefined) this.events.push(event);
    });
  }
}

function qemuWords(image: Image, script: string): readonly string[] {
  const share = (id: string, path: string, tag: string): readonly string[] => [
    '-fsdev',
    `local,id=${id},path=${path},security_model=none,readonly=on,multidevs=remap`,
    '-device',
    `virtio-9p-pci,fsdev=${id},mount_tag=${tag}`,
  ];
  const cpu = 'qemu64,+ssse3,+sse4.1,+sse4.2,+popcnt';
  const machine = `-accel tcg,thread=multi -cpu ${cpu} -m 1536 -display none -nodefaults -no-reboot`;
  return [
    'qemu-system-x86_64',
    ...machine.split(' '),
    '-kernel',
    image.kernel,
    '-initrd',
    image.memory,
    '-append',
    `console=ttyS0 quiet ${kernelWords} understudy.script=${script}`,
    ...share('root', '/', 'root'),
    ...share('modules', image.modules, 'modules'),
  ];
}
