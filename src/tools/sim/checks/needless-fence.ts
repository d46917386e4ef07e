/**
 * Checks rule S16: no node is switched off while its frames reach the machine that fences it, and
 * none resets itself while all living nodes hear it. The rule looks at the moment when the power
 * goes, not at the decision.
 */

import type {Command} from '../../../state/commands.ts';
import type {GuardNews} from '../../../guard/types.ts';
import type {NodeName} from '../../../base/common/ids.ts';
import type {OffOrder} from '../bmc.ts';
import type {Sender} from '../network.ts';
import type {DaemonEvent, Observer, Turn} from '../observer.ts';
import {noteJudged} from './coverage.ts';
import type {Ledger} from './ledger.ts';
import {PairMap} from './pair-map.ts';
import {isExcused, type RemediedExcuse, type Report} from './rule.ts';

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

export const fenceExcuses: readonly RemediedExcuse<Victim>[] = [
  {
    when: 'An operator has run `ha fence`.',
    remedy: 'Run `ha fence NODE --dry-run` first.',
    covers: ({isOrdered}) => isOrdered,
  },
  {
    when: 'The node has failed to stop a service, now or earlier.',
    remedy: 'Set `stop_failed = latch`.',
    covers: ({hasFailedStop}) => hasFailedStop,
  },
  {
    when:
      "The `off` command had already been sent when the node's heartbeats began to arrive " +
      'again.',
    remedy: 'Use two independent heartbeat links.',
    covers: ({heardForMs}) => heardForMs < reactMs,
  },
  {
    when:
      'The daemon on the fencing node stalls or exits while its fence agent sends `off`, so it ' +
      'cannot cancel the agent.',
    remedy: 'Use two independent heartbeat links.',
    covers: ({isAgentAlone}) => isAgentAlone,
  },
];

/** What had happened when a node that all living nodes hear reset itself. */
interface Reset {
  readonly hasDisobeyed: boolean;
  /** True if it has had contact with each other node for the last two dead times. */
  readonly isSteady: boolean;
  /** True if the nodes use different configurations, or a clone has spoken. */
  readonly isConfused: boolean;
}

export const resetExcuses: readonly RemediedExcuse<Reset>[] = [
  {
    when:
      "A service's stop command or health check has misbehaved at some time since the node " +
      'booted.',
    remedy: 'Fix the script.',
    covers: ({hasDisobeyed}) => hasDisobeyed,
  },
  {
    when:
      "The node's lease expired while a peer was unreachable, and contact was restored less " +
      'than two dead times ago.',
    remedy: 'Choose a lease that is long enough for the service to stop.',
    covers: ({isSteady}) => !isSteady,
  },
  {
    when: 'The nodes have different configurations, or two machines use the same node name.',
    remedy: 'Change the configuration with `ha apply`, and boot cloned machines without a network.',
    covers: ({isConfused}) => isConfused,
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
  /** The nodes on which a stop or a check has been faulty since their boot. */
  readonly #disobeyed = new Set<NodeName>();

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
    if (event === 'power-off') this.#disobeyed.delete(node);
    if (event !== 'paused' && event !== 'down') return;
    for (const shot of this.#shots.allOf(node)) shot.isAgentAlone = true;
  }

  /** Scripts change only by actions, so it is enough to look before each. */
  onAction(): void {
    for (const node of this.#ledger.world.nodes) this.#noteScripts(node);
  }

  onGuard(node: NodeName, {kind}: GuardNews): void {
    if (kind === 'reset') this.#checkReset(node);
  }

  onDecision({node, effects}: Turn): void {
    for (const effect of effects) {
      if (effect.type === 'self-fence') this.#checkReset(node);
      if (effect.type === 'fence') this.#shots.of(node, effect.node).isAgentAlone = false;
      if (effect.type === 'record' && effect.entry.data['to'] === 'STOP_FAILED') {
        this.#failedStops.add(node);
      }
    }
  }

  onSwitchOff(node: NodeName, {by, sentMs}: OffOrder, atMs: number): void {
    const {sinceMs, lastMs} = this.#runs.of(by, node);
    const isHeard = atMs - lastMs <= this.#gapMs();
    const victim = {
      ...this.#shots.of(by, node),
      hasFailedStop: this.#failedStops.has(node),
      heardForMs: sentMs - sinceMs,
    };
    if (isHeard && isExcused(fenceExcuses, victim)) return;
    noteJudged('S16');
    if (!isHeard) return;
    const text = `${node} is switched off although its frames reach this machine`;
    this.#report({rule: 'S16', node: by, service: null, text});
  }

  #checkReset(node: NodeName): void {
    const ledger = this.#ledger;
    const {world} = ledger;
    const others = world.nodes.filter((other) => other !== node);
    const contactMs = (other: NodeName): number =>
      Math.min(this.#heardForMs(node, other), this.#heardForMs(other, node));
    const living = others.filter((other) => world.daemon(other) !== null);
    if (living.length === 0 || living.some((other) => contactMs(other) === 0)) {
      noteJudged('S16');
      return;
    }
    this.#noteScripts(node);
    const {config} = world.configured(node);
    const reset = {
      hasDisobeyed: this.#disobeyed.has(node),
      isSteady: others.every((other) => contactMs(other) > 2 * config.timing.deadMs),
      isConfused:
        ledger.isCloneRemembered() ||
        others.some((other) => world.configured(other).config.digest !== config.digest),
    };
    if (isExcused(resetExcuses, reset)) return;
    noteJudged('S16');
    const text = 'the node resets itself although all nodes hear it and its services obey';
    this.#report({rule: 'S16', node, service: null, text});
  }

  #noteScripts(node: NodeName): void {
    const {world} = this.#ledger;
    const resources = world.config.services.flatMap(({name}) =>
      world.machine(node).resourcesOf(name),
    );
    const isFaulty = resources.some(
      ({behaviour: {stop, probe}}) => stop !== 'ok' || probe !== 'ok',
    );
    if (isFaulty) this.#disobeyed.add(node);
  }

  /** For how long the frames of `from` have reached `to` without a gap. */
  #heardForMs(to: NodeName, from: NodeName): number {
    const {sinceMs, lastMs} = this.#runs.of(to, from);
    const nowMs = this.#ledger.world.clock.nowMs();
    return nowMs - lastMs > this.#gapMs() ? 0 : nowMs - sinceMs;
  }

  #gapMs(): number {
    return 1.5 * this.#ledger.world.config.timing.beatMs;
  }
}
