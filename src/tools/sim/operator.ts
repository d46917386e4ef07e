/**
 * The simulated operator, who gives commands on the nodes. The operator confirms that a node is
 * dead or a service is stopped only when that is true, unless the command has `--unchecked`.
 */

import {view} from '../../engine/index.ts';
import {exitCodes} from '../../base/common/exit-codes.ts';
import type {Daemon} from './daemon.ts';
import type {Answer, Command, Scope} from '../../state/commands.ts';
import {assert} from '../../base/common/assert.ts';
import {nodeName, serviceName, type NodeName} from '../../base/common/ids.ts';
import type {Selection} from '../../base/common/selection.ts';
import type {VirtualClock} from '../../base/common/virtual-clock.ts';
import type {Machine} from './machine.ts';
import type {Observer} from './observer.ts';
import type {FreezeInfo} from '../../state/saved-state.ts';

/** What the operator can see. */
interface Cluster {
  readonly clock: VirtualClock;
  readonly nodes: readonly NodeName[];
  machine(node: NodeName): Pick<Machine, 'powered' | 'isActive' | 'resourcesOf'>;
  /** True if a link works between the two nodes. */
  connects(left: NodeName, right: NodeName): boolean;
  /** The daemon of the node. Null if none runs. */
  daemon(node: NodeName): Daemon | null;
}

type Listener = Pick<Required<Observer>, 'onAsked' | 'onReply' | 'onObeyed'>;

interface Asked {
  readonly text: string;
  readonly onDone: () => void;
}

export class SimOperator {
  readonly #cluster: Cluster;
  readonly #observer: Listener;
  readonly #asked = new Map<number, Asked>();
  #orderCount = 0;

  constructor(cluster: Cluster, observer: Listener) {
    this.#cluster = cluster;
    this.#observer = observer;
  }

  /** `onDone` is called if the command succeeds. */
  order(node: NodeName, text: string, onDone = (): void => undefined): void {
    const command = parseCommand(text);
    assert(command !== null, `no command: ${text}`);
    this.#give(node, command, {text, onDone});
  }

  #give(node: NodeName, command: Command, {text, onDone}: Asked): void {
    const {clock} = this.#cluster;
    const daemon = this.#cluster.daemon(node);
    if (daemon === null) return;
    if (!text.includes('--unchecked') && !isHonest(this.#cluster, command)) return;
    if (command.verb === 'declare' && !isSo(this.#cluster.machine(node), command)) return;
    this.#orderCount += 1;
    const id = this.#orderCount;
    this.#asked.set(id, {text, onDone});
    this.#observer.onAsked(node, id, command, clock.nowMs());
    daemon.command(id, command, 'operator');
  }

  /**
   * Gives an order to the cluster, as `ha` does without TCP. Other commands go to each node that
   * `node` hears and reaches.
   */
  orderAll(node: NodeName, text: string): void {
    const command = parseCommand(text);
    assert(command !== null, `no command: ${text}`);
    const cluster = this.#cluster;
    const daemon = cluster.daemon(node);
    if (daemon === null || daemon.paused) return;
    const askedMs = cluster.clock.nowMs();
    const {nodes} = view(daemon.engine, daemon.nowMs());
    const order = forAll(command);
    if (order !== null) {
      this.#give(node, order, {text, onDone: () => this.#observer.onObeyed(command, askedMs)});
      return;
    }
    const heard = nodes
      .filter(({local, state}) => local || state === 'alive' || state === 'degraded')
      .map(({name}) => name)
      .filter((name) => name === node || cluster.connects(node, name));
    this.#orderEach(heard, text, () => this.#observer.onObeyed(command, askedMs));
  }

  #orderEach(nodes: readonly NodeName[], text: string, onDone: () => void): void {
    const {clock} = this.#cluster;
    const open = new Set(nodes);
    if (open.size === 0) onDone();
    for (const node of nodes) {
      this.order(node, text, () => {
        open.delete(node);
        if (open.size === 0) clock.at(clock.nowMs() + 1, onDone);
      });
    }
  }

  /**
   * Receives the answer to a command. If the answer redirects to another node, the command is
   * repeated there, as `ha` does.
   */
  onReply(node: NodeName, id: number, answer: Answer): void {
    const {clock} = this.#cluster;
    this.#observer.onReply(node, id, answer.exit, answer.text);
    const asked = this.#asked.get(id);
    this.#asked.delete(id);
    const {askNode} = answer;
    if (asked === undefined) return;
    if (askNode !== null) clock.at(clock.nowMs() + 1, () => this.order(askNode, asked.text));
    else if (answer.exit === exitCodes.done) asked.onDone();
  }
}

/** False if the command would confirm something that is not true. */
export function isHonest(cluster: Cluster, command: Command): boolean {
  if (command.verb === 'confirm-dead') {
    return !cluster.nodes.includes(command.node) || !cluster.machine(command.node).powered;
  }
  if (command.verb !== 'clear' || !command.confirmStopped) return true;
  return !cluster.nodes.some((node) => cluster.machine(node).isActive(command.service));
}

/** A suspended service looks started to one operator, and stopped to another. */
function isSo(
  machine: ReturnType<Cluster['machine']>,
  {service, running}: Command & {readonly verb: 'declare'},
): boolean {
  if (!running) return !machine.isActive(service);
  return machine.resourcesOf(service).every(({up}) => up);
}

// Parses the operator's commands in a scenario into engine commands, as `ha` does.

const freeze: FreezeInfo = {
  by: 'operator',
  why: '',
  since: '2026-01-01T00:00:00Z',
  untilMs: null,
  until: null,
};
const keepMs = 3_600_000;

/**
 * Reads `switch web --to node2`, `freeze --node`, `shutdown --keep` and others. Returns null if the
 * text is not a valid command.
 */
export function parseCommand(text: string): Command | null {
  const [verb = '', ...rest] = text.trim().split(/\s+/);
  const words = rest.filter((word) => !word.startsWith('--'));
  const service = serviceName(words[0] ?? '');
  switch (verb) {
    case 'start':
      return {verb, service, ...(rest.includes('--force') && {force: true})};
    case 'stop':
    case 'restart':
      return {verb, service, ...partOf(rest)};
    case 'takeover':
    case 'probe':
      return {verb, service};
    case 'switch': {
      const to = rest.indexOf('--to');
      return {
        verb,
        service,
        to: to < 0 ? null : nodeName(rest[to + 1] ?? ''),
        ...(rest.includes('--force') && {force: true}),
      };
    }
    case 'freeze':
      return {verb, scope: scopeOf(rest), freeze};
    case 'unfreeze':
      return {verb, scope: scopeOf(rest)};
    case 'freeze-stop':
    case 'freeze-start':
      return {verb, service, freeze};
    case 'clear':
      return {verb, service, confirmStopped: rest.includes('--confirm-stopped')};
    case 'force-start':
    case 'force-stop':
      return {verb: 'declare', service, running: verb === 'force-start'};
    case 'drain':
      return {verb, freeze};
    case 'undrain':
      return {verb};
    case 'confirm-dead':
    case 'fence':
      return {verb, node: nodeName(words[0] ?? '')};
    case 'hb':
      return rest[0] === '--reset' ? {verb: 'reset-medium', medium: words[0] ?? ''} : null;
    case 'shutdown':
      return {verb, keep: rest.includes('--keep'), keepMs};
    default:
      return null;
  }
}

/** The order for all nodes that `ha` makes of a command. Null if it makes none. */
function forAll(command: Command): Command | null {
  if (command.verb === 'stop') {
    const {service, force} = command;
    return {verb: 'freeze-stop', service, freeze, ...(force && {force}), on: '*'};
  }
  if (command.verb === 'confirm-dead') return {...command, on: '*'};
  if (command.verb !== 'freeze' && command.verb !== 'unfreeze') return null;
  return command.scope.kind === 'node' ? null : {...command, on: '*'};
}

function partOf(words: readonly string[]): {readonly select?: Selection; readonly force?: true} {
  const at = words.indexOf('--rid');
  return {
    ...(at >= 0 && {
      select: {rid: words[at + 1] ?? '', tags: null, subset: null, upto: null, downto: null},
    }),
    ...(words.includes('--force') && {force: true}),
  };
}

function scopeOf(words: readonly string[]): Scope {
  if (words.includes('--all')) return {kind: 'cluster'};
  if (words.includes('--node')) return {kind: 'node'};
  return {kind: 'service', service: serviceName(words[0] ?? '')};
}
