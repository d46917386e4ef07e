/**
 * The driver for a service's IP address. A start checks that no other host has the address, then
 * adds and announces it.
 */

import {setTimeout as sleep} from 'node:timers/promises';
import type {IpResource} from './type.ts';
import type {Expectation, ReadyContext} from '../../../failover/types.ts';
import {noKillTarget, type KillTarget} from '../../../base/common/kill-target.ts';
import {nodeName} from '../../../base/common/ids.ts';
import type {IpAddress} from '../../../base/common/ip-address.ts';
import {answer, Deadline, defineDriver, done, failed, notReady, ready, refused} from '../../kit.ts';
import {unmeasured} from '../../kit.ts';
import type {ActContext, DefinedDriver, DriverHost, ProbeOutcome, Readiness} from '../../kit.ts';
import type {Untimed} from '../../kit.ts';
import {recentReads} from '../../kit/shared-read.ts';
import {Announcer} from '../../kit/network/announce.ts';
import {addAddress, removeHeld} from './change.ts';
import type {WithClaim} from './config/claim-keys.ts';
import {insideCode} from '../lazy.ts';
import {AddressMonitor} from './monitor.ts';
import {probeAddress} from './probe.ts';
import {firstIp, Searches} from './searches.ts';
import {SourceOrder} from './source-order.ts';
import {
  concernsAddress,
  findAddress,
  guessPrefix,
  interfaceFault,
  isCoveredOn,
  noPrefix,
  type Held,
  type Interface,
} from '../../kit/network/interfaces.ts';
import {ipv6State, lookUp, readInterfaces, listCommand} from '../../kit/network/read-interfaces.ts';
import {Names} from '../resolve.ts';
import {interfaceReady, plainlyReady} from '../ready.ts';
import type {KnownPlacement, Placement} from '../../../base/os/parts/network.ts';
import {system} from '../../../base/os/system.ts';
import {proxyLine} from './conflict.ts';
import {whoAnswers} from './questions.ts';
import {probeCount} from '../../../config/times/address-search.ts';

/** Pause between two checks of a tentative IPv6 address, or of an interface that is down, ms. */
const lookMs = 50;
/** The longest wait for an interface, ms. */
const interfaceMsMax = 60_000;
/** So long an address waits for the host's own one, which must be the first of its network, ms. */
const hostAddressMs = 1_000;
/** The time limit for resolving a name before its start, ms. */
const earlyNameMs = 2_000;
const ofServicesMax = 16_384;

export function createIpDriver(host: DriverHost): DefinedDriver<IpResource> {
  const driver = new IpDriver(host);
  return defineDriver<IpResource>(host, {
    type: 'ip',
    label: (resource) => `${resource.name}@${resource.label ?? resource.device}`,
    describe,
    foresee: ({resource, context}, action) => driver.foresee(resource, action, context),
    probe: ({resource, context}) => driver.probe(resource, context),
    heed: concernsAddress,
    expect: (resource, expectation) => driver.expect(resource, expectation),
    ready: ({resource, context}) => driver.ready(resource, context),
    killTarget: ({resource, context}) => driver.killTarget(resource, context),
    start: ({resource, context}) => driver.start(resource, context),
    stop: ({resource, context}) => driver.stop(resource, context),
  });
}

interface Found {
  readonly interfaces: readonly Interface[];
  readonly address: IpAddress;
  readonly held: Held | null;
}

class IpDriver {
  readonly #host: DriverHost;
  readonly #names: Names;
  readonly #announcer: Announcer;
  readonly #monitor: AddressMonitor;
  readonly #searches: Searches;
  /** The addresses that were probed. They come and go, so no other may rely on their routes. */
  readonly #ofServices = new Set<string>();
  /** The prefix with which each address was added, by `ipname`. */
  readonly #prefixes = new Map<string, number>();
  /** Only the daemon has one. */
  readonly #order: SourceOrder | undefined;

  constructor(host: DriverHost) {
    this.#host = host;
    this.#announcer = host.announcer ?? new Announcer();
    this.#order = host.announcer && new SourceOrder(host.announcer, this.#ofServices);
    const state = host.environment?.['HA_STATE'];
    this.#names = new Names(state === undefined ? {} : {file: `${state}/addresses`});
    const {signal} = new AbortController();
    this.#monitor = new AddressMonitor({
      addressOf: async ({address, name}) =>
        address ?? this.#names.recall(name, {deadline: Deadline.in(earlyNameMs), signal}),
      hardwareOf: recentReads(async (node) => host.hardwareOn?.(nodeName(node)) ?? null),
      times: host.searchTimes,
    });
    this.#searches = new Searches((...asked) => this.#addressOf(...asked), this.#monitor);
  }

  expect(resource: IpResource, expectation: Expectation): void {
    if (!resource.encap && !resource.claim) this.#monitor.expect(resource, expectation);
  }

  async probe(resource: IpResource, context: ActContext): Promise<ProbeOutcome> {
    const address = await this.#addressOf(resource, context);
    if (resource.encap)
      return insideCode.get().probeInside({host: this.#host, resource, context}, address);
    if (typeof address === 'string') return answer('unknown', address);
    if (this.#ofServices.size < ofServicesMax) this.#ofServices.add(address.text);
    const seen = await probeAddress(resource, address);
    const owner = {service: context.service.name, device: resource.device, label: resource.label};
    if (address.family === 4) this.#order?.probed(address.text, seen.state === 'up' ? owner : null);
    return seen;
  }

  async foresee(
    resource: IpResource,
    action: 'start' | 'stop',
    context: ActContext,
  ): Promise<readonly string[]> {
    const address = await this.#addressOf(resource, context);
    const interfaces = await readInterfaces();
    if (typeof address === 'string') return [`# ${address}`];
    if (typeof interfaces === 'string') return [`# ${interfaces}`];
    const found = action === 'stop' ? findAddress(interfaces, address) : null;
    if (found !== null) {
      const {at, held} = found;
      return commandsFor({address, prefix: held.prefix, device: at.name, label: null}, action);
    }
    const {device, label} = resource;
    const on = interfaces.find((one) => one.name === device);
    const fault = interfaceFault(resource, on);
    if (on === undefined || fault !== null) return [`# ${fault ?? ''}`];
    const prefix = resource.prefix ?? guessPrefix(on, address);
    if (prefix === null) return [`# ${noPrefix}`];
    const isCovered = isCoveredOn(on, {address, prefix}, this.#ofServices);
    return commandsFor({address, prefix, device, label, isCovered}, action, resource);
  }

  async start(written: IpResource, context: ActContext): Promise<Untimed> {
    if (written.encap) return this.#startInside(written, context);
    const resource = context.patient === true ? await this.#whenUsable(written, context) : written;
    const found = await this.#find(resource, context);
    if (typeof found === 'string') return refused(found);
    const {address, held} = found;
    if (held !== null && held.held.state === 'ok') {
      return done(`${address.text} is already up on ${held.at.name}`);
    }
    // The address of a suspension comes back as it was, also before the carrier does.
    const {resumes = false} = context;
    const seat = seatOf(resumes ? {...resource, checkCarrier: false} : resource, found);
    if (typeof seat === 'string') return refused(seat);
    const {on, prefix} = seat;
    const conflict = resumes ? null : await this.#searches.beforeStart(resource, context);
    if (conflict !== null) return {...refused(conflict.detail), brief: conflict.brief};
    if (held !== null) await this.#remove(resource, context, held);
    if (resource.address === null) await this.#names.take(resource.name, address);
    const {device, label} = resource;
    const isCovered = isCoveredOn(on, {address, prefix}, this.#ofServices);
    // The rest of an early search is shorter than the duplicate address detection of IPv6.
    const waits = address.family === 6;
    const isSure = resumes || resource.claim !== undefined;
    const isAlone = isSure || (await this.#monitor.isFree(resource, address, {...context, waits}));
    if (this.#prefixes.size < ofServicesMax) this.#prefixes.set(resource.name, prefix);
    const place = {address, prefix, device, label, isCovered, isAlone};
    return this.#add(resource, {on, place}, context);
  }

  /**
   * A restart of the network takes the address away, and for a moment also the interface and the
   * host's own address. If that one stays away, the result has the prefix of the last start.
   */
  async #whenUsable(resource: IpResource, context: ActContext): Promise<IpResource> {
    const address = await this.#addressOf(resource, context);
    if (typeof address === 'string') return resource;
    const wait = Deadline.in(Math.min(interfaceMsMax, context.deadline.leftMs / 2));
    const prefix = resource.prefix ?? this.#prefixes.get(resource.name) ?? null;
    const isSingle = prefix === address.bytes.length * 8;
    let forHost: Deadline | null = null;
    for (let looks = 0; !wait.isOver && !context.signal.aborted; looks += 1) {
      const interfaces = await readInterfaces();
      if (typeof interfaces === 'string') break;
      const on = interfaces.find((one) => one.name === resource.device);
      if (on !== undefined && interfaceFault(resource, on) === null) {
        if (guessPrefix(on, address) !== null) break;
        forHost ??= Deadline.in(isSingle ? 0 : hostAddressMs);
        if (prefix !== null && forHost.isOver) return {...resource, prefix};
      }
      if (looks === 0) context.log(`waiting for ${resource.device}`);
      await sleep(lookMs);
    }
    return resource;
  }

  /** While another node may have the addresses, only a planned move asks the network. */
  async ready(resource: IpResource, context: ActContext<ReadyContext>): Promise<Readiness> {
    const act = {host: this.#host, resource, context};
    const stranger = context.isForMove ? await this.#monitor.stranger(resource, context) : null;
    if (stranger !== null) {
      const where = `${stranger} answered on ${resource.device}`;
      return notReady(`${resource.name} is also up on another host: ${where}`);
    }
    const plain = context.isElsewhere ? await plainlyReady(act) : null;
    return (
      plain ??
      interfaceReady(act, async (interfaces) => {
        const address = await (context.isElsewhere
          ? (resource.address ?? this.#names.recall(resource.name, context))
          : this.#addressOf(resource, context));
        if (typeof address === 'string') return notReady(address);
        const held = findAddress(interfaces, address);
        if (held !== null) return ready(`${address.text} is up on ${held.at.name}`);
        const seat = seatOf(resource, {interfaces, address, held});
        if (seat === noPrefix && resource.rid !== firstIp(context)?.rid) {
          return unmeasured('its netmask may follow from an earlier address of the service');
        }
        if (typeof seat === 'string') return notReady(seat);
        const conflict = context.isElsewhere
          ? null
          : await this.#searches.ofAll(context, {isLook: true});
        if (conflict !== null) return notReady(conflict.detail);
        return ready(
          `${resource.device} is up${seat.on.hasCarrier === true ? ' and has carrier' : ''}`,
        );
      })
    );
  }

  async killTarget(resource: IpResource, context: ActContext): Promise<KillTarget> {
    const address = await this.#addressOf(resource, context);
    if (typeof address === 'string') return noKillTarget;
    return {addresses: [{address: address.text}], isWhole: true, suspend: 'end'};
  }

  async stop(resource: IpResource, context: ActContext): Promise<Untimed> {
    const address = await this.#addressOf(resource, context);
    if (typeof address === 'string') return failed(address);
    const ended = await (resource.encap
      ? insideCode
          .get()
          .actInside({host: this.#host, resource: {...resource, address}, context}, 'stop')
      : this.#takeDown(resource, address, context));
    if (ended.kind === 'done') this.#names.release(resource.name);
    return ended;
  }

  async #takeDown(resource: IpResource, address: IpAddress, context: ActContext): Promise<Untimed> {
    this.#announcer.cancel(address);
    const found = await lookUp(address);
    if (typeof found === 'string') return failed(found);
    if (found === null) {
      return done(`${address.text} is already down on ${resource.device}`);
    }
    return this.#remove(resource, context, found);
  }

  async #addressOf(resource: IpResource, context: ActContext): Promise<IpAddress | string> {
    return resource.address ?? this.#names.resolve(resource.name, context);
  }

  /** The address to add, and the interface of this host that already has it, if any. */
  async #find(resource: IpResource, context: ActContext): Promise<Found | string> {
    const address = await this.#addressToTake(resource, context);
    if (typeof address === 'string') return address;
    const [interfaces, held] = await Promise.all([readInterfaces(), lookUp(address)]);
    if (typeof interfaces === 'string') return interfaces;
    return typeof held === 'string' ? held : {interfaces, address, held};
  }

  /**
   * Returns the IP address that a start should add. If the resource is configured with a host name,
   * keep the address that the name had at the last start, provided that this address is still on a
   * local interface. Otherwise resolve the name again, because its address may have changed.
   */
  async #addressToTake(resource: IpResource, context: ActContext): Promise<IpAddress | string> {
    if (resource.address !== null) return resource.address;
    const address = await this.#addressOf(resource, context);
    const isGone = typeof address !== 'string' && (await lookUp(address)) === null;
    const isOld = isGone && this.#names.release(resource.name);
    return isOld ? this.#addressOf(resource, context) : address;
  }

  async #startInside(resource: IpResource, context: ActContext): Promise<Untimed> {
    const address = await this.#addressOf(resource, context);
    if (typeof address === 'string') return refused(address);
    if (resource.address === null) await this.#names.take(resource.name, address);
    return insideCode
      .get()
      .actInside({host: this.#host, resource: {...resource, address}, context}, 'start');
  }

  #remove(resource: IpResource, context: ActContext, found: Held): Promise<Untimed> {
    return removeHeld({host: this.#host, resource, context}, found);
  }

  /** Adds the address, waits until it is certain that no other host has it, and announces it. */
  async #add(
    resource: IpResource,
    {on, place}: {readonly on: Interface; readonly place: KnownPlacement},
    context: ActContext,
  ): Promise<Untimed> {
    const added = await addAddress({host: this.#host, resource, context}, on, place);
    if (added.kind !== 'done') return added;
    const {address, prefix} = place;
    const state = address.family === 6 ? await untilSettled(address, context) : 'ok';
    if (state === 'tentative') {
      return failed(
        `${address.text} cannot be used: it is still tentative, ` +
          'because duplicate address detection has not finished',
      );
    }
    if (state === 'duplicate') {
      const held = {address, prefix, state, secondary: false} as const;
      const removed = await this.#remove(resource, context, {at: on, held});
      if (removed.kind === 'done' && place.isAlone !== true) {
        const {owners, proxies} = await whoAnswers(on, address, context.signal);
        if (owners.length === 0 && proxies.length > 0) {
          context.log(proxyLine(proxies[0]!, on));
          return this.#add(resource, {on, place: {...place, isAlone: true}}, context);
        }
      }
      const taken =
        `${address.text} is already up on another host (found by IPv6 duplicate address ` +
        'detection)';
      const brief = `start aborted due to resource ${resource.rid} conflict`;
      const detail = `${brief}: ${taken}`;
      return removed.kind === 'done' ? {...failed(detail), brief} : {...removed, detail, brief};
    }
    const unsaid = await this.#announcer.announce(address, on, context.service.name);
    const isSaid = unsaid === null;
    const skipped = `announcement of ${address.text} skipped: ${unsaid}`;
    context.log(isSaid ? announcementOf(address, on.name) : skipped);
    const detail = `${address.text}/${prefix} is up on ${on.name}`;
    return done(isSaid ? detail : `${detail}, not announced: ${unsaid}`);
  }
}

/** Returns the interface and prefix for the address, or the reason why it can not be added. */
function seatOf(
  resource: IpResource,
  {interfaces, address}: Found,
): {readonly on: Interface; readonly prefix: number} | string {
  const on = interfaces.find((one) => one.name === resource.device);
  const fault = interfaceFault(resource, on);
  if (on === undefined || fault !== null) return fault ?? '';
  const prefix = resource.prefix ?? guessPrefix(on, address);
  return prefix === null ? noPrefix : {on, prefix};
}

async function untilSettled(
  address: IpAddress,
  context: ActContext,
): Promise<'ok' | 'tentative' | 'duplicate'> {
  for (;;) {
    // If the state of the address can not be read, the address counts as `ok`.
    const state = (await ipv6State(address))?.state ?? 'ok';
    if (state !== 'tentative') return state;
    if (context.deadline.isOver || context.signal.aborted) return state;
    await sleep(lookMs);
  }
}

// The start and the stop of an address, as commands for `--dry-run` and for the log.

/**
 * The commands of a start or stop, as text. If the configuration has a name instead of an address,
 * the commands contain this name. If the configuration has no prefix, they contain `PREFIX`.
 */
function describe(resource: IpResource, action: 'start' | 'stop'): readonly string[] {
  const {name, device, label, prefix} = resource;
  const address = resource.address ?? {family: 4 as const, text: name, bytes: []};
  const place = {address, prefix: prefix ?? ('PREFIX' as const), device, label};
  return [listCommand.join(' '), ...commandsFor(place, action, resource)];
}

function commandsFor(
  place: Placement,
  action: 'start' | 'stop',
  {claim}: WithClaim = {},
): readonly string[] {
  if (action === 'stop') return [system.network.deleteCommand(place).join(' ')];
  const {address, device} = place;
  const isIpv4 = address.family === 4;
  const asks = isIpv4 ? [`# ARP on ${device}: who has ${address.text}? ${probeCount} times`] : [];
  return [
    ...(claim ? [] : [system.network.pingCommand(address, 1).join(' '), ...asks]),
    system.network.addCommand(place).join(' '),
    `# ${announcementOf(address, device)}`,
  ];
}

function announcementOf({family, text}: IpAddress, device: string): string {
  const what = family === 4 ? 'gratuitous ARP' : 'unsolicited neighbour advertisements';
  return `${what} for ${text} on ${device}`;
}
