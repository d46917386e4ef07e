/**
 * Resolves a host name to an address: first in /etc/hosts, then with DNS. If the name servers do
 * not respond, their previous response is used.
 *
 * While the resolved address is on a local interface, the name stays pinned to it. So a stop
 * removes the address that the start has added, even if DNS has changed since. The address is also
 * saved in the state directory, so that this still works after a restart of the daemon.
 */

import {readFile} from 'node:fs/promises';
import {addressInHosts, parseAddress, type IpAddress} from '../../base/common/ip-address.ts';
import {hostsFile} from '../../base/host/resolver-files.ts';
import {findAddresses, noSuchName} from '../../base/host/find-addresses.ts';
import {Deadline} from '../../base/os/deadline.ts';
import {replaceFile} from '../../base/host/replace-file.ts';

/** Maximum number of cached names. At this limit, a name whose address is not in use is evicted. */
const namesMax = 4_096;
/** After this time the name servers are asked again, ms. */
const freshMs = 60_000;
/** A DNS lookup gets half of the timeout of the action that needs it, but at most this many ms. */
const askMsMax = 5_000;

interface Patience {
  readonly deadline: Deadline;
  readonly signal: AbortSignal;
}

interface Known {
  readonly address: IpAddress;
  /**
   * When the name was last resolved, on the monotonic clock. Null forces a new lookup. It is null
   * in an entry that was loaded from disk after a restart of the daemon, and after `release`.
   */
  readonly atMs: number | null;
  /** True from the time when this node adds the address to an interface until it removes it. */
  readonly isTaken: boolean;
}

export interface NamesOptions {
  /** The file that stores the names. If absent, they are not stored. */
  readonly file?: string;
  /** Name servers to ask in place of those in /etc/resolv.conf. */
  readonly servers?: readonly string[];
}

export class Names {
  readonly #options: NamesOptions;
  readonly #known = new Map<string, Known>();
  #loaded: Promise<void> | null = null;
  #written: Promise<void> = Promise.resolve();

  constructor(options: NamesOptions = {}) {
    this.#options = options;
  }

  /** Returns the address of the name, or an error message. */
  async resolve(name: string, {deadline, signal}: Patience): Promise<IpAddress | string> {
    await (this.#loaded ??= this.#load());
    const known = this.#known.get(name);
    if (known?.isTaken === true) return known.address;
    // A change of /etc/hosts counts at once, even while the last answer is fresh.
    const written = addressInHosts(await hostsFile(), name);
    if (written !== null) return this.#remember(name, written);
    const ageMs = performance.now() - (known?.atMs ?? Number.NEGATIVE_INFINITY);
    if (known !== undefined && ageMs < freshMs) return known.address;
    const found = await findAddresses(name, {
      isUnanimous: true,
      servers: this.#options.servers,
      deadline: Deadline.in(Math.min(deadline.leftMs / 2, askMsMax)),
      signal,
    });
    if (found.ok) return this.#remember(name, parseAddress(found.value[0]!)!);
    if (known !== undefined && found.error !== noSuchName) return known.address;
    return `could not resolve ${name} to an ip address: ${found.error}`;
  }

  /** Like `resolve`, but asks a name server only for a name that was never resolved. */
  async recall(name: string, patience: Patience): Promise<IpAddress | string> {
    await (this.#loaded ??= this.#load());
    return this.#known.get(name)?.address ?? this.resolve(name, patience);
  }

  /**
   * Records on disk that the host name stands for this address ("pins" the name). A later stop can
   * then find the address, even after a restart of the daemon. Call this before adding the address
   * to an interface.
   */
  async take(name: string, address: IpAddress): Promise<void> {
    this.#set(name, {address, atMs: performance.now(), isTaken: true});
    await this.#written;
  }

  /**
   * Undoes `take`. Call this after the address has been removed from the interface. Returns false
   * if the name was not pinned to an address.
   */
  release(name: string): boolean {
    const known = this.#known.get(name);
    if (known?.isTaken !== true) return false;
    // The name is looked up again as soon as possible, because it may have another address now.
    this.#set(name, {...known, atMs: null, isTaken: false});
    return true;
  }

  #remember(name: string, address: IpAddress): IpAddress {
    this.#set(name, {address, atMs: performance.now(), isTaken: false});
    return address;
  }

  #set(name: string, known: Known): void {
    const former = this.#known.get(name);
    if (former === undefined && this.#known.size >= namesMax) this.#forgetOne();
    this.#known.set(name, known);
    const isSame = former?.address.text === known.address.text && former.isTaken === known.isTaken;
    if (!isSame) this.#written = this.#written.then(() => this.#write());
  }

  #forgetOne(): void {
    const free = [...this.#known].find(([, {isTaken}]) => !isTaken);
    if (free !== undefined) this.#known.delete(free[0]);
  }

  async #load(): Promise<void> {
    const {file} = this.#options;
    if (file === undefined) return;
    try {
      for (const line of (await readFile(file, 'utf8')).split('\n')) {
        const [name = '', text = '', state] = line.split(' ');
        const address = parseAddress(text);
        if (address === null || this.#known.size >= namesMax) continue;
        this.#known.set(name, {address, atMs: null, isTaken: state === 'taken'});
      }
    } catch {
      // The file does not exist yet, so the name servers are asked.
    }
  }

  async #write(): Promise<void> {
    const {file} = this.#options;
    if (file === undefined) return;
    const lines = [...this.#known].map(
      ([name, {address, isTaken}]) => `${name} ${address.text} ${isTaken ? 'taken' : 'known'}\n`,
    );
    try {
      await replaceFile(file, lines.join(''), {sync: 'nothing'});
    } catch {
      // Ignore a failed write, for example on a full disk. The names are still cached in memory,
      // and only have to be resolved again after a restart of the daemon.
    }
  }
}
