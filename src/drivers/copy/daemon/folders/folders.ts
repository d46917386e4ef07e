/**
 * Watches over the folders that rsync copies. rsync makes the receiver equal to the sender,
 * whichever has the better data, so the daemons keep track of where each folder's files came from.
 */

import type {DataCopyResource} from '../../../types.ts';
import {apart, settled} from '../../../../base/host/faults.ts';
import {printable} from '../../../../base/host/output.ts';
import type {Copier, CopyOutcome} from '../../copier.ts';
import type {DriverContext} from '../../../../failover/types.ts';
import {exitCodes} from '../../../../base/common/exit-codes.ts';
import type {FolderStep} from '../../../../base/common/folder-step.ts';
import type {NodeName} from '../../../../base/common/ids.ts';
import {verdictOnCopy} from '../../../../base/common/overwrite.ts';
import {err, ok, type Result} from '../../../../base/common/result.ts';
import type {NewNames} from '../../../../base/common/new-names.ts';
import type {DataCopy} from '../copy-targets.ts';
import {type SyncPorts} from '../../../../daemon/sync/ports.ts';
import type {ReplicaStatus} from '../replica-status.ts';
import {FolderMoves, type MovePorts} from './moves.ts';
import {isFolderCopy, type FolderAnswer, type FolderCopy, type FolderPorts} from './ports.ts';
import {FolderReceiver} from './receiver.ts';
import {FolderRecords} from './records.ts';
import {FolderSender, type Foreign, type Hindrance, type Round} from './sender.ts';
import {FolderStanding} from './standing.ts';
import {askPeer} from '../../../../daemon/peers/ask-peer.ts';
import {Deadline} from '../../../../base/os/deadline.ts';

interface Ports extends SyncPorts, MovePorts, Pick<FolderPorts, 'recheck' | 'lastRun'> {
  readonly copierOf: (resource: DataCopyResource) => Copier;
}

/** One sync of a resource to its receivers. */
export interface Sync {
  /** True if the service has stopped, so that nothing is written after this sync. */
  readonly isLast: boolean;
  /**
   * Says whether the transfer to `node` may begin. For a dry run, returns the lines that list what
   * only `--force` would destroy.
   */
  check(
    node: NodeName | null,
    context: DriverContext,
    dryRun: boolean,
  ): Promise<Result<readonly string[], Hindrance>>;
  /** Runs a transfer that `check` has allowed. `work` gets the resource with the options for it. */
  send(
    node: NodeName | null,
    context: DriverContext,
    work: (resource: DataCopyResource) => Promise<CopyOutcome>,
  ): Promise<CopyOutcome>;
}

/** How long to wait for the answer to a step that searches no folder, ms. */
const answerMs = 10_000;
/** A dry run lists at most this many files for each receiver. */
const listedMax = 200;

export class Folders {
  readonly receiver: FolderReceiver;
  readonly moves: FolderMoves;
  readonly standing: FolderStanding;
  readonly #sender: FolderSender;
  readonly #records: FolderRecords;
  readonly #ports: Ports;

  constructor(ports: Ports, status: ReplicaStatus, closing: AbortSignal) {
    this.#ports = ports;
    this.#records = new FolderRecords(ports.state);
    const tell: FolderPorts['tell'] = (...words) => this.#tell(...words);
    const shared = {...ports, records: this.#records, status, closing, tell};
    this.standing = new FolderStanding(shared);
    this.receiver = new FolderReceiver(shared);
    this.moves = new FolderMoves(shared, this.standing);
    this.#sender = new FolderSender(shared);
  }

  rename(names: NewNames): void {
    apart('saving the origin of copied directories', () => this.#records.rename(names));
  }

  /** `whole` is the epoch of the service if it has stopped, otherwise 0. */
  sync(copy: FolderCopy, whole: number): Sync {
    const {resource} = copy;
    // The round begins with the first transfer, because a trigger may provide the source.
    let begun: Promise<Result<Round, string>> | null = null;
    let round: Round;
    const keeping = new Set<NodeName | null>();
    return {
      isLast: whole > 0,
      check: async (node, context, dryRun) => {
        const source = await (begun ??= this.#sender.begin(copy));
        if (!source.ok) {
          begun = null;
          return err({exit: exitCodes.unsafe, text: source.error, refusal: 'no-source'});
        }
        round = source.value;
        const transfer = {copy, node, round, context};
        const replaced = () => this.#ports.copierOf(resource).replaced!(resource, node, context);
        const found = await this.#sender.foreign(transfer, replaced);
        if (!found.ok) return found;
        if (found.value === null) return ok([]);
        const surplus = context.forced === true ? 'given-up' : 'unknown';
        const verdict = verdictOnCopy(surplus, found.value.room);
        if (verdict === 'keep') {
          keeping.add(node);
          return ok([]);
        }
        if (dryRun) return ok(listOf(copy, found.value, this.#ports.node));
        if (verdict === 'ask') return err(await this.#sender.refuse(transfer, found.value));
        context.log(
          `because of --force, ${node ?? 'this node'} loses its own files in ${resource.dst}`,
        );
        return ok([]);
      },
      send: (node, context, work) =>
        this.#sender.send({copy, node, round, context}, {whole, keeps: keeping.has(node)}, work),
    };
  }

  answer(copy: FolderCopy, sender: NodeName, step: FolderStep): Promise<FolderAnswer> {
    return settled<FolderAnswer>(
      `keeping track of ${copy.resource.dst} on ${this.#ports.node}`,
      async () => ({
        exit: exitCodes.done,
        text: '',
        data: await this.receiver.take(copy, sender, step),
      }),
      (text) => ({exit: exitCodes.failed, text, data: null}),
    );
  }

  /** Call this when a service has changed its state on any node. `begun` have come up here. */
  async heard(
    all: readonly DataCopy[],
    begun: readonly (DataCopy & {readonly epoch: number})[],
  ): Promise<void> {
    const noting = ({service, resource}: DataCopy, work: () => Promise<void>): Promise<void> =>
      settled(`recording where ${service.name} runs`, work, (line) =>
        this.#ports.log(service.name, resource.rid, line),
      );
    await Promise.all([
      ...begun.flatMap((copy) =>
        isFolderCopy(copy) ? [noting(copy, () => this.moves.noteRun(copy, copy.epoch))] : [],
      ),
      ...all.filter(isFolderCopy).map((copy) => noting(copy, () => this.moves.forgetDue(copy))),
    ]);
  }

  close(): Promise<void> {
    return this.#records.close();
  }

  async #tell(
    copy: FolderCopy,
    node: NodeName | null,
    step: FolderStep,
    signal: AbortSignal,
  ): Promise<FolderAnswer> {
    const {service, resource} = copy;
    const question = {op: 'copy-folder', service: service.name, rid: resource.rid, step} as const;
    const cancelled = {exit: exitCodes.failed, text: 'the transfer was cancelled', data: null};
    if (node === null) {
      return Deadline.in(Infinity).race(
        this.answer(copy, this.#ports.node, step),
        cancelled,
        signal,
      );
    }
    const deadline = Deadline.in(
      answerMs + (['look', 'room'].includes(step.kind) ? resource.runMs : 0),
    );
    const answer = await askPeer(this.#ports, node, question, {deadline, signal});
    return signal.aborted ? cancelled : answer;
  }
}

function listOf(
  {service, resource}: FolderCopy,
  {why, files}: Foreign,
  own: NodeName,
): readonly string[] {
  const {names, isCut} = files;
  return [
    `these would be deleted or overwritten in ${resource.dst}, but ${why}:`,
    ...names.slice(0, listedMax).map((name) => `  ${printable(name, 200)}`),
    ...(isCut || names.length > listedMax ? ['  and more'] : []),
    'Copy any of them that you need to the active node. Then, to discard them, run: ha sync ' +
      `resync ${service.name} --rid ${resource.rid} --force --node ${own}`,
  ];
}
