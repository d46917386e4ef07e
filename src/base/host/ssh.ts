/**
 * Runs commands on another machine over ssh. It accepts only a known host key, logs in with a
 * private key, runs one command at a time and has time limits. The library ssh2 has no time limit
 * for commands, and accepts any host by default. If the machine does not answer a command, the
 * result is one of these:
 * - `unsent`: the command certainly had no effect.
 * - `unknown`: the command was sent, but there is no complete answer. So it may have had an effect.
 */

import {createHash} from 'node:crypto';
import type {Client, ClientChannel, ConnectConfig, ServerHostKeyAlgorithm} from 'ssh2';
import {readPrivateKey} from './secret-file.ts';
import {Deadline} from '../os/deadline.ts';

export interface SshTarget {
  readonly host: string;
  readonly port: number;
  readonly username: string;
  /** Path of the private key. The key must not have a passphrase. */
  readonly keyFile: string;
  /** The host key as `TYPE BASE64`. */
  readonly hostKey: string;
  /** True to allow algorithms with SHA-1, for machines that support no others. */
  readonly legacy: boolean;
}

export type SshReply =
  | {
      readonly kind: 'answered';
      readonly code: number;
      readonly stdout: string;
      readonly stderr: string;
    }
  /** The command was not sent, or the machine refused it. So it certainly had no effect. */
  | {readonly kind: 'unsent'; readonly why: string; readonly retry: boolean}
  | {readonly kind: 'unknown'; readonly why: string};

export interface SshBounds {
  /** The timeout in ms, counted from the call. */
  readonly deadlineMs: number;
  readonly signal: AbortSignal;
  readonly outputBytesMax: number;
}

const readyMs = 5_000;
const keepaliveMs = 2_000;
const keepalivesMissedMax = 2;
/** An unused connection is closed after this time, ms. */
const idleMs = 15_000;

/**
 * A session with one machine. It can not run two commands at a time, so the caller needs a queue.
 */
export class SshSession {
  readonly #target: SshTarget;
  #client: Client | null = null;
  #idle: NodeJS.Timeout | null = null;

  constructor(target: SshTarget) {
    this.#target = target;
  }

  /** Runs a command on the machine. Never rejects. */
  async run(command: string, bounds: SshBounds): Promise<SshReply> {
    if (this.#idle !== null) clearTimeout(this.#idle);
    const deadline = Deadline.in(bounds.deadlineMs);
    const client = this.#client ?? (await connect(this.#target, bounds));
    if ('kind' in client) return client;
    this.#keep(client);
    const deadlineMs = deadline.leftMs;
    const reply = await execute(client, command, {...bounds, deadlineMs});
    if (reply.kind !== 'answered') this.close();
    else {
      this.#idle = setTimeout(() => this.close(), idleMs);
      this.#idle.unref();
    }
    return reply;
  }

  close(): void {
    if (this.#idle !== null) clearTimeout(this.#idle);
    this.#client?.end();
    this.#client?.destroy();
    this.#client = null;
  }

  #keep(client: Client): void {
    if (this.#client === client) return;
    this.#client = client;
    client.on('close', () => {
      if (this.#client === client) this.#client = null;
    });
  }
}

/** Reads the host key of a machine, as `TYPE BASE64`. This needs no login. */
export async function readHostKey(
  target: Omit<SshTarget, 'hostKey' | 'keyFile'>,
  bounds: Pick<SshBounds, 'deadlineMs' | 'signal'>,
): Promise<{readonly line: string} | {readonly fault: string}> {
  let line = '';
  const config = configOf({...target, hostKey: ''}, (key) => {
    line = hostKeyLine(key);
    return false;
  });
  const ended = await open(config, bounds);
  if (line !== '') return {line};
  return {fault: 'kind' in ended ? ended.why : 'the server sent no host key'};
}

/** The fingerprint as ssh-keygen prints it: `SHA256:...`. */
export function fingerprintOf(line: string): string {
  const [, base64 = ''] = line.split(' ');
  const digest = createHash('sha256').update(Buffer.from(base64, 'base64')).digest('base64');
  return `SHA256:${digest.replace(/=+$/, '')}`;
}

/**
 * Formats a binary host key as `TYPE BASE64`. The binary key begins with the length of the type
 * name, followed by that name (RFC 4253, section 6.6).
 */
function hostKeyLine(blob: Buffer): string {
  const length = blob.length >= 4 ? blob.readUInt32BE(0) : 0;
  return `${blob.toString('latin1', 4, 4 + length)} ${blob.toString('base64')}`;
}

type Unsent = Extract<SshReply, {kind: 'unsent'}>;

const unsent = (why: string, retry = false): Unsent => ({kind: 'unsent', why, retry});

async function connect(target: SshTarget, bounds: SshBounds): Promise<Client | Unsent> {
  const deadline = Deadline.in(bounds.deadlineMs);
  const key = await deadline.race(readPrivateKey(target.keyFile), null, bounds.signal);
  if (key === null) return unsent(`${target.keyFile}: its file system does not answer`);
  if (!key.ok) return unsent(key.fault);
  let shown = '';
  const config = configOf(target, (blob) => {
    shown = hostKeyLine(blob);
    return shown === target.hostKey;
  });
  const deadlineMs = deadline.leftMs;
  const opened = await open({...config, privateKey: key.text}, {...bounds, deadlineMs});
  if (!('kind' in opened) || shown === '' || shown === target.hostKey) return opened;
  return unsent(
    "the server's host key differs from the saved one: " +
      `its fingerprint is now ${fingerprintOf(shown)}`,
  );
}

const sha1 = {
  kex: [
    'diffie-hellman-group-exchange-sha1',
    'diffie-hellman-group14-sha1',
    'diffie-hellman-group1-sha1',
  ],
  cipher: ['aes128-cbc', 'aes256-cbc', '3des-cbc'],
  hmac: ['hmac-sha1'],
} as const;

function configOf(
  target: Omit<SshTarget, 'keyFile'>,
  verify: (blob: Buffer) => boolean,
): ConnectConfig {
  const append = target.legacy
    ? {
        kex: {append: [...sha1.kex], prepend: [], remove: []},
        cipher: {append: [...sha1.cipher], prepend: [], remove: []},
        hmac: {append: [...sha1.hmac], prepend: [], remove: []},
      }
    : {};
  return {
    host: target.host,
    port: target.port,
    username: target.username,
    hostVerifier: verify,
    readyTimeout: readyMs,
    keepaliveInterval: keepaliveMs,
    keepaliveCountMax: keepalivesMissedMax,
    algorithms: {...append, serverHostKey: hostKeyTypes(target)},
  };
}

/**
 * Returns the host key algorithms to offer. A server may have keys of several types, so we ask for
 * the type of the key that we know. If we know none, all types are offered.
 */
function hostKeyTypes({
  hostKey,
  legacy,
}: Pick<SshTarget, 'hostKey' | 'legacy'>): ServerHostKeyAlgorithm[] {
  const rsa = ['rsa-sha2-512', 'rsa-sha2-256', ...(legacy ? ['ssh-rsa'] : [])];
  const [type = ''] = hostKey.split(' ');
  const ecdsa = ['256', '384', '521'].map((size) => `ecdsa-sha2-nistp${size}`);
  const any = ['ssh-ed25519', ...ecdsa, ...rsa, ...(legacy ? ['ssh-dss'] : [])];
  const wanted = type === '' ? any : type === 'ssh-rsa' ? rsa : [type];
  return wanted as ServerHostKeyAlgorithm[];
}

/** Connects and logs in. A failure counts as `unsent`, because no command has been sent yet. */
async function open(
  config: ConnectConfig,
  {deadlineMs, signal}: Pick<SshBounds, 'deadlineMs' | 'signal'>,
): Promise<Client | Unsent> {
  const {Client: SshClient} = await import('ssh2').then((all) => all.default);
  const client = new SshClient();
  const {promise, resolve} = Promise.withResolvers<Client | Unsent>();
  // This listener is never removed, because an error event without a listener would end this
  // process.
  client.on('error', (error) => resolve(unsent(faultText(error), isRefusal(error))));
  client.on('close', () => resolve(unsent('the server closed the connection', true)));
  client.on('ready', () => resolve(client));
  const stop = guard({deadlineMs, signal}, (why) => resolve(unsent(why)));
  try {
    client.connect(config);
  } catch (error) {
    resolve(unsent(faultText(error)));
  }
  const opened = await promise;
  stop();
  if ('kind' in opened) client.destroy();
  return opened;
}

/** True if the error suggests that the server has no free session, so that a retry may succeed. */
function isRefusal(error: unknown): boolean {
  const {code, level} = error as {readonly code?: string; readonly level?: string};
  return code === 'ECONNRESET' || level === 'protocol';
}

function faultText(error: unknown): string {
  const {code, message = String(error)} = error as {code?: string; message?: string};
  return code === undefined ? message.split('\n')[0]! : `${code}: ${message.split('\n')[0]!}`;
}

/**
 * Calls `ended` on a timeout or when the signal aborts. Returns a function that removes the timer
 * and the abort listener.
 */
function guard(
  {deadlineMs, signal}: Pick<SshBounds, 'deadlineMs' | 'signal'>,
  ended: (why: string) => void,
): () => void {
  const timer = setTimeout(
    () => ended(`there was no answer within ${Math.max(0, Math.round(deadlineMs))} ms`),
    Math.max(0, deadlineMs),
  );
  const onAbort = (): void => ended('cancelled');
  if (signal.aborted) onAbort();
  else signal.addEventListener('abort', onAbort, {once: true});
  return () => {
    clearTimeout(timer);
    signal.removeEventListener('abort', onAbort);
  };
}

/**
 * Runs a command on the remote host. If the wait for its answer is cut short, for example because
 * the connection breaks, the result is `unknown`: the command could have run anyway.
 */
async function execute(client: Client, command: string, bounds: SshBounds): Promise<SshReply> {
  const {promise, resolve} = Promise.withResolvers<SshReply>();
  const unknown = (why: string): void => resolve({kind: 'unknown', why});
  const stop = guard(bounds, unknown);
  const onClose = (): void => unknown('the connection broke');
  const onError = (error: Error): void => unknown(faultText(error));
  client.once('close', onClose);
  client.once('error', onError);
  try {
    client.exec(command, (error, channel) => {
      if (error !== undefined)
        resolve(isUnsent(error) ? unsent(faultText(error), true) : lost(error));
      else collect(channel, bounds, resolve);
    });
  } catch (error) {
    resolve(unsent(faultText(error), true));
  }
  const reply = await promise;
  stop();
  client.off('close', onClose);
  client.off('error', onError);
  return reply;
}

/**
 * True only if the command certainly did not run: the host refused it, or there was no connection.
 */
function isUnsent({message}: Error): boolean {
  return /^(?:\(SSH\) )?(?:Channel open failure|Unable to exec|Not connected)/.test(message);
}

const lost = (error: Error): SshReply => ({kind: 'unknown', why: faultText(error)});

function collect(
  channel: ClientChannel,
  {outputBytesMax}: SshBounds,
  done: (reply: SshReply) => void,
): void {
  const parts: Record<'stdout' | 'stderr', Buffer[]> = {stdout: [], stderr: []};
  let bytes = 0;
  let code: number | null = null;
  const take = (name: 'stdout' | 'stderr') => (chunk: Buffer) => {
    bytes += chunk.length;
    if (bytes <= outputBytesMax) parts[name].push(chunk);
    else done({kind: 'unknown', why: `the command printed more than ${outputBytesMax} bytes`});
  };
  channel.on('data', take('stdout'));
  channel.stderr.on('data', take('stderr'));
  channel.on('error', (error: Error) => done({kind: 'unknown', why: faultText(error)}));
  channel.on('exit', (status: number | null) => {
    code = status;
  });
  channel.on('close', () => {
    if (code === null) {
      done({kind: 'unknown', why: 'the command ended without an exit status'});
      return;
    }
    const text = (name: 'stdout' | 'stderr'): string => Buffer.concat(parts[name]).toString('utf8');
    done({kind: 'answered', code, stdout: text('stdout'), stderr: text('stderr')});
  });
}
