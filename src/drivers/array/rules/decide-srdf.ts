/**
 * Decides the next step for an SRDF/S device group. The group's state is read again before every
 * command. If the group is in a state that is not handled here, every action is refused.
 */

import {verdictOnCopy} from '../../../base/common/overwrite.ts';
import type {CopyIntent} from './copy-types.ts';
import {wordOf, type SrdfSight} from './srdf-pairs.ts';

export interface SrdfOrder {
  readonly intent: CopyIntent;
  readonly service: string;
  /** True if an operator has seen which data will be lost, and has accepted the loss. */
  readonly forced: boolean;
  /** The commands that have succeeded so far for this request. */
  readonly ran: readonly string[];
}

export type SrdfDecision =
  | {readonly kind: 'done'; readonly text: string}
  /** A change is in progress. Check again in a moment. */
  | {readonly kind: 'wait'; readonly text: string}
  | {readonly kind: 'refused'; readonly text: string}
  /**
   * Run `symrdf` with the arguments in `words`. The flag `takes` is true if the command makes the
   * local array the active one. That blocks writes on the other array, or discards them later. So
   * the start of a service runs such a command only with proof that the other node is off or was
   * reset (proof level P3).
   */
  | {
      readonly kind: 'run';
      readonly text: string;
      readonly words: readonly string[];
      readonly takes: boolean;
    };

/** Returns the next step: send a command, wait, or finish with a result. */
export function decideSrdf(sight: SrdfSight, order: SrdfOrder): SrdfDecision {
  const {side} = sight;
  if (side === null) return refuse('not an SRDF group: its type is neither RDF1 nor RDF2');
  const decision = tables[order.intent]({...sight, side, word: wordOf(sight)}, order);
  if (decision.kind !== 'run' || !order.ran.includes(decision.words.join(' '))) return decision;
  // Prevents an endless loop if the array reports success but its state does not change.
  return refuse(`still ${sight.state}, although "${decision.words.join(' ')}" reported success`);
}

interface Known extends Pick<SrdfSight, 'isSecondWritten'> {
  readonly side: 'R1' | 'R2';
  readonly state: string;
  /** The state in lower case and without spaces. */
  readonly word: string;
  readonly writable: boolean | null;
}

type Table = (known: Known, order: SrdfOrder) => SrdfDecision;

const refuse = (text: string): SrdfDecision => ({kind: 'refused', text});
const done = ({side, state}: Known): SrdfDecision => ({kind: 'done', text: `${side}, ${state}`});
const run = ({side, state}: Known, line: string, takes = false): SrdfDecision => {
  return {kind: 'run', text: `${side}, ${state}`, words: line.split(' '), takes};
};
const unfit = ({side, state}: Known, {intent}: SrdfOrder): SrdfDecision =>
  refuse(
    `${side} on this node, and the pair state is ${state}; ` +
      `the action "${intent}" is not possible in this state`,
  );

/**
 * Decides whether the service may start on R1, the sending array. Its devices are writable unless
 * R2 was promoted. So no command is needed: the start is either allowed or refused.
 */
function startFirst(known: Known): SrdfDecision {
  const {word, state, writable} = known;
  // Refuse if R2, the receiving array, was promoted. Normally the state `Failed Over` shows this.
  // But while the links between the arrays are down, the state is `Partitioned` whether or not R2
  // was promoted. A promotion of R2 also makes the local devices read-only, so check for that too.
  if (word === 'failedover' || writable === false) {
    const text =
      `R1 on this node, and the pair state is ${state}; ` +
      'the R2 side was promoted and has newer data';
    return refuse(
      `${text}. Start the service on a node that uses the R2 array, or copy the data back to R1: ` +
        'symrdf failback',
    );
  }
  const fine = ['synchronized', 'syncinprog', 'partitioned', 'suspended', 'split'];
  return fine.includes(word)
    ? done(known)
    : refuse(
        `R1 on this node, and the pair state is ${state}; a start is not possible in this state`,
      );
}

function startSecond(known: Known, order: SrdfOrder): SrdfDecision {
  const {word, state} = known;
  if (word === 'synchronized') return run(known, 'failover -establish', true);
  if (word === 'syncinprog') return {kind: 'wait', text: `R2, ${state}`};
  if (word === 'failedover') return done(known);
  const way = `To start here anyway: ha start ${order.service} --force`;
  if (word === 'split') {
    return order.forced
      ? done(known)
      : refuse(
          `R2 on this node, and the pair state is ${state}; ` +
            `both R1 and R2 are writable, so their data might differ. ${way}`,
        );
  }
  if (word === 'partitioned' || word === 'suspended') {
    // The local array is the replica side (R2). In the pair states `Partitioned` and `Suspended`, a
    // failover to it may or may not have happened already. If the local devices are writable, it
    // has happened, and the start needs no command.
    if (known.writable === true) return done(known);
    if (known.writable === null)
      return refuse(
        `R2 on this node, and the pair state is ${state}; ` +
          'ha cannot tell whether the local devices are writable, ' +
          'because they are not all in the same state, or ha does not recognize their state',
      );
    if (order.forced) return run(known, 'failover', true);
    return refuse(
      `R2 on this node, and the pair state is ${state}; the local replica lacks the data ` +
        `written since replication stopped. ${way}`,
    );
  }
  return refuse(
    `R2 on this node, and the pair state is ${state}; a start is not possible in this state`,
  );
}

const start: Table = (known, order) =>
  known.side === 'R1' ? startFirst(known) : startSecond(known, order);

/**
 * Decides the next step of an `update`, which overwrites R2, the target side of the SRDF mirror.
 * The daemon has already checked that no service uses R2.
 */
const update: Table = (known, order) => {
  if (['synchronized', 'syncinprog'].includes(known.word)) return done(known);
  const isApart = ['split', 'suspended'].includes(known.word);
  return known.side === 'R1' && isApart
    ? overwrite(known, order, 'establish')
    : unfit(known, order);
};

/**
 * Sends a command that copies R1 over R2, unless R2 may have writes of its own. Without a count of
 * its changed tracks, that is assumed of a split pair, in which R2 is writable.
 */
function overwrite(known: Known, {forced, service}: SrdfOrder, command: string): SrdfDecision {
  const mayBeWritten = known.isSecondWritten ?? known.word === 'split';
  const surplus = forced ? 'given-up' : mayBeWritten ? 'unknown' : 'none';
  if (verdictOnCopy(surplus, null) === 'overwrite') return run(known, command);
  return refuse(
    `${known.side} on this node, and the pair state is ${known.state}; R2 may have writes that ` +
      `R1 lacks. To discard them, run on a node that uses R1: ha sync resync ${service} --force`,
  );
}

const tables: Readonly<Record<CopyIntent, Table>> = {
  start,
  update,
  break: (known, order) => {
    if (known.word === 'split') return done(known);
    const isWhole = ['synchronized', 'suspended'].includes(known.word);
    return isWhole ? run(known, 'split') : unfit(known, order);
  },
  quiesce: (known, order) => {
    if (known.word === 'suspended') return done(known);
    return known.word === 'synchronized' ? run(known, 'suspend') : unfit(known, order);
  },
  resume: (known, order) => {
    if (['synchronized', 'syncinprog'].includes(known.word)) return done(known);
    return known.word === 'suspended' ? overwrite(known, order, 'resume') : unfit(known, order);
  },
  swap: (known, order) => {
    if (known.side === 'R2') {
      return known.word === 'synchronized'
        ? run(known, 'failover -establish', true)
        : unfit(known, order);
    }
    return order.ran.length > 0
      ? done(known)
      : refuse(
          `R1 on this node (pair state ${known.state}), ` +
            'but the swap must run on a node that uses the R2 array',
        );
  },
  revert: unfit,
  recover: unfit,
  restore: unfit,
};
