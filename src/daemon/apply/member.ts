/**
 * One node's part in a change: it is locked, stages and checks the files, installs them, reloads.
 *
 * A change is decided as soon as any node has installed it. What is only staged may be dropped at
 * any time, because a node that misses the installation fetches the generation later.
 */

import {setTimeout as sleep} from 'node:timers/promises';
import {someOf} from '../../base/common/plural.ts';
import {err, messageOf, ok, type Result} from '../../base/common/result.ts';
import {settled} from '../../base/host/faults.ts';
import {exitCodes} from '../../base/common/exit-codes.ts';
import type {NodeName} from '../../base/common/ids.ts';
import type {Work} from '../../state/work.ts';
import type {End} from '../sync/ports.ts';
import {headOf} from '../files/history.ts';
import {pathsOf, type Change, type Marks} from '../files/marks.ts';
import type {Offer} from './source.ts';
import type {OwnFiles} from '../files/own-files.ts';
import {isOff, refusal, type ApplyPorts, type Refusal} from '../files/ports.ts';
import type {Accepted, Staged, StageRefusal} from './stage-offer.ts';
import {loadForCommand} from '../process/optional-code.ts';
import {lazy} from '../../base/common/lazy.ts';

export interface Claim {
  readonly change: string;
  /** The node that leads the change. */
  readonly node: NodeName;
  readonly author: string;
}

/** A lock ends by itself so long after the last step, ms. */
const lockMs = 90_000;
/** How long a node waits for the new configuration to come into force, ms. */
export const inForceMs = 30_000;
const pollMs = 10;

const stageCode = lazy('the code that checks a change', () => import('./stage-offer.ts'));

export class Member {
  readonly #ports: ApplyPorts;
  readonly #files: OwnFiles;
  #lock: (Claim & {readonly sinceMs: number; readonly untilMs: number}) | null = null;
  #staged: Staged | null = null;
  #installed: {
    readonly change: string;
    readonly digest: string;
    readonly reload: Promise<End>;
  } | null = null;
  #queue: Promise<unknown> = Promise.resolve();
  /** True if an installation has failed half way. */
  #isUnfinished = false;

  constructor(ports: ApplyPorts, files: OwnFiles) {
    this.#ports = ports;
    this.#files = files;
  }

  /** The change for which this node is locked. */
  get claim(): Claim | null {
    return this.#lock;
  }

  /** Returns the change for which this node is locked, as an operation for the status. */
  work(): readonly Work[] {
    const [lock, nowMs] = [this.#lock, performance.now()];
    if (lock === null || nowMs > lock.untilMs) return [];
    const {author: by, node, sinceMs} = lock;
    return [{service: null, verb: 'apply', by, node, ageMs: nowMs - sinceMs}];
  }

  /** Whatever changes the files or the history takes its turn here. */
  inTurn<Value>(work: () => Promise<Value>): Promise<Value> {
    const turn = this.#queue.then(work);
    this.#queue = turn.catch(() => undefined); // The caller gets the error.
    return turn;
  }

  async lock(claim: Claim): Promise<Refusal | null> {
    // A node leads one change at a time. So its earlier change is over.
    if (this.#lock?.node === claim.node) await this.release(this.#lock.change);
    await this.tidy();
    if (this.#lock !== null) {
      const {author, node} = this.#lock;
      const text = `${author} on ${node} is applying another change. Try again in a moment`;
      return refusal('HA_APPLY_BUSY', text);
    }
    const sinceMs = performance.now();
    this.#lock = {...claim, sinceMs, untilMs: sinceMs + lockMs};
    return null;
  }

  /** Ends a lock whose holder is gone, and completes an installation that has failed. */
  async tidy(): Promise<void> {
    const lock = this.#lock;
    if (lock !== null) {
      const isOver = performance.now() > lock.untilMs || isOff(this.#ports.peers().get(lock.node));
      if (isOver) await this.release(lock.change);
    } else if (this.#isUnfinished) {
      await stageCode.get().finishOwnStage(this.#ports.place);
      this.#isUnfinished = false;
      await this.#files.open();
      await this.#ports.reload('ha apply');
    }
  }

  async release(change: string): Promise<void> {
    if (this.#lock?.change !== change) return;
    if (this.#installed?.change === change) await this.#installed.reload;
    this.#lock = null;
    if (this.#staged !== null) await this.#drop();
  }

  /** `from` is the node that has the cluster key, if the change replaces it. */
  async stage(
    change: string,
    offer: Offer,
    from: NodeName,
  ): Promise<Result<Accepted, StageRefusal>> {
    const lost = this.#renew(change);
    if (lost !== null) return err(lost);
    const unloaded = await loadForCommand(stageCode);
    if (unloaded !== null) return err(refusal('HA_APPLY_INVALID', ...unloaded.split('\n')));
    try {
      await this.#drop();
      const made = await stageCode.get().stageOffer(this.#ports, this.#files, {offer, from});
      if (made.ok) this.#staged = made.value.staged;
      else await this.#drop();
      return made.ok ? ok(made.value.accepted) : made;
    } catch (error) {
      await this.#drop();
      return err(refusal('HA_APPLY_STORAGE', `the files cannot be stored: ${messageOf(error)}`));
    }
  }

  /** Installs what is staged, and begins the reload. */
  async install(change: string): Promise<Refusal | null> {
    const lost = this.#renew(change);
    const staged = this.#staged;
    if (lost !== null || staged === null)
      return lost ?? refusal('HA_APPLY_BUSY', 'nothing is staged');
    const {history, changes, held, digest} = staged;
    const edited = await this.#editedSince(changes, held);
    if (edited.length > 0) {
      return refusal(
        'HA_APPLY_CHANGED',
        `${someOf(edited)} changed on this node while the change was being applied`,
      );
    }
    this.#staged = null;
    try {
      await stageCode.get().installOwnStage(this.#ports.place, changes);
    } catch (error) {
      this.#isUnfinished = true;
      return refusal('HA_APPLY_STORAGE', `the files cannot be installed: ${messageOf(error)}`);
    }
    this.#files.took(history);
    const {author, node} = headOf(history)!;
    const reload = settled(
      'the reload after ha apply',
      () => this.#ports.reload(`ha apply by ${author} on ${node}`),
      (text) => ({exit: exitCodes.failed, text}),
    );
    this.#installed = {change, digest, reload};
    return null;
  }

  /** Waits until the installed change is in force on this node. It needs no turn. */
  async awaitInForce(change: string): Promise<Refusal | null> {
    const installed = this.#installed;
    if (installed?.change !== change) {
      return refusal('HA_APPLY_NOT_IN_FORCE', 'its daemon restarted during the change');
    }
    const {exit, text} = await installed.reload;
    if (exit !== exitCodes.done) return refusal('HA_APPLY_NOT_IN_FORCE', ...text.split('\n'));
    const untilMs = performance.now() + inForceMs;
    // Until this node has heard the others with it, it could not take over from them.
    while (this.#ports.config().digest !== installed.digest || this.#ports.isSkewed()) {
      if (performance.now() > untilMs) {
        return refusal('HA_APPLY_NOT_IN_FORCE', 'it is still waiting for another node');
      }
      await sleep(pollMs, undefined, {ref: false});
    }
    return null;
  }

  #renew(change: string): Refusal | null {
    if (this.#lock?.change !== change) {
      return refusal('HA_APPLY_BUSY', 'the change took too long, or the daemon has restarted');
    }
    this.#lock = {...this.#lock, untilMs: performance.now() + lockMs};
    return null;
  }

  /** Returns the paths that somebody has changed since they were staged. */
  async #editedSince(changes: readonly Change[], held: Marks): Promise<readonly string[]> {
    if (changes.length === 0) return [];
    const now = await this.#files.readPaths(changes.map(([path]) => path));
    const edited = changes.filter(([path, mark]) => {
      const found = now.get(path);
      return found !== held.get(path) && (found ?? null) !== mark;
    });
    return pathsOf(edited);
  }

  async #drop(): Promise<void> {
    this.#staged = null;
    await stageCode.get().finishOwnStage(this.#ports.place);
  }
}
