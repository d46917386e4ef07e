/**
 * One machine of the cluster: a set of namespaces whose process 1 can be killed is a power
 * cut, and whose control group can be frozen, which is what a paused virtual machine or a stalled
 * hypervisor looks like from outside and from within.
 */

import {spawn, type ChildProcess} from 'node:child_process';
import {randomUUID} from 'node:crypto';
import {chmodSync, existsSync, mkdirSync, openSync, readdirSync} from 'node:fs';
import {readFileSync, writeFileSync} from 'node:fs';
import {dirname, join, resolve} from 'node:path';
import {fileURLToPath} from 'node:url';
import {runCommand, type CommandOptions, type CommandResult} from './command.ts';
import {freezer, type Freezer} from './freezer.ts';
import {configureStation} from './network.ts';
import {removeGroupsBelow, unifiedProcs, type NodeCgroups} from './node-cgroups.ts';
import {setupScript} from './node-setup.ts';
import {initScope, type NodeSystem} from './node-system.ts';
import {happens, lineOf, showTyped, whileRunning} from './session.ts';
import {waitFor} from './wait-for.ts';

export const projectRoot = resolve(dirname(fileURLToPath(import.meta.url)), '../../..');

/** Where each node sees the shared disk unless a test wants another name. Below /dev. */
export const diskPath = '/dev/mapper/shared';

const bootMs = 180_000;

const lateness = join(projectRoot, 'test/cluster/harness/late.mjs');

export interface NodeOptions {
  readonly name: string;
  /** From 1; the last part of its addresses. */
  readonly number: number;
  /** Tag and node name: of its network namespace and its control group. */
  readonly namespace: string;
  readonly directory: string;
  readonly links: readonly number[];
  /** Default v2. */
  readonly cgroups?: NodeCgroups;
  readonly disk: {readonly device: string; readonly path: string} | null;
  readonly system?: NodeSystem | undefined;
  /** Carrier on all its cables, which a machine without power does not give. */
  readonly setCarrier: (on: boolean) => Promise<void>;
}

/** A program that was started inside and goes on. */
export interface NodeProcess {
  /** Pid on the host. */
  readonly pid: number;
  /** Resolves when it has ended: exit code, or null after a signal or a power cut. */
  readonly ended: Promise<number | null>;
  readonly hasEnded: () => boolean;
  /** Signal to the program alone; its children are not touched. */
  readonly signal: (signal: NodeJS.Signals) => void;
  /** Waits until the shell that was started has become the program of that name. */
  readonly becomes: (name: string) => Promise<void>;
  /** All that it printed so far, both streams. */
  readonly output: () => string;
}

export class ClusterNode {
  readonly name: string;
  readonly number: number;
  readonly directory: string;
  readonly #options: NodeOptions;
  readonly #freezer: Freezer;
  /** The files that a process joins to become part of the node. */
  readonly #procsFiles: readonly string[];
  /** The `nsenter` of each program that runs. It stops when its program is stopped. */
  readonly #doors = new Set<ChildProcess>();
  #keeper: ChildProcess | null = null;
  #pid = 0;
  /** The process whose namespaces a program enters: that one, or the systemd of its own system. */
  #init = 0;
  #started = 0;

  constructor(options: NodeOptions) {
    this.name = options.name;
    this.number = options.number;
    this.directory = options.directory;
    this.#options = options;
    this.#freezer = freezer(options.namespace);
    this.#procsFiles = [...new Set([this.#freezer.procsFile, unifiedProcs(options.namespace)])];
    for (const part of ['conf', 'state', 'logs']) {
      mkdirSync(join(this.directory, part), {recursive: true});
    }
  }

  get isOn(): boolean {
    return this.#keeper !== null;
  }

  /** False from the moment of a reset. It is off only when a disk that hangs has let go of it. */
  get isUp(): boolean {
    return this.isOn && existsSync(this.path('/run'));
  }

  /** Its processes of that name, as the host numbers them. */
  pidsOf(name: string): readonly number[] {
    return this.#freezer.pids().filter((pid) => nameOf(pid) === name);
  }

  /** Lists the processes of the node, as the host numbers them. Groups below have more. */
  get processesFile(): string {
    return this.#freezer.procsFile;
  }

  /** Where a file of the node is for who is outside, also one in its memory; while it is on. */
  path(inside: string): string {
    return `/proc/${this.#init}/root${inside}`;
  }

  /** It lost its power by another hand than `powerOff`. */
  async untilOff(): Promise<void> {
    await waitFor(`${this.name} is off`, () => {
      if (!this.isUp) for (const door of this.#doors) door.kill('SIGCONT');
      return this.#freezer.pids().length === 0;
    });
    await waitFor(`${this.name} is known to be off`, () => this.#keeper === null);
  }

  /**
   * Writes files into the node's /etc/ha; `secret.key` becomes private. Works without power too.
   */
  configure(files: Readonly<Record<string, string>>): void {
    for (const [name, text] of Object.entries(files)) {
      const path = join(this.directory, 'conf', name);
      mkdirSync(dirname(path), {recursive: true});
      writeFileSync(path, text);
      chmodSync(path, isSecret(name) ? 0o600 : text.startsWith('#!') ? 0o755 : 0o644);
    }
  }

  /** Boots: a new boot id, empty memory file systems, network up. Nothing of ours runs yet. */
  async powerOn(): Promise<void> {
    const {name, namespace, directory, disk, number, links, cgroups = 'v2', system} = this.#options;
    if (this.#pid !== 0) happens(`${name} is powered on again.`);
    for (const file of this.#procsFiles) removeGroupsBelow(dirname(file));
    writeFileSync(join(directory, 'boot_id'), `${randomUUID()}\n`);
    await this.#options.setCarrier(true);
    await configureStation(namespace, number, links);
    const keep = [projectRoot, dirname(dirname(process.execPath))];
    const script = setupScript({name, directory, keep, disk, cgroups, system});
    const unshare = '--mount --pid --uts --ipc --cgroup --fork --kill-child --mount-proc';
    const enter = `ip netns exec ${namespace} unshare ${unshare} --propagation private sh`;
    const into = `${this.#join()} && exec ${enter} -c "$1"`;
    const setupLog = join(directory, 'setup.log');
    const log = openSync(setupLog, 'a');
    const keeper = spawn('sh', ['-c', into, 'sh', script], {
      detached: true,
      stdio: ['ignore', 'pipe', log],
    });
    this.#keeper = keeper;
    keeper.on('exit', () => (this.#keeper = null));
    let printed = '';
    keeper.stdout?.setEncoding('utf8').on('data', (text: string) => (printed += text));
    await waitFor(`${name} is up`, () => this.#keeper === null || printed === 'up\n');
    if (printed !== 'up\n') throw new Error(`${name}: ${readFileSync(setupLog, 'utf8')}`);
    this.#pid = await waitFor(`process 1 of ${name}`, () => childOf(keeper.pid));
    this.#init = this.#pid;
    if (system !== undefined) await this.#untilBooted();
  }

  async #untilBooted(): Promise<void> {
    const look = async (): Promise<boolean> => {
      this.#init = childOf(this.#pid) ?? this.#pid;
      if (nameOf(this.#init) !== 'systemd') return false;
      const {stdout} = await this.exec(['systemctl', 'is-system-running']);
      return /^(?:running|degraded)$/m.test(stdout);
    };
    await waitFor(`${this.name} has booted`, look, bootMs).catch((error: Error) => {
      throw new Error([error.message, ...this.logs().map(({text}) => text)].join('\n'));
    });
  }

  /** Pulls the plug: everything inside ends at once, nothing is flushed or said. */
  async powerOff(): Promise<void> {
    const {setCarrier, name} = this.#options;
    if (this.#keeper === null) throw new Error(`${name} is off already`);
    happens(`The test cuts ${name}'s power.`);
    process.kill(this.#pid, 'SIGKILL');
    await setCarrier(false);
    this.#freezer.thaw();
    await this.untilOff();
  }

  /** Stops every process inside, as they stand. */
  async freeze(): Promise<void> {
    await this.#freezer.freeze();
  }

  thaw(): void {
    this.#freezer.thaw();
  }

  /** Runs a program inside to its end. */
  async exec(argv: readonly string[], options: CommandOptions = {}): Promise<CommandResult> {
    const env = this.#environment(options.env);
    let screen = '';
    const onText = (text: string): void => void (screen += text);
    const run = () => runCommand(this.#enter(argv), {...options, env, onText});
    if (options.isTyped !== true) return run();
    const result = await whileRunning(this.name, lineOf(argv), run);
    const input = (options.input ?? '') === '' ? '' : ` <<END\n${options.input}END`;
    showTyped(this.name, lineOf(argv) + input, screen, result.code);
    return result;
  }

  /** Like exec, but a failure of the program is one of the test; returns what it printed. */
  async must(argv: readonly string[], options: CommandOptions = {}): Promise<string> {
    const {code, stdout, stderr} = await this.exec(argv, options);
    if (code === 0) return stdout;
    const said = `${stderr}${stdout}`.trim();
    throw new Error(`${this.name}: ${argv.join(' ')}: exit ${String(code)}: ${said}`);
  }

  /** Starts a program inside that goes on; its output is kept in the log of that name. */
  async start(argv: readonly string[], logName: string): Promise<NodeProcess> {
    this.#started += 1;
    const path = join(this.directory, 'logs', `${logName}-${this.#started}.log`);
    const log = openSync(path, 'a');
    const [file = '', ...args] = this.#enter(argv);
    // A group of its own: a Ctrl-C of the test run is not for the nodes.
    const stdio = ['ignore', log, log] as const;
    const child = spawn(file, args, {env: this.#environment(), stdio: [...stdio], detached: true});
    const end = Promise.withResolvers<number | null>();
    this.#doors.add(child);
    child.on('exit', (code) => end.resolve(code)).on('exit', () => this.#doors.delete(child));
    const hasEnded = (): boolean => child.exitCode !== null || child.signalCode !== null;
    // A short program may have ended before the first look: its code and its output tell the rest.
    const pid = await waitFor(`${argv.join(' ')} runs`, () =>
      hasEnded() ? child.pid : childOf(child.pid),
    );
    return {
      pid,
      ended: end.promise,
      hasEnded,
      becomes: async (name) => {
        await waitFor(`${argv.join(' ')} is ${name}`, () => nameOf(pid) === name);
      },
      output: () => readFileSync(path, 'utf8'),
      signal: (signal) => {
        process.kill(pid, signal);
        // nsenter stops itself together with its child and must be woken with it.
        if (signal === 'SIGCONT' || signal === 'SIGKILL') child.kill('SIGCONT');
      },
    };
  }

  /** What everything inside printed so far. */
  logs(): readonly {readonly name: string; readonly text: string}[] {
    const directory = join(this.directory, 'logs');
    return readdirSync(directory)
      .map((name) => ({name, text: readFileSync(join(directory, name), 'utf8')}))
      .filter(({text}) => text !== '');
  }

  /**
   * Entering costs 5 ms. The process joins the control group first, so that it is in every freeze.
   */
  #enter(argv: readonly string[]): readonly string[] {
    if (this.#keeper === null) throw new Error(`${this.name} is off`);
    const {namespace, system} = this.#options;
    const scope =
      system && `echo $$ > ${dirname(unifiedProcs(namespace))}/${initScope}/cgroup.procs`;
    const into = `${this.#join()} && ${scope ?? ':'} && exec nsenter --cgroup "$@"`;
    const target = ['--target', String(this.#init), '--mount', '--pid', '--uts', '--ipc', '--net'];
    return ['sh', '-c', into, 'sh', ...target, '--', ...argv];
  }

  #join(): string {
    return this.#procsFiles.map((file) => `echo $$ > ${file}`).join(' && ');
  }

  #environment(extra: NodeJS.ProcessEnv = {}): NodeJS.ProcessEnv {
    const path = `${dirname(process.execPath)}:${projectRoot}/bin:/usr/sbin:/usr/bin:/sbin:/bin`;
    const base = {PATH: path, HOME: '/root', LC_ALL: 'C', TZ: 'UTC'};
    const {NODE_COMPILE_CACHE, HA_TEST_LATE} = process.env;
    const late = HA_TEST_LATE && {HA_TEST_LATE, NODE_OPTIONS: `--import=${lateness}`};
    return {...base, ...(NODE_COMPILE_CACHE && {NODE_COMPILE_CACHE}), ...late, ...extra};
  }
}

/** Null if the process has ended. */
function nameOf(pid: number): string | null {
  try {
    return readFileSync(`/proc/${pid}/comm`, 'utf8').trimEnd();
  } catch {
    return null;
  }
}

function isSecret(name: string): boolean {
  return /^(?:secret|bucket)\.key$/.test(name) || name.endsWith('.password');
}

/** The only child of a process; null where it has none yet. Never 0, which would be ourselves. */
function childOf(pid: number | undefined): number | null {
  const text = readFileSync(`/proc/${pid}/task/${pid}/children`, 'utf8').trim();
  return text === '' ? null : Number.parseInt(text, 10);
}
