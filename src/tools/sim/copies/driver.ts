/**
 * The driver of a simulated copy. It reports and obeys as base/common/copy-record.ts asks, and
 * compares no copies before a promotion, unless the engine relies on that for its kind.
 */

import {allOf, implies, type Quorum} from '../../../base/common/copy-record.ts';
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
import {isLater} from './history.ts';

const nobody = allOf([]);

type Report = Pick<ProbeOutcome, 'quorum' | 'shared' | 'behind'>;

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
    if (state !== 'up') return seen;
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
    const hasPosition = copy.kind === 'postgresql' && line.writer === context.roles?.record?.writer;
    return hasPosition ? {...said, score: at} : said;
  }

  #others({service}: DriverContext): readonly NodeName[] {
    return service.nodes.filter((node) => node !== this.#copy.node);
  }

  #follow({roles}: DriverContext): void {
    this.#copy.follows = roles?.primary ?? this.#copy.follows;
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
        const wanted = near.length < 2 ? allOf(near) : {copies: near, acks: near.length - 1};
        return {quorum: this.#stepToward(wanted, context.record)};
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
  #stepToward(wanted: Quorum, record: Quorum | undefined): Quorum {
    const copy = this.#copy;
    if (implies(wanted, copy.awaited) || (record && implies(wanted, record))) copy.await(wanted);
    if (copy.keeps(wanted)) return wanted;
    return record !== undefined && implies(wanted, record) ? record : nobody;
  }
}
