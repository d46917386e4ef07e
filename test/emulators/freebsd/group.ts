/**
 * One group of CARP in the emulated kernel, after sys/netinet/ip_carp.c. Its advertisements are
 * broadcasts of UDP. Linux has the address only while the group is MASTER.
 */

import {createSocket, type Socket} from 'node:dgram';
import {advance, enter, hear, type Member, type Segment, type State} from '../carp/segment.ts';
import {ip, networkOf} from './links.ts';

export const carpPort = 1_112;

export interface Advertisement {
  readonly from: string;
  /** Only groups with the same vhid, password and address hear each other. */
  readonly key: string;
  readonly intervalMs: number;
}

interface Wire {
  readonly socket: Socket;
  readonly changed: (group: Group) => void;
}

export class Group {
  readonly id = crypto.randomUUID();
  /** Before FreeBSD 10 it is an interface of its own, such as `carp0`. */
  readonly device: string;
  parent = '';
  vhid = 0;
  pass = '';
  address = '';
  prefix = 32;
  /** carp_alloc(), with CARP_DFLTINTV of sys/netinet/ip_carp.h. */
  readonly member: Member = {
    state: 'INIT',
    advbase: 1,
    advskew: 0,
    demotion: 0,
    preempt: false,
    isCut: false,
    dueMs: 0,
  };
  readonly #segment: Segment;
  readonly #wire: Wire;
  #told: State = 'INIT';

  constructor(device: string, wire: Wire) {
    this.device = device;
    this.#wire = wire;
    const send = (intervalMs: number): void => {
      const text = JSON.stringify({from: this.id, key: this.#key, intervalMs});
      wire.socket.send(text, carpPort, `${networkOf(this.address)}.255`, () => undefined);
    };
    this.#segment = {nowMs: performance.now(), members: {own: this.member}, events: [], send};
  }

  get isOld(): boolean {
    return this.device.startsWith('carp');
  }

  get #key(): string {
    return `${this.vhid} ${this.pass} ${this.address}`;
  }

  /** carp_sc_state(): without link a group is INIT. With the link it begins as a backup. */
  setLink(isThere: boolean): void {
    if (isThere === (this.member.state === 'INIT')) this.#enter(isThere ? 'BACKUP' : 'INIT');
  }

  /** carp_ioctl(): a group in INIT ignores the request, without an error. */
  request(state: State): void {
    if (this.member.state !== 'INIT' && this.member.state !== state) this.#enter(state);
  }

  /** carp_input_c() */
  hear({from, key, intervalMs}: Advertisement): void {
    if (from === this.id || key !== this.#key || this.member.state === 'INIT') return;
    const wasMaster = this.member.state === 'MASTER';
    this.#segment.nowMs = performance.now();
    hear(this.#segment, 'own', intervalMs);
    this.tick();
    if (wasMaster && this.member.state === 'MASTER') this.#announce();
  }

  tick(): void {
    advance(this.#segment, performance.now());
    const [before, {state}] = [this.#told, this.member];
    if (state === before) return;
    this.#told = state;
    const place = [`${this.address}/32`, 'dev', this.parent];
    if (before === 'MASTER') ip('addr', 'del', ...place);
    if (state === 'MASTER') {
      ip('addr', 'add', ...place);
      this.#announce();
    }
    this.#wire.changed(this);
  }

  #enter(state: State): void {
    this.#segment.nowMs = performance.now();
    enter(this.#segment, 'own', state);
    this.tick();
  }

  /** carp_send_arp(). Linux asks for an absent host, and all neighbours note who has asked. */
  #announce(): void {
    const socket = createSocket('udp4').on('error', () => socket.close());
    socket.bind(0, this.address, () => {
      socket.send('', 9, `${networkOf(this.address)}.253`, () => socket.close());
    });
  }
}
