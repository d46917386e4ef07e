/**
 * Reports a service whose servers run, but do not listen on any of its addresses, or answer
 * from another address. On the active node the probe of its last program says so (`unserved`), and on a standby the readiness check
 * does. Nothing is restarted, and no probe waits for the sockets to be read.
 */

import {familyOf} from '../../base/common/families.ts';
import {parseAddress, type IpAddress} from '../../base/common/ip-address.ts';
import {noKillTarget, type KillTarget} from '../../base/common/kill-target.ts';
import {someOf} from '../../base/common/plural.ts';
import type {Readiness} from '../../base/common/readiness.ts';
import type {BoundSocket} from '../../base/os/parts/connections.ts';
import type {ResourceConfig, ServiceConfig} from '../../config/types.ts';
import type {Driver, DriverContext, ReadyContext} from '../../failover/types.ts';
import type {HeldProcesses} from '../kit/held-processes.ts';
import {traitsOf} from '../traits.ts';
import {isLoopback, socketText} from './rules.ts';
import {pidsOf, type Question, type Survey} from './survey.ts';
import type {UdpReplies} from './udp-replies.ts';

/** A probe leads to a new look after this time, and services share a listing for as long. */
const lookEveryMs = 5_000;
/** While a fault is suspected, looks follow each other at this interval. */
const confirmMs = 500;
/** The looks end if the service is no longer probed, for example because it was removed. */
const abandonedMs = 600_000;
const killTargetMsMax = 1_000;

/**
 * How long a fault must last, because a server that is starting may open a private port first. A
 * server that passes a check and has bound another address of the network has made its choice.
 */
function patienceMs(programs: readonly ResourceConfig[], found: readonly BoundSocket[]): number {
  if (!programs.every(hasCheck)) return 60_000;
  return found.every(isLoopback) ? 15_000 : confirmMs;
}

function hasCheck(one: ResourceConfig): boolean {
  const hasCommand = 'check' in one && Boolean(one.check);
  return hasCommand || one.checkUrl !== undefined || traitsOf(one).asksServer === true;
}

const isAddress = ({type}: ResourceConfig): boolean => familyOf(type) === 'ip';
const isProgram = ({type}: ResourceConfig): boolean =>
  ['app', 'script', 'container'].includes(familyOf(type));

/**
 * True if clients may be served without a socket on this node's address: by the kernel, in a
 * container's network, or through a provider that translates the address.
 */
export function servesOtherwise(one: ResourceConfig): boolean {
  const isInContainer = one.encap || traitsOf(one).startsAfter === 'container';
  return isInContainer || familyOf(one.type) === 'share' || 'claim' in one;
}

interface Watch {
  readonly service: ServiceConfig;
  readonly addresses: readonly ResourceConfig[];
  /** Without the promotions, which have no processes of their own. */
  readonly programs: readonly ResourceConfig[];
  readonly promotions: readonly ResourceConfig[];
  /** The resources whose last probe said "up", and that have had no start or stop since. */
  readonly up: Map<string, Driver>;
  /** Replaced whenever `up` changes, so that a look under way has no effect. */
  state: State;
  probedMs: number;
}

interface State {
  readonly beganMs: number;
  readonly memory: Question['memory'];
  /** Infinite while a look is under way or scheduled. */
  dueMs: number;
  suspicion?: {readonly text: string; readonly sinceMs: number} | undefined;
  fault?: string | undefined;
}

const newState = (): State => ({beganMs: performance.now(), memory: {}, dueMs: 0});

/** The time until the next look, or null if that waits for a probe. */
function pauseOf({beganMs, suspicion, fault}: State): number | null {
  if (suspicion !== undefined) return fault === undefined ? confirmMs : lookEveryMs;
  const ageMs = performance.now() - beganMs;
  return ageMs < lookEveryMs ? Math.max(confirmMs, ageMs) : null;
}

/** Null while the service starts or stops, and where its present sockets prove nothing. */
function roleOf({
  service,
  addresses,
  programs,
  promotions,
  up,
}: Watch): 'active' | 'standby' | null {
  const isUp = ({rid}: ResourceConfig): boolean => up.has(rid);
  if (!programs.every(isUp)) return null;
  const rest = [...addresses, ...promotions];
  if (rest.every(isUp)) return 'active';
  // A trigger may reload a server or add a NAT rule when the service starts here.
  const hasTriggers = [service, ...service.resources].some(({triggers}) => triggers?.[0]);
  return rest.some(isUp) || hasTriggers ? null : 'standby';
}

export class Listening {
  readonly #survey: Survey;
  readonly #replies: Pick<UdpReplies, 'misanswered' | 'forget'> | undefined;
  readonly #held: Pick<HeldProcesses, 'checkNow'>;
  readonly #watches = new Map<string, Watch>();
  /** The running programs of services that have no address, and so may be proxies for others. */
  readonly #neighbours = new Map<string, () => Promise<KillTarget>>();

  constructor(survey: Survey, held: Pick<HeldProcesses, 'checkNow'>, replies?: UdpReplies) {
    this.#survey = survey;
    this.#replies = replies;
    this.#held = held;
  }

  watch(driver: Driver, config: ResourceConfig): Driver {
    if (!isAddress(config) && !isProgram(config)) return driver;
    const act =
      (action: 'start' | 'stop'): Driver['start'] =>
      (resource, context) => {
        const watch = this.#watchOf(context.service);
        if (watch !== null) note(watch, resource, null);
        this.#replies?.forget(context.service.name);
        this.#noteNeighbour(context.service, resource, null);
        return driver[action](resource, context);
      };
    const probe: Driver['probe'] = async (resource, context) => {
      const seen = await driver.probe(resource, context);
      const watch = this.#watchOf(context.service);
      this.#noteNeighbour(context.service, resource, seen.state === 'up' ? driver : null);
      if (watch === null) return seen;
      note(watch, resource, seen.state === 'up' ? driver : null);
      watch.probedMs = performance.now();
      if (watch.probedMs >= watch.state.dueMs) void this.#follow(watch, watch.state);
      const unserved = faultOf(watch, resource, 'active');
      return unserved === undefined ? seen : {unserved, ...seen};
    };
    const ready: Driver['ready'] = async (resource, context) =>
      this.#ready(await driver.ready(resource, context), resource, context);
    return {...driver, start: act('start'), stop: act('stop'), probe, ready};
  }

  #noteNeighbour(service: ServiceConfig, one: ResourceConfig, driver: Driver | null): void {
    const key = `${service.name} ${one.rid}`;
    if (driver === null || service.resources.some(isAddress)) this.#neighbours.delete(key);
    else this.#neighbours.set(key, () => killTargetFrom(driver, service, one));
  }

  async #ready(own: Readiness, one: ResourceConfig, context: ReadyContext): Promise<Readiness> {
    const watch = this.#watchOf(context.service);
    if (watch === null || own.word === 'not-ready' || !context.isElsewhere) return own;
    // A switchover must not be held back by a fault that has just been corrected.
    if (context.isForMove && faultOf(watch, one, 'standby') !== undefined)
      await this.#look(watch, watch.state, 0);
    const detail = faultOf(watch, one, 'standby');
    if (detail === undefined) return own;
    // A routine result is only a warning, because a switchover runs a check of its own.
    return {...own, word: 'not-ready', detail, ...(!context.isForMove && {isMendedByMove: true})};
  }

  /** Null if the service is not of a kind that can be judged. */
  #watchOf(service: ServiceConfig): Watch | null {
    const last = this.#watches.get(service.name);
    if (last?.service.resources === service.resources) return last;
    const enabled = service.resources.filter(({disabled}) => !disabled);
    const addresses = enabled.filter(isAddress);
    const programs = enabled.filter((one) => isProgram(one) && one.part !== 'primary');
    const promotions = enabled.filter(({part}) => part === 'primary');
    this.#watches.delete(service.name);
    if (addresses.length === 0 || programs.length === 0 || enabled.some(servesOtherwise))
      return null;
    // An edit of the service must not end an alarm and raise it again.
    const {up = new Map<string, Driver>(), state: was} = last ?? {};
    const state = {...newState(), suspicion: was?.suspicion, fault: was?.fault};
    const watch = {service, addresses, programs, promotions, up, state, probedMs: 0};
    this.#watches.set(service.name, watch);
    return watch;
  }

  /** Looks once, and again by itself shortly after a start, or while something is wrong. */
  async #follow(watch: Watch, state: State): Promise<void> {
    if (watch.state !== state || this.#watches.get(watch.service.name) !== watch) return;
    state.dueMs = Infinity;
    await this.#look(watch, state, (pauseOf(state) ?? 2 * lookEveryMs) / 2);
    const pauseMs = pauseOf(state);
    if (pauseMs === null || !roleOf(watch) || performance.now() - watch.probedMs > abandonedMs)
      state.dueMs = performance.now() + lookEveryMs;
    else setTimeout(() => void this.#follow(watch, state), pauseMs).unref();
  }

  async #look(watch: Watch, state: State, ageMsMax: number): Promise<void> {
    const nowMs = performance.now();
    const sinceMs = nowMs - ageMsMax;
    const found = await this.#find(watch, {sinceMs, memory: state.memory}).catch(() => null);
    const before = state.fault;
    if (found === null) state.suspicion = state.fault = undefined;
    else {
      const {text, waitMs} = found;
      if (state.suspicion?.text !== text) state.suspicion = {text, sinceMs: nowMs};
      const hasLasted = nowMs - state.suspicion.sinceMs >= waitMs;
      if (hasLasted || before !== undefined) state.fault = text;
    }
    if (state.fault !== before && watch.state === state)
      this.#held.checkNow({resource: watch.programs.at(-1)!, context: watch});
  }

  async #find(watch: Watch, question: Pick<Question, 'sinceMs' | 'memory'>) {
    const role = roleOf(watch);
    if (role === null) return null;
    const addresses = await Promise.all(watch.addresses.map((one) => addressOf(watch, one)));
    if (!addresses.every((one) => one !== null)) return null;
    const whole: Question = {
      ...question,
      addresses,
      isStandby: role === 'standby',
      pids: async () =>
        pidsOf(await Promise.all(watch.programs.map((one) => killTargetOf(watch, one)))),
      neighbours: async () => {
        const targets = await Promise.all([...this.#neighbours.values()].map((ask) => ask()));
        return pidsOf(targets.filter(({isWhole}) => isWhole));
      },
    };
    const wanted = someOf(addresses.map(({text}) => text));
    const listeners = await this.#survey(whole);
    if (listeners.length === 0)
      return role === 'active' ? this.#findWrongAnswers(watch, whole, wanted) : null;
    const bound = someOf([...new Set(listeners.map(socketText))].toSorted());
    const text =
      `the server listens on ${bound}, but not on the service address ${wanted}; ` +
      'configure it to listen on that address or on all addresses, and restart it';
    return {text, waitMs: patienceMs(watch.programs, listeners)};
  }

  async #findWrongAnswers({service}: Watch, question: Question, wanted: string) {
    const ports = (await this.#replies?.misanswered(service.name, question)) ?? [];
    if (ports.length === 0) return null;
    const text =
      `the server on UDP port ${someOf(ports.map(String))} answers requests to ${wanted} from ` +
      'another address, so clients drop the answers; configure it to listen on the service ' +
      'address, and restart it';
    return {text, waitMs: 0};
  }
}

/** Records that the resource is up, or with null that it is not. */
function note(watch: Watch, {rid}: ResourceConfig, driver: Driver | null): void {
  if (watch.up.has(rid) !== (driver !== null)) watch.state = newState();
  if (driver === null) watch.up.delete(rid);
  else watch.up.set(rid, driver);
}

function faultOf(watch: Watch, {rid}: ResourceConfig, role: 'active' | 'standby') {
  const {fault} = watch.state;
  return fault && rid === watch.programs.at(-1)?.rid && roleOf(watch) === role ? fault : undefined;
}

function killTargetOf({service, up}: Watch, one: ResourceConfig): Promise<KillTarget> {
  return killTargetFrom(up.get(one.rid), service, one);
}

async function killTargetFrom(
  driver: Driver | undefined,
  service: ServiceConfig,
  one: ResourceConfig,
): Promise<KillTarget> {
  const limits = {deadlineMs: killTargetMsMax, signal: AbortSignal.timeout(killTargetMsMax)};
  const context: DriverContext = {service, epoch: 0, log: () => undefined, ...limits};
  return (await driver?.killTarget?.(one, context)) ?? noKillTarget;
}

/** A host name is known only while its address is up on this node. */
async function addressOf(watch: Watch, one: ResourceConfig): Promise<IpAddress | null> {
  if ('address' in one && one.address !== null) return one.address;
  return parseAddress((await killTargetOf(watch, one)).addresses?.[0]?.address ?? '');
}
