/** Two arrays for one test: their state in a file, and the ways to them. */

import {spawn, spawnSync, type ChildProcess} from 'node:child_process';
import {
  chmodSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  renameSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import {createConnection} from 'node:net';
import {tmpdir, userInfo} from 'node:os';
import {join} from 'node:path';
import {fileURLToPath} from 'node:url';
import {onTestFinished} from 'vitest';
import type {ArrayConfig} from '../../../src/drivers/array/config/array.ts';
import {freePort} from '../../free-port.ts';
import {quickNode} from '../../quick-node.ts';
import {lockState, writeState} from '../state-file.ts';
import {pairOfArrays, type PairFacts, type State} from './state.ts';
import {prepareSshd, sshd} from '../../sshd.ts';

const program = fileURLToPath(new URL('./main.ts', import.meta.url));
const place = {file: 'cluster.conf', line: 1};
const readyWithinMs = 15_000;

export interface Door {
  /** Of the sshd. */
  readonly pid: number;
  readonly port: number;
  readonly hostKey: string;
  close(): Promise<void>;
}

/** An address in a network namespace of a test. */
export interface Spot {
  readonly namespace: string;
  readonly address: string;
}

type Argv = readonly [string, ...string[]];

/** The same program, in the namespace of that spot. */
export function within(spot: Spot | undefined, argv: Argv): Argv {
  return spot === undefined ? argv : ['ip', 'netns', 'exec', spot.namespace, ...argv];
}

export interface DoorFacts {
  readonly user?: string;
  /** The user logs in under its own name, and may have a DSA key. Only root can do this. */
  readonly isAccount?: boolean;
  readonly at?: Spot;
}

export class Bench {
  readonly directory: string;
  readonly file: string;
  readonly keyFile: string;

  /** `parent`: a folder that all see who talk to the arrays. */
  constructor(facts: Partial<PairFacts> = {}, parent = tmpdir()) {
    this.directory = mkdtempSync(join(parent, 'ha-3par-'));
    // A folder of its own: a client that is not root writes there, and nobody else but root above.
    mkdirSync(join(this.directory, 'state'));
    this.file = join(this.directory, 'state', 'state.json');
    this.keyFile = join(this.directory, 'key');
    onTestFinished(() => this.#remove());
    this.write(pairOfArrays({nowMs: Date.now(), ...facts}));
  }

  read(): State {
    return JSON.parse(readFileSync(this.file, 'utf8')) as State;
  }

  write(state: State): void {
    this.#locked(() => writeState(this.file, state));
  }

  change(work: (state: State) => void): void {
    this.#locked(() => {
      const state = this.read();
      work(state);
      writeState(this.file, state);
    });
  }

  /** A program of an array may outlive its sshd. From now on it finds no folder to write into. */
  #remove(): void {
    if (!existsSync(this.directory)) return;
    const gone = `${this.directory}.gone`;
    this.#locked(() => renameSync(this.directory, gone));
    rmSync(gone, {recursive: true, force: true});
  }

  /** The programs of the arrays change the same file. */
  #locked(work: () => void): void {
    const release = lockState(this.file);
    try {
      work();
    } finally {
      release();
    }
  }

  get #command(): string {
    return quickNode(program, this.file).join(' ');
  }

  /** As `[array#NAME]` with `method = cli`. */
  byProgram(name: string): ArrayConfig {
    const client = join(this.directory, 'cli');
    const passwordFile = join(this.directory, 'pwf');
    const line = `#!/bin/sh\nexec ${this.#command} cli "$@"\n`;
    writeFileSync(client, line, {mode: 0o755});
    writeFileSync(passwordFile, 'understudy secret\n', {mode: 0o600});
    const access = {method: 'cli', program: client, passwordFile} as const;
    return {name, type: 'hp3par', access, questionMs: 10_000, place};
  }

  /** As `[array#NAME]` with `method = ssh`, behind that door. */
  bySsh(name: string, door: Pick<Door, 'port' | 'hostKey'>): ArrayConfig {
    const access = {
      method: 'ssh',
      manager: '127.0.0.1',
      port: door.port,
      username: userInfo().username,
      key: this.keyFile,
      hostKey: door.hostKey,
      legacy: false,
    } as const;
    return {name, type: 'hp3par', access, questionMs: 10_000, place};
  }

  /** The same program, with a list of accounts that only it sees. */
  #withAccount(user: string, argv: Argv): Argv {
    const passwd = join(this.directory, 'passwd');
    writeFileSync(passwd, `${readFileSync('/etc/passwd', 'utf8')}${user}:x:0:0::/:/bin/sh\n`);
    const script = 'mount --bind "$0" /etc/passwd && exec "$@"';
    return ['unshare', '--mount', 'sh', '-c', script, passwd, ...argv];
  }

  /** A real sshd whose only command is that of the array; on the loopback, unless told else. */
  async open(name: string, facts: DoorFacts = {}): Promise<Door> {
    const {user = 'understudy', isAccount = false, at} = facts;
    const hostFile = join(this.directory, `host-${name}`);
    for (const path of [hostFile, this.keyFile]) {
      if (existsSync(path)) continue;
      spawnSync('ssh-keygen', ['-q', '-t', 'ed25519', '-N', '', '-f', path]);
      chmodSync(path, 0o600);
    }
    prepareSshd();
    const port = at === undefined ? await freePort() : 22;
    const config = join(this.directory, `sshd-${name}`);
    const lines = [
      `Port ${port}`,
      `ListenAddress ${at?.address ?? '127.0.0.1'}`,
      `HostKey ${hostFile}`,
      `AuthorizedKeysFile ${this.keyFile}.pub`,
      'StrictModes no',
      'UsePAM no',
      'PidFile none',
      'PasswordAuthentication no',
      'KbdInteractiveAuthentication no',
      'PermitRootLogin yes',
      ...(isAccount ? ['PubkeyAcceptedAlgorithms +ssh-dss'] : []),
      // Else a bash that an sshd has started reads the .bashrc of whoever runs the tests.
      'SetEnv SHLVL=2',
      `ForceCommand ${this.#command} ssh ${name} ${user}`,
    ];
    writeFileSync(config, `${lines.join('\n')}\n`);
    const argv = [sshd, '-D', '-e', '-f', config] as const;
    const [file, ...words] = within(at, isAccount ? this.#withAccount(user, argv) : argv);
    const daemon = spawn(file, words, {stdio: ['ignore', 'ignore', 'pipe']});
    const ended = new Promise<void>((resolve) => {
      daemon.once('exit', () => resolve());
    });
    const close = (): Promise<void> => {
      daemon.kill('SIGTERM');
      return ended;
    };
    onTestFinished(close);
    await untilSaid(daemon, 'Server listening on');
    const [type, base64] = readFileSync(`${hostFile}.pub`, 'utf8').split(' ');
    return {pid: daemon.pid!, port, hostKey: `${type} ${base64}`, close};
  }
}

/** Rejects with all that was said when it ends before. */
export async function untilSaid(child: ChildProcess, words: string): Promise<void> {
  const {promise, resolve, reject} = Promise.withResolvers<void>();
  let said = '';
  for (const stream of [child.stdout, child.stderr]) {
    stream?.on('data', (chunk: Buffer) => {
      said = `${said}${chunk.toString()}`.slice(-4_000);
      if (said.includes(words)) resolve();
    });
  }
  child.once('exit', () => reject(new Error(`it ended: ${said}`)));
  await promise;
}

/** Whether somebody listens there within a generous time. */
export async function answers(port: number): Promise<boolean> {
  const untilMs = Date.now() + readyWithinMs;
  while (Date.now() < untilMs) {
    const open = await new Promise<boolean>((resolve) => {
      const socket = createConnection({port, host: '127.0.0.1'});
      socket.once('connect', () => resolve(socket.destroy() !== undefined));
      socket.once('error', () => resolve(false));
    });
    if (open) return true;
    await new Promise((resolve) => {
      setTimeout(resolve, 50);
    });
  }
  return false;
}
