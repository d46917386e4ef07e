/** A simulated cluster in the middle of a scenario: what its nodes say now, and orders to them. */

import type {Action} from '../../src/tools/sim/actions.ts';
import type {ClusterConfig} from '../../src/config/types.ts';
import type {
  Answer,
  Command,
  Effect,
  Engine,
  EngineView,
  Input,
  RecordEntry,
} from '../../src/engine/index.ts';
import {view} from '../../src/engine/index.ts';
import {isRunning} from '../../src/engine/service/check-times.ts';
import {nodeName, type ServiceName} from '../../src/base/common/ids.ts';
import {createChecks, type Checks} from '../../src/tools/sim/checks/index.ts';
import {isHonest, parseCommand} from '../../src/tools/sim/operator.ts';
import {wallOffsetMs} from '../../src/tools/sim/daemon.ts';
import type {Observer} from '../../src/tools/sim/observer.ts';
import {parseAction} from '../../src/tools/sim/parse-action.ts';
import {parseScenario} from '../../src/tools/sim/scenario.ts';
import {configOf} from '../../src/tools/sim/shape.ts';
import {hasTexts} from '../../src/tools/sim/texts/texts.ts';
import {Transcript} from '../../src/tools/sim/transcript.ts';
import {World} from '../../src/tools/sim/world.ts';
import type {EventRecord} from '../../src/operator/status/events.ts';

/** Orders that were given to a daemon directly have numbers above those of the scenario. */
const idsFrom = 1_000_000;

interface StageOptions {
  /** The configuration that the scenario has, changed in what its words can not say. */
  readonly change?: (config: ClusterConfig) => ClusterConfig;
}

export class Stage {
  readonly #world: World;
  readonly #transcript = new Transcript();
  readonly #checks: () => Checks;
  readonly #answers = new Map<number, Answer>();
  #count = idsFrom;
  /** The journals of all nodes. */
  readonly records: RecordEntry[] = [];
  /** The same, as the journals store them. */
  readonly events: EventRecord[] = [];
  #effects: {readonly node: string; readonly effect: Effect}[] = [];

  constructor(text: string, {change = (config) => config}: StageOptions = {}) {
    const parsed = parseScenario(text);
    if (!parsed.ok) throw new Error(parsed.error);
    const {shape, noise, lines} = parsed.value;
    const own: Observer = {
      onEffects: ({node, effects}) => {
        this.#effects.push(...effects.map((effect) => ({node, effect})));
        for (const effect of effects) {
          if (effect.type === 'reply') this.#answers.set(effect.id, effect.answer);
          if (effect.type !== 'record') continue;
          this.records.push(effect.entry);
          this.events.push({...effect.entry, node, at: new Date(this.wallMs).toISOString()});
        }
      },
    };
    let checks: Checks | null = null;
    this.#checks = () => checks!;
    this.#world = new World({
      shape,
      seed: noise ?? 0,
      noise: noise !== null,
      ...(!hasTexts(shape) && {config: change(configOf(shape))}),
      observers: (world) => {
        checks = createChecks(world);
        return [...checks.observers, this.#transcript, own];
      },
    });
    for (const {step} of lines) {
      if (step.kind === 'do') this.#world.apply(step.action);
      else this.run(step.ms);
    }
  }

  get wallMs(): number {
    return wallOffsetMs + this.#world.clock.nowMs();
  }

  get transcript(): string {
    return this.#transcript.text();
  }

  engine(node: string): Engine {
    const daemon = this.#world.daemon(nodeName(node));
    if (daemon === null) throw new Error(`no daemon runs on ${node}`);
    return daemon.engine;
  }

  /** What its daemon says; null where none runs. */
  view(node: string): EngineView | null {
    const daemon = this.#world.daemon(nodeName(node));
    return daemon === null ? null : view(daemon.engine, daemon.nowMs());
  }

  /** The nodes whose daemons run, and are not paused. */
  get awake(): readonly string[] {
    return this.#world.nodes.filter((node) => this.#world.daemon(node)?.paused === false);
  }

  /** True if a connection from the one node gets an answer of the other. */
  reaches(from: string, to: string): boolean {
    const isJoined = from === to || this.#world.connects(nodeName(from), nodeName(to));
    return isJoined && this.awake.includes(to);
  }

  /** The services that are up and that clients reach, each with its nodes. */
  get serving(): ReadonlyMap<string, readonly string[]> {
    const found = new Map<string, string[]>();
    for (const node of this.awake) {
      for (const {config, state, probe, reach} of this.engine(node).services) {
        if (!isRunning({state}) || probe?.state !== 'up' || reach.isUnreachableNow) continue;
        if (!this.#world.machine(nodeName(node)).isActive(config.name)) continue;
        found.set(config.name, [...(found.get(config.name) ?? []), node]);
      }
    }
    return found;
  }

  run(ms: number): void {
    this.#world.runUntil(this.#world.clock.nowMs() + ms);
  }

  do(line: string): void {
    const action: Action | null = parseAction(line);
    if (action === null) throw new Error(`no action: ${line}`);
    this.#world.apply(action);
  }

  isAwake(node: string): boolean {
    return this.#world.daemon(nodeName(node))?.paused === false;
  }

  /** True if all resources of the service really run on some machine. */
  serves(service: string): boolean {
    return this.#world.nodes.some((node) => {
      const machine = this.#world.machine(node);
      const resources = machine.resourcesOf(service as ServiceName);
      return machine.powered && resources.every(({up, isFrozen}) => up && !isFrozen);
    });
  }

  /** The things that are really up on the machine, in a scenario with `has`. */
  up(node: string): readonly string[] {
    return this.#world.machine(nodeName(node)).holdings.up();
  }

  /** Starts one resource of the service without the daemon. */
  startByHand(node: string, service: string, rid: string): void {
    const {name, resources} = this.engine(node).byName.get(service as ServiceName)!.config;
    const resource = resources.find((one) => one.rid === rid)!;
    this.#world.machine(nodeName(node)).holdings.find(name, resource).set(true);
  }

  /** How many writes the copy of that node has confirmed. */
  confirmedBy(node: string): number {
    return this.#world.replication!.copies.find((one) => one.node === node)!.confirmed;
  }

  /** Rules of the simulator that were broken. */
  get broken(): readonly string[] {
    return this.#checks().violations.map(({rule, text}) => `${rule}: ${text}`);
  }

  /** False where a person who types it would be wrong about what runs or has power. */
  isHonest(command: Command): boolean {
    const {nodes} = this.#world;
    const isActive = (name: ServiceName): boolean =>
      nodes.some((node) => this.#world.machine(node).isActive(name));
    if (command.verb === 'takeover') return !isActive(command.service);
    return isHonest(this.#world, command);
  }

  /** Gives an order and waits for its answer, at most so long; null: none came. */
  order(node: string, text: string | Command, limitMs = 300_000): Answer | null {
    const command = typeof text === 'string' ? parseCommand(text) : text;
    const daemon = this.#world.daemon(nodeName(node));
    if (command === null || daemon === null) throw new Error(`no order for ${node}`);
    this.#count += 1;
    const id = this.#count;
    for (const one of this.#checks().observers) {
      one.onAsked?.(nodeName(node), id, command, this.#world.clock.nowMs());
    }
    daemon.command(id, command, 'root');
    for (let ms = 0; ms < limitMs && !this.#answers.has(id); ms += 100) this.run(100);
    return this.#answers.get(id) ?? null;
  }

  /** What its shell would tell its daemon, of what is not simulated. */
  tell(node: string, input: Input): void {
    this.#world.daemon(nodeName(node))!.give(input);
    this.run(100);
  }

  /** What a node did since it was last asked. */
  effectsOf(node: string): readonly Effect[] {
    const own = this.#effects.filter((one) => one.node === node).map(({effect}) => effect);
    this.#effects = [];
    return own;
  }
}
