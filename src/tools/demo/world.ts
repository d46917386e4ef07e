/**
 * The environment of the demo: two nodes in one directory, and a client. All of it is removed at
 * the end, even after an error.
 */

import {copyFile, readFile, rm} from 'node:fs/promises';
import {join} from 'node:path';
import {setTimeout as sleep} from 'node:timers/promises';
import {system} from '../../base/os/system.ts';
import type {RecordEntry} from '../../state/effects.ts';
import {HttpWatch} from './http-watch.ts';
import {demoNodes, freezeOnStart, type DemoNodeName, type DemoPaths} from './layout.ts';
import {kill, readPid, type DemoNode} from './node.ts';
import {hangMs} from './patience.ts';
import type {NodeSight, Sight} from './sight.ts';
import type {ProcessLine} from '../../base/os/parts/processes.ts';

const endMs = 60_000;
const lookMs = 50;
/** Limits the memory of a demo that is left running. A step adds far fewer records. */
const journalMax = 1_000;

export interface WorldOptions {
  readonly paths: DemoPaths;
  readonly nodes: Readonly<Record<DemoNodeName, DemoNode>>;
  readonly webPort: number;
}

export class World {
  readonly #paths: DemoPaths;
  readonly #nodes: WorldOptions['nodes'];
  readonly #http: HttpWatch;
  #closed = false;
  readonly #journal: Record<DemoNodeName, readonly RecordEntry[]> = {node1: [], node2: []};

  constructor(options: WorldOptions) {
    this.#paths = options.paths;
    this.#nodes = options.nodes;
    this.#http = new HttpWatch(options.webPort);
  }

  /** Creates one key for both nodes with `ha init`, as on a real cluster. */
  async makeSecret(): Promise<void> {
    await this.ha('node1', ['init', '--nodes', demoNodes.join(',')]);
    const [source, target] = demoNodes.map((name) =>
      join(this.#nodes[name].paths.conf, 'secret.key'),
    );
    await copyFile(source ?? '', target ?? '');
  }

  /** Forgets what was observed so far. This is called before each action of the demo. */
  async mark(): Promise<void> {
    for (const name of demoNodes) {
      await this.#nodes[name].news();
      this.#journal[name] = [];
    }
    this.#http.mark();
  }

  async look(): Promise<Sight> {
    const [table, node1, node2] = await Promise.all([
      this.#processes(),
      this.#ask('node1'),
      this.#ask('node2'),
    ]);
    const nodes = {node1: node1(table), node2: node2(table)};
    return {http: this.#http.seen, nodes};
  }

  /**
   * Returns the demo's processes, found by their command lines. A command line is briefly empty
   * during an exec. So if a running daemon is not found, the process table is read again.
   */
  async #processes(): Promise<readonly ProcessLine[]> {
    const table = await processesNaming(this.#paths.directory);
    const pids = demoNodes.flatMap((name) => this.#nodes[name].pid ?? []);
    const isWhole = pids.every((pid) => table.some((line) => line.pid === pid));
    return isWhole ? table : processesNaming(this.#paths.directory);
  }

  /** Starts the daemon and waits until it answers. */
  async startDaemon(name: DemoNodeName): Promise<void> {
    const node = this.#nodes[name];
    if (this.#closed) throw new Error('the demo is over');
    await node.start();
    const deadlineMs = performance.now() + hangMs;
    for (;;) {
      const isLast = performance.now() > deadlineMs;
      if ((await node.view()) !== null) return;
      if (node.ended !== null) throw new Error(await this.#obituary(node, node.ended.how));
      if (isLast) throw new Error(await this.#obituary(node, `no answer in ${hangMs / 1_000} s`));
      await sleep(lookMs);
    }
  }

  /** Starts both daemons so that the service starts on neither node. */
  async startFrozen(): Promise<void> {
    // Start the daemon of node1 first, and then freeze the service there. The service can not start
    // in between, because node1 waits until it hears node2 or has proof that node2 is down.
    await this.startDaemon('node1');
    await this.#nodes.node1.freezeStop('the demo begins');
    // node2 would start the service as soon as it hears that node1 does not run it. So node2 is
    // configured to freeze the service at startup.
    const unset = await freezeOnStart(this.#nodes.node2.paths);
    await this.startDaemon('node2');
    await unset();
  }

  /** Restarts daemons that ended more than `afterMs` ago, as a service manager does. */
  async revive(afterMs: number): Promise<void> {
    for (const name of demoNodes) {
      const node = this.#nodes[name];
      if (node.ended === null || performance.now() - node.ended.atMs <= afterMs) continue;
      // The user may have started the daemon by hand in the meantime.
      await node.view();
      if ((await answeredDaemon(node)) === null) await this.startDaemon(name);
    }
  }

  /**
   * Runs an `ha` command on a node. If the command fails, throws an error with the output of the
   * command.
   */
  async ha(name: DemoNodeName, args: readonly string[]): Promise<void> {
    const {exit, text} = await this.#nodes[name].ha(args);
    if (exit === 0) return;
    const command = `ha ${args.join(' ')}`;
    throw new Error(`"${command}" failed on ${name} with exit code ${exit}: ${text}`);
  }

  /** Kills the daemon, its children, its guard and the service, as a power failure would. */
  async killNode(name: DemoNodeName): Promise<void> {
    const node = this.#nodes[name];
    // All processes are looked up first and then killed at once. Otherwise, on a busy machine, the
    // other node could take over while this node's web server still holds the port.
    const [others, webPid] = await Promise.all([outsideGroup(node), readPid(node.paths.webPid)]);
    node.kill();
    for (const pid of others) kill(pid);
    if (webPid !== null) kill(webPid);
  }

  /** Last lines of the node's log, for the report of a failure. */
  async logOf(name: DemoNodeName, lines: number): Promise<readonly string[]> {
    const text = await readFile(this.#nodes[name].paths.log, 'utf8').catch(() => '');
    return text.trimEnd().split('\n').slice(-lines);
  }

  /** Ends everything that was started and removes the folder. Safe to call twice. */
  async close(): Promise<void> {
    this.#closed = true;
    this.#http.close();
    await Promise.all(demoNodes.map((name) => this.#killDaemon(name)));
    const deadlineMs = performance.now() + endMs;
    // Keep killing the demo's processes until two scans in a row find none. One scan is not enough,
    // because a script that is still running may start another server.
    for (let emptyLooks = 0; emptyLooks < 2 && performance.now() < deadlineMs;) {
      const left = await processesNaming(this.#paths.directory);
      emptyLooks = left.length === 0 ? emptyLooks + 1 : 0;
      for (const {pid} of left) if (pid !== process.pid) kill(pid);
      await sleep(lookMs);
    }
    // Retry the removal, because a process that was being killed may have created one more file.
    await rm(this.#paths.directory, {recursive: true, force: true, maxRetries: 5});
  }

  async #killDaemon(name: DemoNodeName): Promise<void> {
    const node = this.#nodes[name];
    // A guard that outlived its daemon for a moment would start a helper, which nobody would end.
    const others = await outsideGroup(node);
    node.kill();
    for (const pid of others) kill(pid);
  }

  async #ask(name: DemoNodeName): Promise<(table: readonly ProcessLine[]) => NodeSight> {
    const node = this.#nodes[name];
    const answeredBefore = node.answeredPid;
    const [view] = await Promise.all([node.view(), this.#readJournal(name)]);
    const byHand = node.pid === null ? await answeredDaemon(node) : null;
    return (table) => {
      const {conf, webPid} = node.paths;
      const pidsNaming = (text: string): readonly number[] =>
        table.filter(({commandLine}) => commandLine.includes(text)).map(({pid}) => pid);
      const daemonPids = byHand === null ? pidsNaming(`daemon --conf ${conf} `) : [byHand];
      return {
        name,
        daemonPids,
        hasAnswered: daemonPids.some((pid) => pid === answeredBefore),
        webPids: pidsNaming(` ${webPid}`),
        view,
        journal: this.#journal[name],
      };
    };
  }

  async #readJournal(name: DemoNodeName): Promise<void> {
    const news = await this.#nodes[name].news();
    this.#journal[name] = [...this.#journal[name], ...news].slice(-journalMax);
  }

  async #obituary(node: DemoNode, how: string): Promise<string> {
    const log = await this.logOf(node.name, 5);
    return `the daemon of ${node.name} did not start: ${how}\n${log.join('\n')}`;
  }
}

/**
 * Returns the node's processes that `DemoNode.kill` does not reach: a daemon that the user has
 * started by hand, and the guard, which outlives its daemon.
 */
async function outsideGroup(node: DemoNode): Promise<readonly number[]> {
  const byHand = node.pid === null ? await answeredDaemon(node) : null;
  const guards = (await processesNaming('ha-guard')).filter(({pid}) => pid === node.guardPid);
  return [...(byHand === null ? [] : [byHand]), ...guards.map(({pid}) => pid)];
}

/**
 * Returns the node's daemon if it has answered and still runs. A daemon that the user has started
 * by hand is found only in this way, because its command line need not name the demo's directory.
 */
async function answeredDaemon(node: DemoNode): Promise<number | null> {
  const pid = node.answeredPid;
  if (pid === null) return null;
  if ((await processesNaming('daemon')).some((line) => line.pid === pid)) return pid;
  // Forget a process that has ended, because the system may reuse its id.
  if (node.answeredPid === pid) node.answeredPid = null;
  return null;
}

/**
 * The processes whose command line contains `text`. This shows where the service really runs,
 * whatever the daemons report. Zombies are left out, because their command line is empty.
 */
async function processesNaming(text: string): Promise<readonly ProcessLine[]> {
  const lines = await system.processes.commandLines();
  return lines.filter(({commandLine}) => commandLine.includes(text));
}
