/**
 * The driver of a simulated copy. It reports and obeys as replica/record.ts asks,
 * and compares no copies before a promotion, unless the engine relies on that for its kind. For
 * PostgreSQL it reports the confirmed position, and bars data that lacks the one that it is given.
 */

import {allOf, implies, type SyncSet} from '../../../replica/record.ts';
import type {NodeName} from '../../../base/common/ids.ts';
import type {Readiness} from '../../../base/common/readiness.ts';
import {wait, type Work} from '../../../base/common/work.ts';
import type {ResourceConfig} from '../../../config/types.ts';
import type {WorkDriver} from '../../../failover/run/act.ts';
import type {
  DriverContext,
  ProbeOutcome,
  ReadyContext,
  StepOutcome,
} from '../../../failover/types.ts';
import type {Copy} from './copy.ts';
import {hasPosition, isLater, positionAt} from './history.ts';
import {namedSyncSet} from '../../../replica/named-standby.ts';

const nobody = allOf([]);

type Report = Pick<ProbeOutcome, 'quorum' | 'shared' | 'behind' | 'confirmed'>;

const restoredText = 'its data lacks confirmed writes';

export class CopyDriver implements WorkDriver {
  readonly startsAgain = true;
  readonly #scripts: WorkDriver;
  readonly #copy: Copy;

  constructor(scripts: WorkDriver, copy: Copy) {
    this.#scripts = scripts;
    this.#copy = copy;
  }

  label({rid}: ResourceConfig): string {
    return rid;
  }

  *probe(config: ResourceConfig, context: DriverContext): Work<ProbeOutcome> {
    const {state, verifiable, detail} = yield* this.#scripts.probe(config, context);
    const seen = {state, verifiable, detail};
    const isDemoted = config.part === 'primary' && context.roles?.demoting === this.#copy.node;
    if (state !== 'up') return isDemoted ? {...seen, ...this.#position()} : seen;
    if (config.part !== 'instance') return {...seen, ...this.#report(context)};
    this.#follow(context);
    return seen;
  }

  *start(config: ResourceConfig, context: DriverContext): Work<StepOutcome> {
    const copy = this.#copy;
    if (config.part !== 'instance' && !copy.isPromoted) {
      const {gone = [], forced = false, record = copy.awaited} = context;
      const present = this.#others(context).filter((node) => !gone.includes(node));
      if (copy.kind === 'mirror' && !this.#fetchFrom(present) && !forced) {
        return {kind: 'failed', detail: 'no connection to a peer', durationMs: 0, untouched: true};
      }
      if (this.#lacksConfirmed(context) && !forced) {
        return {kind: 'failed', detail: restoredText, durationMs: 0, untouched: true};
      }
      copy.isForced = forced;
      copy.await(copy.kind === 'postgresql' ? record : allOf(present));
    }
    const outcome = yield* this.#scripts.start(config, context);
    if (copy.kind === 'postgresql' && outcome.kind === 'done' && context.requestRecord) {
      const next = yield* wait(context.requestRecord);
      if (next !== null) copy.await(next);
    }
    return outcome;
  }

  stop(config: ResourceConfig, context: DriverContext): Work<StepOutcome> {
    return this.#scripts.stop(config, context);
  }

  *ready(config: ResourceConfig, context: ReadyContext): Work<Readiness> {
    const said = yield* this.#scripts.ready(config, context);
    const copy = this.#copy;
    if (config.part === 'primary' || copy.isPromoted) return said;
    if (!copy.answers) return {word: 'unknown', detail: 'it does not run', bars: true};
    this.#follow(context);
    const writer = copy.reached().find(({isPromoted}) => isPromoted);
    if (writer !== undefined) {
      const isWhole = writer.streams.has(copy.node) && copy.head.at >= writer.confirmed;
      return isWhole ? said : {word: 'behind', detail: 'its copy is behind'};
    }
    if (context.roles?.primary) return {word: 'not-ready', detail: 'its copy gets no data'};
    const {line, at} = copy.head;
    if (copy.kind !== 'postgresql') return said;
    const reach = {era: positionAt(copy.head, at).era, bytes: at, ms: 0};
    const score = line.writer === context.roles?.record?.writer && {score: at};
    if (!this.#lacksConfirmed(context)) return {...said, reach, ...score};
    // A standby may only have been slower than another one, which needs its score for a takeover.
    const standbyScore = line.writer !== copy.node && score;
    return {word: 'not-ready', detail: restoredText, bars: true, reach, ...standbyScore};
  }

  #lacksConfirmed({roles}: DriverContext): boolean {
    return roles?.confirmed !== undefined && !hasPosition(this.#copy.head, roles.confirmed);
  }

  /** Reports the confirmed position, unless the writer of this promotion has none yet. */
  #position(): Report {
    const copy = this.#copy;
    if (copy.kind !== 'postgresql' || copy.head.line.writer !== copy.node) return {};
    // A standby may still lack the writes that the writer has found at its promotion.
    const at = Math.min(copy.confirmed, copy.confirmable);
    return at === 0 ? {} : {confirmed: positionAt(copy.head, at)};
  }

  #others({service}: DriverContext): readonly NodeName[] {
    return service.nodes.filter((node) => node !== this.#copy.node);
  }

  #follow({roles}: DriverContext): void {
    this.#copy.follows = roles?.primary ?? this.#copy.follows;
    this.#copy.held = roles?.held;
  }

  /** Returns false if one of the nodes does not answer. */
  #fetchFrom(nodes: readonly NodeName[]): boolean {
    const copy = this.#copy;
    const peers = copy.reached().filter(({node}) => nodes.includes(node));
    for (const {head} of peers) if (isLater(head, copy.head)) copy.head = head;
    return peers.length === nodes.length;
  }

  #report(context: DriverContext): Report {
    const copy = this.#copy;
    const all = allOf(this.#others(context));
    const near = all.copies.filter((node) => copy.isNear(node));
    const isWhole = near.length > 0 && near.length === all.acks;
    switch (copy.kind) {
      case 'postgresql': {
        const naming = context.roles?.naming;
        const quorum = near.length < 2 ? allOf(near) : {copies: near, acks: near.length - 1};
        const wanted = naming === undefined ? quorum : namedSyncSet(near, naming);
        const syncSet = this.#stepToward(wanted, context.record);
        if (syncSet.acks > 0 && copy.keeps(syncSet)) copy.isAlone = false;
        return {quorum: syncSet, ...this.#position()};
      }
      case 'script':
        if (isWhole || context.alone === true) copy.await(isWhole ? all : nobody);
        return isWhole && copy.keeps(all) ? {shared: true} : {behind: true};
      case 'mirror':
        return isWhole && copy.keeps(all) ? {} : {behind: true};
      case 'agent':
        return {};
    }
  }

  /** Returns what is true after the step. */
  #stepToward(wanted: SyncSet, record: SyncSet | undefined): SyncSet {
    const copy = this.#copy;
    if (implies(wanted, copy.awaited) || (record && implies(wanted, record))) copy.await(wanted);
    if (copy.keeps(wanted)) return wanted;
    return record !== undefined && implies(wanted, record) ? record : nobody;
  }
}
