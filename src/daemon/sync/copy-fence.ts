/**
 * Answers DRBD's fence-peer handler.
 *
 * When DRBD loses the connection to its peer, it suspends all writes and runs `ha hook drbd
 * fence-peer`. The daemon lets DRBD resume writing in these cases:
 * - For a volume on a lease alone, the replication record has dropped the peer's replica.
 * - The peer's daemon has marked its replica as outdated.
 * - There is proof that the service no longer runs on the peer.
 */

import {setTimeout as sleep} from 'node:timers/promises';
import type {DrbdDisk} from '../../drivers/disk/drbd/type.ts';
import type {ClusterConfig, ServiceConfig} from '../../config/types.ts';
import type {PeerClient} from '../../operator/control/io/peer-client.ts';
import type {Exchange} from '../../operator/control/io/session.ts';
import {type Request} from '../../operator/control/types.ts';
import type {DriverRegistry} from '../../drivers/registry.ts';
import type {DriverContext} from '../../failover/types.ts';
import type {Answer, Command} from '../../state/commands.ts';
import {isCopyFate, type CopyFate} from '../../base/common/copy-fate.ts';
import {formatDuration} from '../../base/common/duration.ts';
import {exitCodes} from '../../base/common/exit-codes.ts';
import {isSameHost, type NodeName, type ServiceName} from '../../base/common/ids.ts';
import type {ServiceState} from '../../base/common/words.ts';
import type {Log} from '../log/log.ts';
import {askPeer, type PeerAnswer} from '../peers/ask-peer.ts';
import {Deadline} from '../../base/os/deadline.ts';

export interface CopyFencePorts {
  readonly node: NodeName;
  readonly log: Pick<Log, 'info' | 'warn' | 'error'>;
  readonly registry: Pick<DriverRegistry, 'outdateCopy' | 'copyPart' | 'isCopyWritten'>;
  config(): ClusterConfig;
  /** Returns the state of the service on this node. */
  stateOf(service: ServiceName): ServiceState;
  peer(node: NodeName): Pick<PeerClient, 'connected' | 'request' | 'forget'> | null;
  command(command: Command, actor: string): Promise<Answer>;
}

export type FenceRequest = Extract<Request, {readonly op: 'fence-copy'}>;
type OutdateRequest = Extract<Request, {readonly op: 'outdate-copy'}>;

/**
 * The daemon must answer DRBD's fence-peer call within this many ms. drbdadm gives up after 10
 * minutes.
 */
const frozenMsMax = 9 * 60_000;
const pauseMs = 500;
/** The pause while a new replication record is being stored, which usually takes a few ms. */
const recordPauseMs = 50;
/**
 * Timeouts for marking a DRBD replica as outdated. `markMs` applies on the node that marks its
 * replica. `answerMs` is how long the requesting node waits for that node's answer.
 */
const markMs = 5_000;
const answerMs = 7_000;

/** States of a service in which this node writes to its DRBD replica, or will do so soon. */
const writing: readonly ServiceState[] = ['STARTING', 'STARTED', 'FROZEN_START', 'STOPPING'];
/**
 * States of a service in which a call of fence-peer means that DRBD is promoting this node to
 * primary while it is disconnected. (DRBD also calls fence-peer when a primary loses its peer.)
 *
 * If the daemon can not show at once that the peer is off or outdated, it refuses the promotion
 * instead of waiting. That is harmless: no application is writing yet, and the start can be
 * retried.
 */
const promoting: readonly ServiceState[] = [
  'STARTING',
  'STOPPED',
  'START_READY',
  'START_FAILED',
  'FROZEN_STOP',
];

interface Found {
  readonly service: ServiceConfig;
  readonly resource: DrbdDisk;
}

export class CopyFence {
  readonly #ports: CopyFencePorts;

  constructor(ports: CopyFencePorts) {
    this.#ports = ports;
  }

  async serve(
    request: FenceRequest | OutdateRequest,
    exchange: Exchange,
    peer: NodeName | null,
  ): Promise<void> {
    if (request.op === 'fence-copy') await this.#fence(request, exchange);
    else await this.#outdate(request, peer ?? this.#ports.node, exchange);
  }

  async #fence(request: FenceRequest, exchange: Exchange): Promise<void> {
    const {disk, peers} = request;
    const found = this.#find(disk);
    if (found === null)
      return end(exchange, null, `no service of this node uses the DRBD resource ${disk}`);
    const {name, nodes} = found.service;
    const without = await this.#unneeded(found, peers);
    if (without !== null) {
      this.#ports.log.info({reason: 'copy-outdated', service: name}, `${disk}: ${without}`);
      end(exchange, 'outdated', without);
      return this.#lookAgain(name);
    }
    const others = nodes.filter((node) => node !== this.#ports.node);
    const named = others.filter((node) => peers.some((peer) => isSameHost(node, peer)));
    const [other, ...more] = peers.length === 0 ? others : named;
    if (other === undefined || more.length > 0) {
      const said = peers.length === 0 ? 'no peer' : peers.join(' ');
      return end(
        exchange,
        null,
        `cannot identify the disconnected DRBD peer: DRBD reports ${said}, but the ` +
          `nodes of ${name} are ${nodes.join(' ')}`,
      );
    }
    await this.#settle({found, disk, service: name, other}, exchange);
  }

  /**
   * Checks whether the disconnected host needs no fencing, because it is diskless or never runs the
   * service. If so, returns that reason as text. Returns null if fencing may be needed.
   */
  async #unneeded(found: Found, peers: readonly string[]): Promise<string | null> {
    const [name, ...more] = peers;
    if (name === undefined || more.length > 0) return null;
    const about = {name, context: contextOf(found)};
    const part = await this.#ports.registry.copyPart(found.resource, about);
    if (part === 'client') return `${name} has no disk, so there is no replica to mark as outdated`;
    if (part !== 'replica') return null;
    return (
      `${found.service.name} never runs on ${name}, so an outdated replica on that host ` +
      'does no harm'
    );
  }

  /** Marks this node's replica as outdated, because another node continues to write without it. */
  async #outdate({disk}: OutdateRequest, asker: NodeName, exchange: Exchange): Promise<void> {
    const found = this.#find(disk);
    if (found === null)
      return end(exchange, null, `no service here uses the DRBD resource ${disk}`);
    const {log, registry} = this.#ports;
    const {fate, detail} = await registry.outdateCopy(found.resource, contextOf(found));
    const text =
      `${asker} asked this node to mark its replica of ${disk} as outdated, so that ${asker} ` +
      `can keep writing. Result: ${detail}`;
    log.warn({reason: 'copy-outdated', service: found.service.name}, text);
    end(exchange, fate, detail);
  }

  #find(disk: string): Found | null {
    const {services} = this.#ports.config();
    for (const service of services) {
      if (!service.nodes.includes(this.#ports.node)) continue;
      for (const resource of service.resources) {
        const isMeant = resource.type === 'disk.drbd' && resource.name === disk;
        if (isMeant && !resource.disabled) return {service, resource};
      }
    }
    return null;
  }

  async #settle(cut: Cut, exchange: Exchange): Promise<void> {
    const {disk, service, other} = cut;
    const {log} = this.#ports;
    const where = {reason: 'copy-outdated', service} as const;
    const sinceMs = performance.now();
    let isGone = false;
    let isTold = false;
    exchange.onGone(() => (isGone = true));
    for (;;) {
      const {fate, why, isRecording = false} = await this.#ask(cut);
      if (fate !== null) {
        const isWritten = fate === 'primary';
        const what = isWritten
          ? `${other} is writing to its replica of ${disk}, so this node gives up the primary role`
          : `writes to ${disk} continue without the replica on ${other}`;
        const text = `${what}: ${why}`;
        log[isWritten ? 'error' : 'info'](where, text);
        end(exchange, fate, text);
        return this.#lookAgain(service);
      }
      const waitedMs = performance.now() - sinceMs;
      const isPromotion = !isRecording && promoting.includes(this.#ports.stateOf(service));
      if (isPromotion || isGone || waitedMs >= frozenMsMax) {
        const resume = isPromotion
          ? ''
          : `. Once ${other} is powered off, run: drbdadm resume-io ${disk}`;
        const within = isPromotion ? '' : ` (this node waited ${formatDuration(waitedMs)})`;
        const text =
          `writes to ${disk} are not allowed${within}. DRBD needs confirmation that ` +
          `${other} is powered off, or that the replica on ${other} is marked as outdated. ` +
          `Neither is confirmed: ${why}${resume}`;
        log.error(where, text);
        return end(exchange, null, text);
      }
      if (isRecording && waitedMs < 4 * pauseMs) {
        await sleep(recordPauseMs);
        continue;
      }
      if (!isTold) {
        const way = `If ${other} is powered off, run: ha confirm-dead ${other} --i-have-checked`;
        log.warn(
          where,
          `${disk}: writes are blocked until ${other} is powered off or the replica on ` +
            `${other} is marked as outdated. Neither is confirmed yet: ${why}. ${way}`,
        );
        isTold = true;
      }
      exchange.reply({kind: 'progress', text: why});
      await sleep(pauseMs);
    }
  }

  /**
   * Probes the service after a fence-peer call was answered. The engine must learn that the peer's
   * replica is now outdated before it next decides to move the service. The probe is delayed
   * briefly, because DRBD reports the new state only after `ha hook` has exited.
   */
  async #lookAgain(service: ServiceName): Promise<void> {
    await sleep(pauseMs);
    await this.#ports.command({verb: 'probe', service}, 'hook drbd');
  }

  /**
   * True if this node writes to its replica. The service state normally shows this. DRBD is asked
   * only if that state is unknown, as it is right after a daemon restart.
   */
  async #writes({found, service}: Cut): Promise<boolean> {
    const state = this.#ports.stateOf(service);
    if (state !== 'UNKNOWN') return writing.includes(state);
    return this.#ports.registry.isCopyWritten(found.resource, contextOf(found));
  }

  /**
   * Tries to make it safe for DRBD to continue without its peer. First looks for proof that the
   * service does not run on the peer; this needs no answer from the peer. Without proof, asks the
   * peer to mark its replica as outdated, but only if this node is the writer.
   */
  async #ask(cut: Cut): Promise<{fate: CopyFate | null; why: string; isRecording?: boolean}> {
    const {disk, service, other} = cut;
    const writes = await this.#writes(cut);
    const question = {verb: 'vouch', service, node: other, writes} as const;
    const vouched = await this.#ports.command(question, 'hook drbd');
    if (vouched.exit === exitCodes.done) return {fate: 'off', why: vouched.text};
    if (vouched.exit === exitCodes.busy) return {fate: null, why: vouched.text, isRecording: true};
    const client = this.#ports.peer(other);
    // Do not ask the peer to mark its replica as outdated unless we are connected to the peer and
    // this node is the one that writes the data.
    if (client?.connected !== true || !writes) {
      return {fate: null, why: vouched.text};
    }
    const asking = {deadline: Deadline.in(answerMs), actor: 'hook drbd'};
    const asked = await askPeer(this.#ports, other, {op: 'outdate-copy', disk}, asking);
    return {fate: fateIn(asked), why: `${vouched.text}; ${other}: ${asked.text}`};
  }
}

/** The context for a driver call that is not part of a start or stop. */
function contextOf({service}: Found): DriverContext {
  const {signal} = new AbortController();
  return {service, epoch: 0, deadlineMs: markMs, signal, log: () => undefined};
}

interface Cut {
  readonly found: Found;
  readonly disk: string;
  readonly service: ServiceName;
  readonly other: NodeName;
}

function fateIn({data}: PeerAnswer): CopyFate | null {
  const fate = (data as {fate?: unknown} | null)?.fate;
  return isCopyFate(fate) ? fate : null;
}

function end(exchange: Exchange, fate: CopyFate | null, text: string): void {
  const exit = fate === null ? exitCodes.noProof : exitCodes.done;
  exchange.reply({kind: 'end', exit, text, data: {fate}});
}
