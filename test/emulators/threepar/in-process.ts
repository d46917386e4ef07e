/**
 * The two arrays without a program: with a clock of their own, which waiting moves on, and with the
 * accidents that can happen to whoever talks to them.
 */

import type {ArrayAccessor} from '../../../src/drivers/array/io/array-client.ts';
import {createArrayPool, type ArrayPool} from '../../../src/drivers/array/io/array-pool.ts';
import type {ArrayReply} from '../../../src/drivers/array/io/attempt.ts';
import {answerOf} from './commands.ts';
import {pairOfArrays, roleOf, settle, type PairFacts, type State} from './state.ts';

/** What happens at the n-th command that changes something, counted from 1. */
export interface Accident {
  readonly at: number;
  /**
   * `killed`: whoever asked is gone once it was done. `cut-after`, `cut-before`: the connection
   * breaks, and it was done or was not. `restart`: it was done, and then no array answers.
   */
  readonly kind: 'killed' | 'cut-after' | 'cut-before' | 'restart';
}

const questions = ['showrcopy', 'showsys', 'showuser'];

export class ArraysInProcess {
  readonly state: State;
  nowMs = Date.UTC(2026, 0, 1, 12);
  accident: Accident | null = null;
  /** Arrays whose management does not answer. */
  readonly silent = new Set<string>();
  /** Arrays that are no more, until the end of the test. */
  readonly gone = new Set<string>();
  /** `killed` ends the run by this. */
  controller = new AbortController();
  #changes = 0;

  constructor(
    change: (state: State) => void = () => undefined,
    facts: Omit<PairFacts, 'nowMs'> = {},
  ) {
    this.state = pairOfArrays({...facts, nowMs: this.nowMs - 120_000});
    change(this.state);
  }

  /** The same arrays at the same moment, for something else to happen to them. */
  copy(): ArraysInProcess {
    const copy = new ArraysInProcess((state) => Object.assign(state, structuredClone(this.state)));
    copy.nowMs = this.nowMs;
    for (const name of this.gone) copy.gone.add(name);
    return copy;
  }

  /** Commands that changed something, as typed at the array. */
  get sent(): readonly string[] {
    return this.state.log.filter((line) => !questions.some((word) => line.includes(word)));
  }

  /** `Primary Started, Secondary Started`: array1, array2. */
  get sides(): string {
    settle(this.state, this.nowMs);
    return Object.values(this.state.arrays)
      .flatMap(({groups}) => Object.values(groups))
      .map((group) => `${roleOf(group)} ${group.status}`)
      .join(', ');
  }

  /** A new life of whoever asks. */
  restart(): void {
    this.accident = null;
    this.silent.clear();
    this.controller = new AbortController();
    this.#changes = 0;
  }

  /** As somebody types it at an array. */
  type(array: string, line: string): ArrayReply {
    return this.#answer(array, line.split(' '));
  }

  pool(): ArrayPool {
    const place = {file: 'cluster.conf', line: 1};
    const access = {method: 'cli', program: '/bin/false', passwordFile: '/none'} as const;
    return createArrayPool({
      find: (name) =>
        this.state.arrays[name] === undefined
          ? null
          : {name, type: 'hp3par', access, questionMs: 5_000, place},
      connect: (config) => this.#accessor(config),
    });
  }

  #accessor(config: ArrayAccessor['config']): ArrayAccessor {
    return {
      config,
      close: () => undefined,
      ask: async (words, {table}) => {
        const changes = !questions.includes(words[0] ?? '');
        if (changes) this.#changes += 1;
        if (this.silent.has(config.name) || this.gone.has(config.name))
          return {kind: 'unsent', why: 'it does not answer'};
        const now = changes && this.accident?.at === this.#changes ? this.accident : null;
        if (now?.kind === 'cut-before') return {kind: 'unknown', why: 'the connection broke'};
        const reply = this.#answer(
          config.name,
          table ? [...words, '-csvtable', '-nohdtot'] : words,
        );
        if (now === null) return reply;
        if (now.kind === 'killed') this.controller.abort();
        if (now.kind === 'restart')
          for (const name of Object.keys(this.state.arrays)) this.silent.add(name);
        return {kind: 'unknown', why: 'the connection broke'};
      },
    };
  }

  #answer(array: string, words: readonly string[]): ArrayReply {
    const asked = {array, words, user: 'understudy', nowMs: this.nowMs};
    const {code, stdout, stderr, untilMs} = answerOf(this.state, asked);
    this.nowMs = Math.max(this.nowMs, untilMs);
    return {kind: 'answered', code, stdout, stderr: `${stderr}${this.state.noise}`};
  }
}
