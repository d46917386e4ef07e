/**
 * The agents `ping` and `ethmonitor` write a node attribute, and rules keep resources away from
 * nodes where it is low. Here the daemon measures the same: `[ping]` and `track_interface`.
 */

import {limits} from '../../../base/common/limit-table.ts';
import {targetText} from '../../../config/read/address-values.ts';
import type {Key, PlannedSection} from '../plan.ts';
import {isEthmonitor, isPing} from './agents.ts';
import {isStopped, type Cib, type Primitive} from './cib.ts';
import type {Context} from './context.ts';

export interface Sensor {
  readonly attribute: string;
  /** The attribute is this number times the targets that answer. */
  readonly multiplier: number;
  /** Addresses, or one interface. */
  readonly targets: readonly string[];
  readonly isPing: boolean;
}

/** What a rule asks of a sensor. */
export interface Watch {
  readonly sensor: Sensor;
  /** With fewer answering targets the rule gives its lowest score. */
  readonly needed: number;
  /** True if the rule bans such a node. Otherwise it only prefers the others. */
  readonly bans: boolean;
}

const hostsOf = ({parameters}: Primitive): readonly string[] =>
  (parameters.all.get('host_list') ?? '').match(/[^\s,]+/g) ?? [];

export function sensorsOf({primitives}: Cib): readonly Sensor[] {
  return primitives
    .filter((one) => (isPing(one) || isEthmonitor(one)) && !isStopped(one))
    .map((one) => {
      const {all} = one.parameters;
      const device = all.get('interface') ?? '';
      return {
        attribute: all.get('name') ?? (isPing(one) ? 'pingd' : `ethmonitor-${device}`),
        multiplier: Number(all.get('multiplier')) || 1,
        targets: isPing(one) ? hostsOf(one) : [device],
        isPing: isPing(one),
      };
    });
}

const isAddress = (host: string): boolean => targetText(host) !== null;

/** All ping resources share the one section `[ping]`. */
export class Tracking {
  readonly #context: Context;
  readonly #targets: readonly string[];
  readonly #needed: number;

  constructor(context: Context, watches: readonly Watch[]) {
    this.#context = context;
    const hosts = sensorsOf(context.cib).flatMap((one) => (one.isPing ? one.targets : []));
    this.#targets = [...new Set(hosts.filter(isAddress))].slice(0, limits.cluster.pingTargets.most);
    const asked = watches.filter(({sensor}) => sensor.isPing).map(({needed}) => needed);
    this.#needed = asked.length === 0 ? 1 : Math.min(this.#targets.length, ...asked);
    for (const one of context.cib.primitives) {
      if (isPing(one) || isEthmonitor(one)) this.#nameSettings(one);
    }
  }

  get sections(): readonly PlannedSection[] {
    const keys: readonly Key[] = [
      ['targets', this.#targets.join(' ')],
      ['needed', String(this.#needed)],
    ];
    return this.#targets.length === 0 ? [] : [{name: 'ping', keys}];
  }

  /** The keys of a service with these resources and rules. */
  keysFor(primitives: readonly Primitive[], watches: readonly Watch[]): readonly Key[] {
    for (const watch of watches) this.#nameDifference(primitives, watch);
    const devices = new Set([
      ...primitives.flatMap(({parameters}) => parameters.all.get('nic')?.match(/^[^:]+/) ?? []),
      ...watches.flatMap(({sensor}) => (sensor.isPing ? [] : sensor.targets)),
    ]);
    const hasTargets = this.#targets.length > 0;
    const usesPing = hasTargets && watches.some(({sensor}) => sensor.isPing);
    if (devices.size === 0) return usesPing ? [['track', 'ping']] : [];
    const named: Key = ['track_interface', [...devices].join(' ')];
    return hasTargets && !usesPing ? [['track', 'interface'], named] : [named];
  }

  #nameDifference(primitives: readonly Primitive[], {sensor, needed, bans}: Watch): void {
    const tell = (text: string): void =>
      this.#context.notes.changed(`${primitives.map(({id}) => id).join(', ')}: ${text}`);
    const rule = `the rule on ${sensor.attribute}`;
    if (sensor.isPing && this.#targets.length === 0) {
      tell(`${rule} is lost. Add [ping] with the addresses of its targets, and track = ping.`);
      return;
    }
    const isSame = needed === this.#needed && sensor.targets.join() === this.#targets.join();
    if (sensor.isPing && !isSame) {
      const now = `${this.#needed} of ${this.#targets.join(' ')}`;
      tell(`${rule} needed ${needed} of ${sensor.targets.join(' ')}, but [ping] needs ${now}.`);
    }
    const way = bans
      ? 'If no node is connected, ha does not stop the service'
      : 'ha leaves a node that is cut off, and weighs no scores';
    this.#context.notes.changed(`Each rule on ${sensor.attribute} became tracking. ${way}.`);
  }

  #nameSettings(one: Primitive): void {
    const {notes} = this.#context;
    const {id, parameters, meta, operations} = one;
    const words = [...parameters.all.keys(), ...meta.keys(), ...operations.map(({name}) => name)];
    for (const word of [id, ...words.filter((own) => !/^(?:host_list|interface)$/.test(own))]) {
      notes.needless(one, word, 'on each node, ha itself watches interfaces and ping targets');
    }
    const left = isStopped(one) ? [] : hostsOf(one).filter((own) => !this.#targets.includes(own));
    if (left.length === 0) return;
    const why = left.some(isAddress) ? 'has no room for more targets' : 'needs IP addresses';
    notes.missing(one, `${id} host_list=${left.join(' ')}: [ping] ${why}`);
  }
}
