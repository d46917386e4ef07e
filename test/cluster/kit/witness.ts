/**
 * A third machine as a witness: `ha witness` sets it up, and the programs of its units run in the
 * namespace of a station, with the words that the units have.
 */

import {spawn, type ChildProcess} from 'node:child_process';
import {mkdirSync, openSync, readFileSync, writeFileSync} from 'node:fs';
import {join} from 'node:path';
import {fileURLToPath} from 'node:url';
import type {Cluster} from '../harness/cluster.ts';
import {runCommand, type CommandResult} from '../harness/command.ts';
import {freezer} from '../harness/freezer.ts';
import {projectRoot, type ClusterNode} from '../harness/node.ts';
import {waitFor} from '../harness/wait-for.ts';

const station = 'witness';
const number = 90;
export const witnessAddress = `10.50.0.${number}`;

/** Where the witness is plugged in, and a directory for its files. */
type Site = Pick<Cluster, 'network' | 'shared'>;

export interface HolderCounts {
  /** Nodes that hold their lease now. */
  readonly holding: number;
  readonly renewals: number;
  /** Leases that ended although their nodes live. */
  readonly lost: number;
  readonly failures: readonly string[];
  readonly slowestMs: number;
}

export class Witness {
  readonly folder: string;
  readonly #cluster: Site;
  readonly #program: string;
  readonly #children = new Map<string, ChildProcess>();

  private constructor(cluster: Site, program: string) {
    this.#program = program;
    this.#cluster = cluster;
    this.folder = join(cluster.shared, station);
  }

  /** Its etcd runs. Nothing is set up yet. `program` is its `ha`. */
  static async plug(cluster: Site, program = join(projectRoot, 'bin/ha')): Promise<Witness> {
    await cluster.network.plug(station, number);
    const witness = new Witness(cluster, program);
    mkdirSync(witness.folder);
    witness.startEtcd();
    return witness;
  }

  /** `ha ARGS` on the third machine. */
  async ha(...args: readonly string[]): Promise<CommandResult> {
    const namespace = this.#cluster.network.namespaceOf(station);
    const argv = ['ip', 'netns', 'exec', namespace, this.#program, ...args];
    const env = {...process.env, HA_CONF: this.folder};
    return runCommand(argv, {env, deadlineMs: 120_000});
  }

  async must(...args: readonly string[]): Promise<string> {
    const {code, stdout, stderr} = await this.ha(...args);
    if (code !== 0) throw new Error(`ha ${args.join(' ')}: exit ${String(code)}: ${stderr}`);
    return stdout;
  }

  /** `create` or `restore`; then its port answers. */
  async setUp(...args: readonly string[]): Promise<void> {
    await this.must('witness', ...args);
    await this.startPort();
  }

  /** Gives the cluster `blue` access, and lets the nodes take its code, which is returned. */
  async admit(nodes: readonly ClusterNode[]): Promise<string> {
    const code = (await this.must('witness', 'add', 'blue')).trim();
    for (const node of nodes) {
      await waitFor(`the witness admits ${node.name}`, () =>
        node.must([this.#program, 'witness', 'use', code], {deadlineMs: 60_000}),
      );
    }
    return code;
  }

  async untilLeases(...nodes: readonly string[]): Promise<void> {
    await waitFor(`${nodes.join(' and ')} hold their leases`, async () =>
      new RegExp(`blue .*leases: ${nodes.join(' ')}`).test(await this.must('witness')),
    );
  }

  startEtcd(): void {
    this.#run('ha-witness-etcd.service');
  }

  /** The port reads its files when it starts, so after a removal it is started again. */
  async startPort(): Promise<void> {
    await this.kill('ha-witness.service');
    this.#run('ha-witness.service');
    await waitFor('the port of the witness answers', () => this.must('witness'));
  }

  async kill(unit: string): Promise<void> {
    const child = this.#children.get(unit);
    if (child === undefined || child.exitCode !== null || child.signalCode !== null) return;
    const ended = new Promise((resolve) => {
      child.once('exit', resolve);
    });
    child.kill('SIGKILL');
    await ended;
  }

  /** Nodes of other clusters, which hold leases from then on. */
  async hold(codes: readonly string[]): Promise<void> {
    writeFileSync(join(this.folder, 'codes'), codes.join('\n'));
    const program = fileURLToPath(new URL('lease-holders.ts', import.meta.url));
    this.#spawn('holders', [process.execPath, program, this.folder]);
    await waitFor('the other clusters hold their leases', () => {
      const {holding, failures} = this.counts();
      if (holding < 2 * codes.length)
        throw new Error(`${holding} hold one; ${failures.join('; ')}`);
      return true;
    });
  }

  counts(): HolderCounts {
    return JSON.parse(readFileSync(join(this.folder, 'counts'), 'utf8')) as HolderCounts;
  }

  #run(unit: string): void {
    const text = readFileSync(join(projectRoot, 'conf/witness', unit), 'utf8');
    const [, line = ''] = /^ExecStart=(.*)$/m.exec(text.replaceAll('\\\n', ' ')) ?? [];
    const words = line
      .replaceAll('/etc/ha', this.folder)
      .replaceAll('/usr/local/bin/ha', this.#program)
      .replaceAll('%S', this.folder)
      .replaceAll('%b', 'boot')
      .split(/\s+/);
    this.#spawn(unit, words);
  }

  #spawn(name: string, argv: readonly string[]): void {
    const namespace = this.#cluster.network.namespaceOf(station);
    const log = openSync(join(this.folder, `${name}.log`), 'a');
    const env = {...process.env, CREDENTIALS_DIRECTORY: join(this.folder, 'witness')};
    const stdio = ['ignore', log, log] as const;
    const child = spawn('ip', ['netns', 'exec', namespace, ...argv], {stdio: [...stdio], env});
    // In a group of the run: its sweep ends the process.
    writeFileSync(freezer(namespace).procsFile, String(child.pid));
    this.#children.set(name, child);
  }
}
