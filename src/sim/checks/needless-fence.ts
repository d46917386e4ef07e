/**
 * Checks rule S16: no node is switched off while its frames reach the machine that fences it. The
 * rule looks at the moment when the power goes, not at the decision. docs/safety.md prints the
 * exceptions, so the simulator excuses nothing that the operator is not told.
 */

import type {Command} from '../../engine/state/types.ts';
import type {NodeName} from '../../base/common/ids.ts';
import type {OffOrder} from '../bmc.ts';
import type {Sender} from '../network.ts';
import type {DaemonEvent, Observer, Turn} from '../observer.ts';
import type {Ledger} from './ledger.ts';
import {PairMap} from './pair-map.ts';
import type {Report} from './rule.ts';

/** What had happened when a node that is heard lost its power. */
interface Victim {
  readonly isOrdered: boolean;
  readonly hasFailedStop: boolean;
  /** For how long its frames had arrived when the `off` was sent, ms. */
  readonly heardForMs: number;
  /** True if the fencing daemon was paused or has ended since it called the agent. */
  readonly isAgentAlone: boolean;
}

/** The time in which a daemon reads a frame and ends an agent, ms. */
const reactMs = 20;

export const fenceExcuses: readonly {
  /** The words of the manual. */
  readonly when: string;
  readonly remedy: string;
  readonly covers: (victim: Victim) => boolean;
}[] = [
  {
    when: 'An operator has ordered it.',
    remedy: 'Try `ha fence NODE --dry-run` first.',
    covers: ({isOrdered}) => isOrdered,
  },
  {
    when: 'It could not stop a service.',
    remedy: 'Set `stop_failed = latch`.',
    covers: ({hasFailedStop}) => hasFailedStop,
  },
  {
    when: 'The `off` was on its way when the first heartbeat arrived.',
    remedy: 'Use two independent links.',
    covers: ({heardForMs}) => heardForMs < reactMs,
  },
  {
    when: 'The fencing daemon stalls or ends while its agent sends `off`.',
    remedy: 'Use two independent links.',
    covers: ({isAgentAlone}) => isAgentAlone,
  },
];

export class NeedlessFence implements Observer {
  readonly #ledger: Ledger;
  readonly #report: Report;
  /** The series of frames without a gap that has last reached a machine. */
  readonly #runs = new PairMap(() => ({sinceMs: 0, lastMs: -Infinity}));
  /** The last fencing that a node has begun against another. */
  readonly #shots = new PairMap(() => ({isOrdered: false, isAgentAlone: false}));
  readonly #failedStops = new Set<NodeName>();

  constructor(ledger: Ledger, report: Report) {
    this.#ledger = ledger;
    this.#report = report;
  }

  onWire(from: Sender, to: Sender, atMs: number): void {
    if (from.isClone || to.isClone) return;
    const run = this.#runs.of(to.node, from.node);
    if (atMs - run.lastMs > this.#gapMs()) run.sinceMs = atMs;
    run.lastMs = atMs;
  }

  onAsked(node: NodeName, _id: number, command: Command): void {
    if (command.verb === 'fence') this.#shots.of(node, command.node).isOrdered = true;
  }

  onDaemon(node: NodeName, event: DaemonEvent): void {
    if (event !== 'paused' && event !== 'down') return;
    for (const shot of this.#shots.allOf(node)) shot.isAgentAlone = true;
  }

  onEffects({node, effects}: Turn): void {
    for (const effect of effects) {
      if (effect.type === 'fence') this.#shots.of(node, effect.node).isAgentAlone = false;
      if (effect.type === 'record' && effect.entry.data['to'] === 'STOP_FAILED') {
        this.#failedStops.add(node);
      }
    }
  }

  onSwitchOff(node: NodeName, {by, sentMs}: OffOrder, atMs: number): void {
    const {sinceMs, lastMs} = this.#runs.of(by, node);
    if (atMs - lastMs > this.#gapMs()) return;
    const victim = {
      ...this.#shots.of(by, node),
      hasFailedStop: this.#failedStops.has(node),
      heardForMs: sentMs - sinceMs,
    };
    if (fenceExcuses.some(({covers}) => covers(victim))) return;
    const text = `${node} is switched off although its frames reach this machine`;
    this.#report({rule: 'S16', node: by, service: null, text});
  }

  #gapMs(): number {
    return 1.5 * this.#ledger.world.config.timing.beatMs;
  }
}
