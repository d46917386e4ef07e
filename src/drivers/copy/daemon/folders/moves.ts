/**
 * Moves copied folders with their service. After a planned stop the last changes are sent, and a
 * node that did not get them refuses to start the service. A takeover after a failure loses the
 * changes since the last transfer, so it needs `auto_takeover` or `--force`. What only the failed
 * node has stays on that node.
 */

import {copyReceivers} from '../../../../base/common/copy-receivers.ts';
import {neverWholeText} from '../../scheduled.ts';
import {refused, type Untimed} from '../../../kit/outcome.ts';
import type {DriverContext} from '../../../../failover/types.ts';
import {exitCodes} from '../../../../base/common/exit-codes.ts';
import type {NodeName, ServiceName} from '../../../../base/common/ids.ts';
import type {ReasonCode} from '../../../../base/common/reasons.ts';
import {isWhole, judgePromotion, type Promotion} from '../../zfs/rules/judge-promotion.ts';
import {copyTargets} from '../copy-targets.ts';
import type {End} from '../../../../daemon/sync/ports.ts';
import {homeOf, placeOf} from './inspect.ts';
import {keyOf, type FolderCopy, type FolderPorts} from './ports.ts';
import type {CopyRecord} from './records.ts';
import type {FolderStanding} from './standing.ts';

export interface MovePorts {
  /** Why the service is in its present state on this node. */
  readonly reasonOf: (service: ServiceName) => ReasonCode | null;
  /** The nodes whose heartbeats arrive. */
  readonly heardNodes: (service: ServiceName) => readonly NodeName[];
  /** The epoch in which the service is up on any node, or 0. */
  readonly startedEpoch: (service: ServiceName) => number;
}

/** The stops that somebody has asked for. */
const planned: ReadonlySet<ReasonCode | null> = new Set<ReasonCode>([
  'operator-order',
  'node-drained',
  'shutdown',
  'clients-elsewhere',
  'failback',
]);
/**
 * The failures after which a last transfer is tried. After the others, such as a lost lease, the
 * stop must not wait, and another node may already have newer data.
 */
const unhurried: ReadonlySet<ReasonCode | null> = new Set<ReasonCode>([
  'resource-failed',
  'monitor-freezestop',
]);

/** A node that does not know the question or the resource has no record of a run. */
const unaware: readonly number[] = [exitCodes.usage, exitCodes.noSuch];

type SendLast = (targets: readonly NodeName[]) => Promise<readonly End[]>;

export class FolderMoves {
  readonly #ports: FolderPorts & MovePorts;
  readonly #standing: FolderStanding;

  constructor(ports: FolderPorts & MovePorts, standing: FolderStanding) {
    this.#ports = ports;
    this.#standing = standing;
  }

  /** Call this when the service is up here. A start that fails does not count as a run. */
  noteRun(copy: FolderCopy, epoch: number): Promise<void> {
    // A refusal was about the files that the service now runs on.
    const {status} = this.#ports;
    if (status.refusalOf(keyOf(copy)) !== undefined) status.noteFault(keyOf(copy), null);
    const run = {ran: epoch, end: 'kept', due: 0, isOwn: true} as const;
    return this.#ports.records.change(keyOf(copy), () => run);
  }

  /** Forgets an announced last transfer once the service runs again: it was no move after all. */
  async forgetDue(copy: FolderCopy): Promise<void> {
    const {records, startedEpoch} = this.#ports;
    const {due} = await records.of(keyOf(copy));
    if (due === 0 || startedEpoch(copy.service.name) <= due) return;
    await records.change(keyOf(copy), () => ({due: 0}));
  }

  async start(copy: FolderCopy, context: DriverContext, autoTakeover: boolean): Promise<Untimed> {
    const {records, node} = this.#ports;
    const {service, resource} = copy;
    const from = context.forced === true ? null : await this.#standing.neverFrom(copy);
    if (from !== null) {
      return refused(
        neverWholeText(resource.dst, this.#standing.scheduled(copy), from),
        'outdated',
      );
    }
    const record = await records.of(keyOf(copy));
    const lack = await this.#lack(copy, record, context);
    if (lack !== null && context.forced !== true) {
      return refused(
        `${lack}. To keep all data, let ${service.name} run where it ran last, and repeat ` +
          `the move when this succeeds: ha sync update ${service.name} --rid ${resource.rid}. ` +
          'To continue without those changes, run: ' +
          `ha start ${service.name} --node ${node} --force`,
      );
    }
    const loss = lack === null ? await this.#judgeLoss(copy, context, autoTakeover) : null;
    if (loss?.ok === false) return refused(loss.text, 'outdated');
    if (loss !== null) context.log(loss.text);
    // From now on, changes are the service's, even if a transfer has never said that it ended.
    const nowMs = Date.now();
    await records
      .change(keyOf(copy), ({folders, ran, sinceMs}) => ({
        folders: folders.map((one) => ({...one, cleanMs: Math.min(one.cleanMs, nowMs)})),
        sinceMs: ran > 0 && isWhole(context.epoch, ran) ? sinceMs : nowMs,
      }))
      .catch((error: unknown) => context.log(`the start was not recorded: ${String(error)}`));
    const detail =
      lack === null
        ? (loss?.text ?? "using this node's files")
        : `${lack}; the operator has accepted this`;
    return {kind: 'done', detail, untouched: true};
  }

  /** Returns what became of the last changes. Whatever happens, the stop goes on. */
  async stop(copy: FolderCopy, context: DriverContext, send: SendLast): Promise<string> {
    const {records, node, reasonOf, heardNodes, tell} = this.#ports;
    const {epoch, signal, stillRuns} = context;
    const key = keyOf(copy);
    const {name} = copy.service;
    const {ran, end} = await records.of(key);
    if (ran !== epoch || end !== 'kept') return 'nothing to send: the service did not run here';
    if (stillRuns === true) return 'nothing was sent, because the service may still be writing';
    const reason = reasonOf(name);
    if (!planned.has(reason)) {
      await records.change(key, () => ({end: 'given-up'}));
      if (!unhurried.has(reason)) return 'nothing was sent, because this stop cannot wait';
    }
    const heard = heardNodes(name);
    const targets = heard.filter((one) => copyTargets(copy, 'all', node).includes(one));
    if (targets.length === 0) return 'nothing was sent, because no receiver is up';
    if (planned.has(reason)) {
      await Promise.all(targets.map((one) => tell(copy, one, {kind: 'last', epoch}, signal)));
    }
    const ends = await send(targets);
    if (planned.has(reason) && ends.some(({exit}) => exit === exitCodes.done)) {
      await records.change(key, () => ({end: 'sent'}));
    }
    return ends.map(({text}) => text).join('; ');
  }

  /** Decides on a start without the last writes of a failed run. Null if none are missing. */
  async #judgeLoss(
    copy: FolderCopy,
    {forced = false}: DriverContext,
    autoTakeover: boolean,
  ): Promise<Promotion | null> {
    const missed = await this.#standing.missed(copy);
    if (missed === null) return null;
    return judgePromotion({
      service: copy.service.name,
      node: this.#ports.node,
      dataset: missed.path,
      wasOriginal: missed.asOfMs === null,
      asOfMs: missed.asOfMs ?? 0,
      nowMs: Date.now(),
      forced,
      allowed: autoTakeover,
      maxDelayMs: copy.resource.maxDelayMs,
    });
  }

  /** Says why this node may lack writes that a move should have brought. Null if it does not. */
  async #lack(
    copy: FolderCopy,
    record: CopyRecord,
    {epoch, gone = [], signal}: DriverContext,
  ): Promise<string | null> {
    const {node, tell, heardNodes} = this.#ports;
    const {service, resource} = copy;
    const paths = [homeOf(resource) ?? resource.dst, resource.dst];
    const places = await Promise.all(paths.map(placeOf));
    const here = record.folders.filter(({place}) => places.includes(place));
    const has = Math.max(record.ran, ...here.map(({whole}) => whole));
    const what = `${resource.src.join(' ')} on ${node}`;
    const writer = await this.#standing.divergedFrom(copy);
    if (record.due > has) return `${what} lacks the last changes: their transfer did not succeed`;
    if (writer !== null) return `${what} has changes of its own, and lacks those of ${writer}`;
    if (gone.length > 0 || isWhole(epoch, has)) return null;
    const sendsHere = (from: NodeName): boolean =>
      copyReceivers(service, {targets: resource.targets, from}).includes(node);
    const others = heardNodes(service.name).filter(
      (one) => one !== node && service.nodes.includes(one),
    );
    if (!others.some(sendsHere)) return null;
    const runs = await Promise.all(
      others.map(async (from) => {
        const {exit, text, data} = await tell(copy, from, {kind: 'ran'}, signal);
        const {ran = 0, end} = (data ?? {}) as Partial<CopyRecord>;
        const isSilent = exit !== exitCodes.done && !unaware.includes(exit);
        return {from, ran, end, silence: isSilent ? text : null};
      }),
    );
    const last = runs.reduce((one, other) => (other.ran > one.ran ? other : one));
    const silent = runs.find(({from, silence}) => silence !== null && sendsHere(from));
    if (silent !== undefined && !isWhole(epoch, last.ran)) {
      return `${what} may lack changes of ${silent.from}: ${silent.silence}`;
    }
    if (last.ran <= has || last.end === 'given-up' || !sendsHere(last.from)) return null;
    return `${what} lacks the last changes of ${last.from}`;
  }
}
