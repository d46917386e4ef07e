/**
 * Three nodes with a folder and a state directory each, the real rsync, and the daemon's own code
 * for copies. A script stands for ssh, and a function call for the connection between daemons.
 */

import {mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync} from 'node:fs';
import {tmpdir} from 'node:os';
import {dirname, join} from 'node:path';
import type {PeerClient} from '../../../src/operator/control/io/peer-client.ts';
import type {Reply} from '../../../src/operator/control/io/session.ts';
import type {Request} from '../../../src/operator/control/types.ts';
import {DataCopies} from '../../../src/drivers/copy/daemon/data-copies.ts';
import {lateCopies} from '../../../src/daemon/sync/late-copies.ts';
import type {End} from '../../../src/daemon/sync/ports.ts';
import {createRegistry, type DriverRegistry} from '../../drivers/all-drivers.ts';
import type {Grounds} from '../../../src/failover/grounds.ts';
import type {DriverContext, StepOutcome} from '../../../src/failover/types.ts';
import {type NodeName, nodeName} from '../../../src/base/common/ids.ts';
import type {KeptCopy} from '../../../src/base/common/overwrite.ts';
import type {HandOverResource} from '../../../src/drivers/copy/rsync/type.ts';
import type {Readiness} from '../../../src/base/common/readiness.ts';
import type {ReasonCode} from '../../../src/base/common/reasons.ts';
import {accept} from '../../config/support.ts';

const names = ['node1', 'node2', 'node3'];

export class FolderRig {
  readonly base = mkdtempSync(join(tmpdir(), 'ha-folders-'));
  /** The nodes that are off. */
  off: readonly string[] = ['node3'];
  /** Lines for the section, and after it. `HOME` stands for the node's folder. */
  keys = 'target = nodes';
  dst = 'HOME';
  autoTakeover = 'yes';
  sites = 'nodes = node1 node2 node3';
  /** The nodes that have asked for a new check of their readiness. */
  readonly rechecks: string[] = [];
  /** Runs before a receiver hears that a transfer is done. */
  beforeDone?: () => Promise<unknown>;
  #owner: string | null = null;
  #epoch = 0;
  /** What the record of each node says. */
  readonly #runs = new Map<string, {node: NodeName; epoch: number}>();
  #reason: ReasonCode | null = null;
  readonly #nodes = new Map<string, {copies: DataCopies; registry: DriverRegistry}>();

  constructor() {
    for (const name of names) {
      for (const kind of ['data', 'state'])
        mkdirSync(join(this.base, kind, name), {recursive: true});
    }
    const shell = `#!/bin/sh
      node=$1; shift; [ ! -e ${this.base}/closed ] || exit 255
      if [ -e ${this.base}/cut ] && ! echo "$*" | grep -q -e --existing; then
        : >${this.base}/data/$node/half; exit 12
      fi
      exec $(echo "$@" | sed "s,/data/node.,/data/$node,g")\n`;
    writeFileSync(join(this.base, 'shell'), shell, {mode: 0o755});
  }

  folder = (node: string): string => join(this.base, 'data', node);

  write(node: string, files: Readonly<Record<string, string>>): void {
    for (const [name, text] of Object.entries(files)) {
      mkdirSync(dirname(join(this.folder(node), name)), {recursive: true});
      writeFileSync(join(this.folder(node), name), text);
    }
  }

  files(node: string): Record<string, string> {
    const all = readdirSync(this.folder(node), {recursive: true, withFileTypes: true});
    const paths = all.filter((one) => one.isFile()).map((one) => join(one.parentPath, one.name));
    const nameOf = (path: string): string => path.slice(this.folder(node).length + 1);
    return Object.fromEntries(paths.map((path) => [nameOf(path), readFileSync(path, 'utf8')]));
  }

  setSsh(state: 'open' | 'closed'): void {
    if (state === 'closed') writeFileSync(join(this.base, 'closed'), '');
    else rmSync(join(this.base, 'closed'));
  }

  /** From now on each transfer breaks off when it has brought one file. */
  cutTransfers(): void {
    writeFileSync(join(this.base, 'cut'), '');
  }

  async start(node: string, grounds: Grounds = {}): Promise<StepOutcome['kind']> {
    this.#epoch += 1;
    const {kind} = await this.#act(node, 'start', grounds);
    if (kind !== 'done') return kind;
    this.#owner = node;
    for (const name of names.filter((one) => !this.off.includes(one))) {
      await (await this.#of(name)).noteUse();
      this.#runs.set(name, {node: nodeName(node), epoch: this.#epoch});
    }
    return kind;
  }

  async stop(node: string, reason: ReasonCode, grounds: Grounds = {}): Promise<string> {
    [this.#owner, this.#reason] = [null, reason];
    return (await this.#act(node, 'stop', grounds)).kind;
  }

  /** The active node fails, `node` takes over, and the other one comes back. */
  async takeOver(node: string, grounds: Grounds = {}): Promise<void> {
    const failed = this.#owner!;
    await this.reboot(failed);
    this.#owner = null;
    const kind = await this.start(node, {gone: [nodeName(failed)], ...grounds});
    if (kind !== 'done') throw new Error(`${node} did not take over`);
  }

  /** The next daemon knows only what is in the state directory, without the file `lost`. */
  async reboot(node: string, lost?: string): Promise<void> {
    await this.#nodes.get(node)?.copies.close();
    this.#nodes.delete(node);
    if (lost !== undefined) rmSync(join(this.base, 'state', node, lost));
  }

  async sync(how: 'update' | 'list' | 'force' = 'update'): Promise<End> {
    const copies = await this.#of(this.#owner!);
    const verb = how === 'update' ? how : 'resync';
    return copies.run(copies.all()[0]!, verb, {dryRun: how === 'list', force: how === 'force'});
  }

  async ready(node: string): Promise<Readiness> {
    const {driver, resource, context} = await this.#handOver(node);
    return driver.ready(resource, {...context, isElsewhere: true});
  }

  /** What the probe of the section reports as kept on that node. */
  async kept(node: string): Promise<readonly KeptCopy[]> {
    const {resource, context} = await this.#handOver(node);
    const {copy} = resource as HandOverResource;
    return (await this.#nodes.get(node)!.registry.driverFor(copy).probe(copy, context)).kept ?? [];
  }

  /** The replication record names `node` as the last writer, although its start has failed. */
  recordFailedStart(node: string): void {
    this.#runs.set(node, {node: nodeName(node), epoch: this.#epoch});
  }

  /** `node` hears the record of `other`. */
  meet(node: string, other: string): void {
    this.#runs.set(node, this.#runs.get(other)!);
  }

  /** The refusals on a node's status, and the remedies of their alarms. */
  async refusals(node: string): Promise<readonly string[]> {
    const views = (await this.#of(node)).views();
    const kinds = views.flatMap(({lags = []}) => lags.flatMap(({refusal}) => refusal ?? []));
    const alarms = lateCopies(views).filter(({code}) => code === 'COPY_REFUSED');
    return [...kinds, ...alarms.map(({remedies}) => remedies[0]!)];
  }

  async remove(): Promise<void> {
    for (const name of names) await this.reboot(name);
    rmSync(this.base, {recursive: true, force: true});
  }

  async #act(node: string, action: 'start' | 'stop', grounds: Grounds): Promise<StepOutcome> {
    const {driver, resource, context} = await this.#handOver(node);
    return driver[action](resource, {...context, ...grounds});
  }

  async #handOver(node: string) {
    const {service} = (await this.#of(node)).all()[0]!;
    const resource = service.resources.find(({type}) => type === 'fs.handover')!;
    const {signal} = new AbortController();
    const context: DriverContext = {
      service,
      epoch: this.#epoch,
      deadlineMs: 60_000,
      signal,
      log: () => undefined,
    };
    const driver = this.#nodes.get(node)!.registry.driverFor(resource);
    return {driver, resource, context};
  }

  async #of(name: string): Promise<DataCopies> {
    const known = this.#nodes.get(name);
    if (known !== undefined) return known.copies;
    const [node, home] = [nodeName(name), this.folder(name)];
    const text =
      `[DEFAULT]\n${this.sites}\n[app#1]\nstart = /bin/true\n[sync#1]\nsrc = HOME/\n` +
      `dst = ${this.dst}\noptions = -q -e ${this.base}/shell\n` +
      `auto_takeover = ${this.autoTakeover}\n${this.keys}\n`;
    const cluster = '[cluster]\nnodes = node1 node2 node3\n[hb#1]\ntype = multicast\niface = e0\n';
    const config = accept({'cluster.conf': cluster, 'web.conf': text.replaceAll('HOME', home)});
    const registry = createRegistry({node, folders: () => copies});
    const state = join(this.base, 'state', name);
    const recheck = (): void => void this.rechecks.push(name);
    const lastRun = () => {
      const owner = this.#owner === null ? undefined : this.#runs.get(this.#owner);
      const run = owner ?? this.#runs.get(name);
      return run === undefined
        ? null
        : {...run, upMs: owner === undefined ? null : 0, isAhead: false};
    };
    const copies: DataCopies = new DataCopies({
      ...registry,
      node,
      directory: this.base,
      state,
      lastRun,
      recheck,
      saysReady: () => false,
      give: () => undefined,
      wallMs: () => Date.now(),
      config: () => config,
      mayRun: () => this.#owner === name,
      isUp: () => this.#owner === name,
      ownerOf: () => (this.#owner === null ? null : nodeName(this.#owner)),
      epochOf: () => this.#epoch,
      reasonOf: () => this.#reason,
      heardNodes: () => names.filter((one) => !this.off.includes(one)).map((one) => nodeName(one)),
      startedEpoch: () => (this.#owner === null ? 0 : this.#epoch),
      peer: (other) => (this.off.includes(other) ? null : this.#client(name, other)),
      log: () => undefined,
      news: {take: () => undefined},
      look: async () => ({state: 'up', partial: false, verifiable: true, resources: []}),
    });
    this.#nodes.set(name, {copies, registry});
    await copies.load();
    return copies;
  }

  #client(from: string, to: string): PeerClient {
    const answer = async (asked: Request): Promise<End & {readonly data: unknown}> => {
      const copies = await this.#of(to);
      const sender = nodeName(from);
      if (asked.op === 'copy-done') await this.beforeDone?.();
      if (asked.op === 'copy-ready' || asked.op === 'copy-done')
        return copies.answer(asked, sender);
      if (asked.op !== 'copy-folder') {
        return {exit: 2, text: 'unknown op', data: null};
      }
      const step = 'dst' in asked.step ? {...asked.step, dst: this.folder(to)} : asked.step;
      return copies.answer({...asked, step}, sender);
    };
    const request = (asked: Request, listener: (reply: Reply) => void): void =>
      void answer(asked).then((end) => listener({kind: 'end', ...end}));
    return {request} as unknown as PeerClient;
  }
}
