/** The credentials of a bucket, from a file or a command. No message has a word of their text. */

import {run} from '../../../base/host/run.ts';
import {readPrivateKey} from '../../../base/host/secret-file.ts';
import type {BucketAccess} from '../../../config/types.ts';
import {BucketFault} from '../../medium/bucket-port.ts';

export interface Credentials {
  readonly accessKeyId: string;
  readonly secretAccessKey: string;
  readonly sessionToken?: string;
}

const commandMs = 20_000;
/** So long they are used without a new check, if they do not say when they expire. */
const keptMs = {file: 60_000, command: 900_000};
const aheadMs = 300_000;
/** After a refusal or a failure they are not fetched more often. */
const againMs = {file: 1_000, command: 10_000};

/**
 * Reads the forms in which providers and their clients hand them out: JSON as from
 * `credential_process`, the files of aws, s3cmd and rclone, variables of a shell, and `KEY:SECRET`.
 */
export function readCredentials(written: string): (Credentials & {expiresMs: number}) | null {
  const text = written.replaceAll(/[\0\uFEFF\uFFFD]|^[ \t]*[#;].*$/gm, '');
  const valuesOf = (name: string): readonly string[] => {
    const line = new RegExp(`(?<!\\w)(?:aws_)?${name}["']?\\s*[=:][ \\t]*["']?([^\\s"',]+)`, 'gi');
    return [...new Set([...text.matchAll(line)].map(([, value]) => value!.replaceAll('\\/', '/')))];
  };
  const [ids, secrets] = [valuesOf('access_?key(?:_?id)?'), valuesOf('secret_?(?:access_?)?key')];
  const bare = /^\s*([^\s:=]+)[\s:]+([^\s:]+)\s*$/.exec(text)?.slice(1) ?? [];
  const [accessKeyId, secretAccessKey] =
    ids.length + secrets.length > 0 ? [ids[0], secrets[0]] : bare;
  if (accessKeyId === undefined || secretAccessKey === undefined || ids.length > 1) return null;
  const [sessionToken] = valuesOf('(?:session_?)?token');
  const expiresMs = Date.parse(valuesOf('(?:credential_)?expiration')[0] ?? '') || Infinity;
  return {accessKeyId, secretAccessKey, ...(sessionToken && {sessionToken}), expiresMs};
}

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
      if (found === null) {
        const wanted = 'one "aws_access_key_id = ..." and one "aws_secret_access_key = ..."';
        throw new BucketFault(`${this.name} must give ${wanted}`);
      }
      const {expiresMs, ...credentials} = found;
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
      throw new BucketFault(isMissing ? missing : secret.fault);
    }
    const end = await run({argv: credentialsCommand!, deadlineMs: commandMs});
    if (end.kind === 'exited' && end.code === 0) return end.stdout;
    const how = end.fault || (end.kind === 'exited' ? `exit code ${end.code}` : end.kind);
    throw new BucketFault(`credentials_command has failed (${how}): run it by hand to see why`);
  }
}
