/**
 * Remembers the addresses of a server that a lease depends on, such as a bucket or a witness. A new
 * connection uses the last answer of the name servers while a newer one is fetched, so a failure of
 * DNS does not interrupt the lease. The answer is also saved in the state directory, for a
 * restarted daemon and for the helper processes of the guard.
 */

import {mkdir, readFile} from 'node:fs/promises';
import type {ClientRequest} from 'node:http';
import {isIP, type LookupFunction} from 'node:net';
import {dirname} from 'node:path';
import {messageOf} from '../common/result.ts';
import {Deadline} from '../os/deadline.ts';
import {findAddresses, silentServers} from './find-addresses.ts';
import {replaceFile} from './replace-file.ts';

/** The age at which an answer is fetched again for a new connection, or for any request, ms. */
const freshMs = {connection: 5_000, request: 30_000};
/** After a failure the name is looked up again, but not more often than this, ms. */
const againMs = 250;
/** How long a new connection waits for a newer answer before it uses the last one, ms. */
const graceMs = 30;
/** The head start of each name server, ms. It is short if a request has to wait for the answer. */
const headStartMs = {awaited: 50, background: 1_000};
const addressesMax = 16;

let stateDirectory: string | undefined;

/** Sets the state directory of this process. Without one, addresses are only kept in memory. */
export function saveAddressesIn(state: string | undefined): void {
  stateDirectory = state;
}

/** Returns the directory that a helper process must pass to `saveAddressesIn`. */
export const addressesSavedIn = (): string | undefined => stateDirectory;

export class RemoteHost {
  readonly #name: string;
  readonly #servers: readonly string[] | undefined;
  readonly #file: string | null;
  #addresses: readonly string[] = [];
  /** The addresses that have failed, with the latest failure last. They are tried last. */
  #failed: readonly string[] = [];
  #loaded: Promise<void> | null = null;
  #search: Promise<void> | null = null;
  #searchedMs = -Infinity;
  #fault = silentServers;

  /** `servers` are name servers to ask in place of those in /etc/resolv.conf. */
  constructor(url: string, servers?: readonly string[]) {
    this.#name = new URL(url).hostname.replace(/^\[(.*)\]$/, '$1');
    this.#servers = servers;
    this.#file =
      stateDirectory === undefined ? null : `${stateDirectory}/hosts/${this.#name}.addresses`;
  }

  /** Says why no address is known, in which case no request has left. Otherwise null. */
  get lookupFault(): string | null {
    if (this.#addresses.length > 0 || isIP(this.#name) !== 0) return null;
    const remedy = 'check the name and /etc/resolv.conf';
    return `the name ${this.#name} cannot be resolved, because ${this.#fault}: ${remedy}`;
  }

  /** The option `lookup` of a request. Node.js tries the addresses in the order given. */
  readonly lookup: LookupFunction = (_name, {all}, done) => {
    const answer = (addresses: readonly string[]): void => {
      const found = addresses.map((address) => ({address, family: isIP(address)}));
      const [first] = found;
      if (first === undefined) done(Object.assign(new Error(this.#fault), {code: 'ENOTFOUND'}), []);
      else if (all === true) done(null, found);
      else done(null, first.address, first.family);
    };
    // The connection must not begin before `watch` has been given the socket.
    void this.#current().then((addresses) => setImmediate(answer, addresses));
  };

  /** Call this with each request, so that the next connection avoids an address that has failed. */
  watch(request: ClientRequest): void {
    if (isIP(this.#name) !== 0) return;
    this.#refresh(freshMs.request);
    let address: string | undefined;
    request.once('socket', (socket) => {
      address = socket.remoteAddress;
      if (!socket.connecting) return;
      socket.on('connectionAttempt', (next: string) => {
        this.#avoid(address);
        address = next;
      });
    });
    request.once('response', (response) => {
      // A server that has lost its back end answers at once, but another address may work.
      const hasFailed = (response.statusCode ?? 0) >= 500;
      if (hasFailed) this.#avoid(address);
      // An open connection would otherwise stay with a failed or former address for ever.
      const isListed = this.#addresses.some((one) => one === address);
      if (!isListed || (hasFailed && this.#addresses.length > 1)) request.shouldKeepAlive = false;
    });
    request.once('error', () => this.#avoid(address));
  }

  #avoid(address: string | undefined): void {
    if (address === undefined) return;
    this.#failed = [...this.#failed.filter((one) => one !== address), address].slice(-addressesMax);
    this.#refresh(againMs);
  }

  async #current(): Promise<readonly string[]> {
    await (this.#loaded ??= this.#load());
    const isKnown = this.#addresses.length > 0;
    this.#refresh(isKnown ? freshMs.connection : againMs);
    if (this.#search !== null)
      await (isKnown ? Deadline.in(graceMs).race(this.#search) : this.#search);
    const rank = (address: string): number => this.#failed.indexOf(address);
    return this.#addresses.toSorted((one, other) => rank(one) - rank(other));
  }

  #refresh(ageMs: number): void {
    if (this.#search !== null || performance.now() < this.#searchedMs + ageMs) return;
    this.#search = this.#find()
      .catch((error: unknown) => void (this.#fault = `of an error (${messageOf(error)})`))
      .finally(() => {
        this.#search = null;
        this.#searchedMs = performance.now();
      });
  }

  /** The last addresses also outlast the answer "no such name", which a faulty server may give. */
  async #find(): Promise<void> {
    await (this.#loaded ??= this.#load());
    const former = this.#addresses;
    const isUrgent = former.every((address) => this.#failed.includes(address));
    const found = await findAddresses(this.#name, {
      headStartMs: isUrgent ? headStartMs.awaited : headStartMs.background,
      servers: this.#servers,
    });
    if (!found.ok) {
      this.#fault = found.error;
      return;
    }
    this.#addresses = found.value.slice(0, addressesMax);
    if (former.toSorted().join() !== this.#addresses.toSorted().join()) void this.#save();
  }

  async #load(): Promise<void> {
    if (this.#file === null) return;
    const text = await readFile(this.#file, 'utf8').catch(() => '');
    this.#addresses = text.split('\n', addressesMax).filter((line) => isIP(line) !== 0);
  }

  async #save(): Promise<void> {
    if (this.#file === null) return;
    try {
      await mkdir(dirname(this.#file), {recursive: true, mode: 0o700});
      const text = `${this.#addresses.join('\n')}\n`;
      await replaceFile(this.#file, text, {sync: 'nothing', isShared: true});
    } catch {
      // The disk may be full. The addresses are then only kept in memory.
    }
  }
}
