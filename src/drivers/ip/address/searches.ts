/** Searches for other hosts that have one of the addresses of a service. */

import type {IpResource} from './type.ts';
import type {IpAddress} from '../../../base/common/ip-address.ts';
import {findConflict} from './conflict.ts';
import {guessPrefix, type Interface} from '../../kit/network/interfaces.ts';
import type {AddressMonitor} from './monitor.ts';
import {lookUp, readInterfaces} from '../../kit/network/read-interfaces.ts';
import type {ActContext} from '../../kit.ts';

/**
 * How long the result of an address conflict check is cached, ms. The start of a service's first
 * address checks all of its addresses, and the starts of the other addresses reuse that result.
 */
const checkedMs = 5_000;

interface Checked {
  readonly epoch: number;
  readonly atMs: number;
  readonly fault: Promise<Refusal | null>;
}

/**
 * The reason why a service's addresses can not be started. `detail` is the full error message.
 * `brief` is the shorter message that OpenSVC prints in this case.
 */
interface Refusal {
  readonly detail: string;
  readonly brief: string;
}

type AddressOf = (resource: IpResource, context: ActContext) => Promise<IpAddress | string>;

export class Searches {
  readonly #addressOf: AddressOf;
  readonly #monitor: AddressMonitor;
  /** For each service, the last check for address conflicts. */
  readonly #checked = new Map<string, Checked>();

  constructor(addressOf: AddressOf, monitor: AddressMonitor) {
    this.#monitor = monitor;
    this.#addressOf = addressOf;
  }

  /**
   * Checks all addresses of the service before the first one is started. So if one of them has a
   * conflict, none is started.
   */
  async beforeStart(resource: IpResource, context: ActContext): Promise<Refusal | null> {
    const {service, epoch} = context;
    const known = this.#checked.get(service.name);
    const isFresh =
      known !== undefined &&
      known.epoch === epoch &&
      performance.now() - known.atMs < checkedMs &&
      resource.rid !== firstIp(context)?.rid;
    if (isFresh) return known.fault;
    const fault = this.ofAll(context, {isLook: false});
    this.#checked.set(service.name, {epoch, atMs: performance.now(), fault});
    return fault;
  }

  async ofAll(context: ActContext, {isLook}: {readonly isLook: boolean}): Promise<Refusal | null> {
    const interfaces = await readInterfaces();
    if (typeof interfaces === 'string') return plainly(interfaces);
    const faults = await Promise.all(
      ipsOf(context).map((resource) => this.#ofOne({resource, interfaces, context, isLook})),
    );
    return faults.find((fault) => fault !== null) ?? null;
  }

  async #ofOne({
    resource,
    interfaces,
    context,
    isLook,
  }: {
    readonly resource: IpResource;
    readonly interfaces: readonly Interface[];
    readonly context: ActContext;
    readonly isLook: boolean;
  }): Promise<Refusal | null> {
    // The provider decides who has it, and may answer for it while no machine does.
    if (resource.claim !== undefined) return null;
    const address = await this.#addressOf(resource, context);
    if (typeof address === 'string') return resource.optional ? null : plainly(address);
    const on = interfaces.find((one) => one.name === resource.device);
    const held = await lookUp(address);
    const isHere = held !== null && typeof held !== 'string';
    if (on === undefined || isHere) return null;
    if (!isLook) this.#monitor.admit(resource, address);
    context.log(`checking ${address.text} availability`);
    const {signal, log} = context;
    const isNear = guessPrefix(on, address) !== null;
    const isFree =
      isNear && (await this.#monitor.isFree(resource, address, {...context, waits: true}));
    const question = {address, on, isNear, isLook, times: this.#monitor.times(), signal, log};
    const conflict = isFree ? null : await findConflict(question);
    if (signal.aborted) return plainly('cancelled during the check for an address conflict');
    if (conflict === null || resource.optional) return null;
    const where = `${address.text} is already up on another host: ${conflict}`;
    log(where);
    const brief = `start aborted due to resource ${resource.rid} conflict`;
    return {detail: `${brief}: ${where}`, brief};
  }
}

function plainly(text: string): Refusal {
  return {detail: text, brief: text};
}

function ipsOf({service}: ActContext): readonly IpResource[] {
  return service.resources.filter(
    (one): one is IpResource => one.type === 'ip' && !one.disabled && !one.encap,
  );
}

export function firstIp(context: ActContext): IpResource | undefined {
  return ipsOf(context)[0];
}
