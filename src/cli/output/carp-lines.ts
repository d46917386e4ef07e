/** The output of `ha carp watch`: one line for each change, and not for each packet. */

import type {Advertiser} from '../../base/host/carp/advertisers.ts';
import type {CarpListener} from '../../base/host/carp/listener.ts';
import {carpFaults, type CarpFault} from '../../base/host/carp/packet.ts';

/**
 * A host counts as silent after this number of advertisement intervals without a packet. A CARP
 * backup takes over after the same time.
 */
const silentIntervals = 3;
/** Additional time before a host counts as silent, ms. The packets of a busy host may be late. */
const slackMs = 500;

interface Said {
  readonly text: string;
  readonly heardMs: number;
  readonly silentMs: number;
}

export class CarpReport {
  /**
   * True if something was wrong: two hosts were master at the same time, or a packet had a wrong
   * signature. `ha carp watch` then exits with an error code.
   */
  hasFault = false;
  readonly #listener: CarpListener;
  readonly #said = new Map<number, Said>();
  readonly #dropped = new Set<CarpFault>();

  constructor(listener: CarpListener) {
    this.#listener = listener;
  }

  /** Lines for what has changed since the last call. */
  lines(nowMs: number): readonly string[] {
    const heard = this.#listener.take();
    const groups = [...heard].flatMap((vhid) => this.#answering(vhid, nowMs));
    const silent = [...this.#said].flatMap(([vhid, {heardMs, silentMs}]) => {
      if (nowMs - heardMs < silentMs) return [];
      this.#said.delete(vhid);
      return [`vhid ${vhid}: no host sends advertisements any more`];
    });
    return [...groups, ...silent, ...this.#drops()];
  }

  #answering(vhid: number, nowMs: number): readonly string[] {
    const {advertisers} = this.#listener;
    const masters = advertisers.mastersOf(vhid);
    const last = advertisers.lastOf(vhid);
    if (last === null) return [];
    const isStrange = [last, ...masters].some(({isSigned}) => isSigned === false);
    this.hasFault ||= masters.length > 1 || isStrange;
    const text = masters.length > 1 ? twoMasters(masters) : `${named(last)} answers`;
    const said = this.#said.get(vhid);
    const silentMs = silentIntervals * intervalMs(last) + slackMs;
    this.#said.set(vhid, {text, heardMs: nowMs, silentMs});
    return said?.text === text ? [] : [`vhid ${vhid}: ${text}`];
  }

  /**
   * Returns a line for each new reason why packets were dropped. A reason is shown only once,
   * because a flood of packets would otherwise fill the screen.
   */
  #drops(): readonly string[] {
    return [...this.#listener.dropped.keys()].flatMap((fault) => {
      if (this.#dropped.has(fault)) return [];
      this.#dropped.add(fault);
      return [`dropped a packet that ${carpFaults[fault]}`];
    });
  }

  /** The summary at the end of the watch. */
  summary(): readonly string[] {
    const {dropped, missigned} = this.#listener;
    const strange =
      `${missigned} packets had a wrong signature: ` +
      'their sender is configured with a different CARP password or different virtual addresses';
    return [
      ...[...dropped].map(
        ([fault, count]) => `dropped ${count} packets: each ${carpFaults[fault]}`,
      ),
      ...(missigned === 0 ? [] : [strange]),
    ];
  }
}

function twoMasters(masters: readonly Advertiser[]): string {
  const names = masters.map(named).join(' and ');
  return `TWO MASTERS: ${names} advertise as master at the same time`;
}

function named({from, advbase, advskew, isSigned}: Advertiser): string {
  const strange =
    isSigned === false
      ? ', wrong signature: that host uses a different password or different virtual addresses'
      : '';
  return `${from} (advbase ${advbase}, advskew ${advskew}${strange})`;
}

function intervalMs({advbase, advskew}: Advertiser): number {
  return (advbase + advskew / 256) * 1_000;
}
