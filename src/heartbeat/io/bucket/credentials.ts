/** The credentials of a bucket, from a file or a command. No message has a word of their text. */

import {run} from '../../../base/host/run.ts';
import {readPrivateKey} from '../../../base/host/secret-file.ts';
import type {BucketAccess} from '../../../config/types.ts';
import {StoreFault} from '../../store/object-port.ts';
import {readCredentials, type Credentials} from './credential-formats.ts';

const commandMs = 20_000;
/** So long they are used without a new check, if they do not say when they expire. */
const keptMs = {file: 60_000, command: 900_000};
const aheadMs = 300_000;
/** After a refusal or a failure they are not fetched more often. */
const againMs = {file: 1_000, command: 10_000};

export class CredentialSource {
  readonly #access: BucketAccess;
  readonly #kind: 'file' | 'command';
  #known: Credentials | null = null;
  #fetch: Promise<Credentials> | null = null;
  #fetchedMs = -Infinity;
  #dueMs = -Infinity;

  constructor(access: BucketAccess) {
    this.#access = access;
    this.#kind = access.credentialsFile === null ? 'command' : 'file';
  }

  /** How a message names it. */
  get name(): string {
    return this.#access.credentialsFile ?? 'credentials_command';
  }

  /** Those that work stay in use while newer ones are fetched, and if that fails. */
  get(): Credentials | Promise<Credentials> {
    if (performance.now() >= this.#dueMs) {
      this.#dueMs = Infinity;
      this.#fetch = this.#renew();
      this.#fetch.catch(() => undefined); // It counts only for callers that have no others.
    }
    return this.#known ?? this.#fetch!;
  }

  /** The store has refused them. */
  doubt(): void {
    if (this.#dueMs === Infinity || performance.now() < this.#fetchedMs + againMs[this.#kind])
      return;
    [this.#known, this.#dueMs] = [null, -Infinity];
  }

  async #renew(): Promise<Credentials> {
    let forMs = 0;
    try {
      const found = readCredentials(await this.#text());
      if (!found.ok) {
        const source = this.#access.credentialsFile ?? 'the output of credentials_command';
        throw new StoreFault(`${source} cannot be used: ${found.error}`);
      }
      const {expiresMs, ...credentials} = found.value;
      const leftMs = expiresMs - Date.now();
      forMs = Math.min(keptMs[this.#kind], Math.max(leftMs - aheadMs, leftMs / 2));
      return (this.#known = credentials);
    } finally {
      this.#fetchedMs = performance.now();
      this.#dueMs = this.#fetchedMs + Math.max(forMs, againMs[this.#kind]);
    }
  }

  async #text(): Promise<string> {
    const {credentialsFile, credentialsCommand} = this.#access;
    if (credentialsFile !== null) {
      const secret = await readPrivateKey(credentialsFile);
      if (secret.ok) return secret.text;
      const isMissing = secret.code === 'ENOENT';
      const missing = `${credentialsFile} is missing: write the credentials into it, mode 0600`;
      throw new StoreFault(isMissing ? missing : secret.fault);
    }
    const end = await run({argv: credentialsCommand!, deadlineMs: commandMs});
    if (end.kind === 'exited' && end.code === 0) return end.stdout;
    const how = end.fault || (end.kind === 'exited' ? `exit code ${end.code}` : end.kind);
    throw new StoreFault(`credentials_command has failed (${how}): run it by hand to see why`);
  }
}
