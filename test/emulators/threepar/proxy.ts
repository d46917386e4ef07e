/** `ha proxy` as a process of its own before the arrays of a bench, with a certificate for it. */

import {execFileSync, spawn} from 'node:child_process';
import {once} from 'node:events';
import {chmodSync, chownSync, mkdirSync, readFileSync, writeFileSync} from 'node:fs';
import {dirname, join} from 'node:path';
import {userInfo} from 'node:os';
import {fileURLToPath} from 'node:url';
import {onTestFinished} from 'vitest';
import type {ArrayConfig} from '../../../src/drivers/array/config/array.ts';
import {untilSaid, within, type Bench, type Spot} from './bench.ts';
import {freePort} from '../../free-port.ts';

const main = fileURLToPath(new URL('../../../dist/cli/main.js', import.meta.url));
const isRoot = userInfo().uid === 0;
/** Of Debian and of FreeBSD, and nobody's data are his. */
const user = 'nobody';

/** A certificate for an address, good for nine days from `agoDays` on. */
export function makeCertificate(
  folder: string,
  name = 'server',
  agoDays = 0,
  address = '127.0.0.1',
): string {
  const file = join(folder, name);
  const begin = ['req', '-x509', '-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:prime256v1'];
  const out = ['-nodes', '-keyout', `${file}.key`, '-out', `${file}.crt`, '-subj', `/CN=${name}`];
  const end = ['-days', '9', '-addext', `subjectAltName=IP:${address}`];
  const then = agoDays === 0 ? [] : ['faketime', `-${agoDays} days`];
  const [program = '', ...words] = [...then, 'openssl', ...begin, ...out, ...end];
  execFileSync(program, words, {stdio: 'ignore'});
  chmodSync(`${file}.key`, 0o600);
  return file;
}

export interface Rule {
  readonly service: string;
  readonly uuid: string;
  readonly array: string;
  readonly commands: readonly string[];
}

export interface ProxyFacts {
  readonly rules: readonly Rule[];
  /** Further lines of `[proxy]`. */
  readonly lines?: readonly string[];
  readonly certificate?: string;
  /** Default the loopback. */
  readonly at?: Spot;
}

export class Proxy {
  readonly port: number;
  readonly folder: string;
  readonly #child: ReturnType<typeof spawn>;
  readonly #facts: ProxyFacts;
  readonly #arrays: string;
  readonly #certificate: string;

  private constructor(port: number, bench: Bench, facts: ProxyFacts) {
    this.port = port;
    this.#facts = facts;
    this.folder = join(bench.directory, 'proxy');
    mkdirSync(join(this.folder, 'log'), {recursive: true});
    this.#arrays = Object.keys(bench.read().arrays)
      .map((name) => section(bench.byProgram(name)))
      .join('');
    this.#certificate =
      facts.certificate ?? makeCertificate(this.folder, 'server', 0, facts.at?.address);
    if (isRoot) open(bench, [join(this.folder, 'log'), `${this.#certificate}.key`]);
    this.configure(facts.rules);
    const own = [main, 'proxy', '--conf', this.folder];
    const [program, ...words] = within(facts.at, [process.execPath, ...own]);
    this.#child = spawn(program, words, {stdio: ['ignore', 'pipe', 'pipe']});
  }

  static async start(bench: Bench, facts: ProxyFacts): Promise<Proxy> {
    const proxy = new Proxy(facts.at === undefined ? await freePort() : 443, bench, facts);
    onTestFinished(async () => void (await proxy.stop()));
    await untilSaid(proxy.#child, 'listens on port');
    return proxy;
  }

  configure(rules: readonly Rule[]): void {
    const {lines = []} = this.#facts;
    const certificate = this.#certificate;
    const own = [
      '[proxy]',
      `address = ${this.#facts.at?.address ?? '127.0.0.1'}`,
      `port = ${this.port}`,
      `certificate = ${certificate}.crt`,
      `key = ${certificate}.key`,
      `access_log = ${this.folder}/log/access.log`,
      `error_log = ${this.folder}/log/error.log`,
      ...(isRoot ? [`user = ${user}`] : []),
      ...lines,
    ];
    const allowed = rules.map(
      ({service, uuid, array, commands}, index) =>
        `[allow#${index}]\nservice = ${service}\nuuid = ${uuid}\narray = ${array}\n` +
        `commands = ${commands.join(' | ')}\n`,
    );
    const text = `${own.join('\n')}\n${this.#arrays}${allowed.join('')}`;
    writeFileSync(join(this.folder, 'array-proxy.ini'), text);
  }

  /** Whose rights its process has, as Linux says it. */
  identity(): string {
    const lines = readFileSync(`/proc/${this.pid}/status`, 'utf8').split('\n');
    return lines.filter((line) => /^(?:Uid|Gid|Groups):/.test(line)).join('\n');
  }

  /** What `ha proxy check` says of its files. */
  async check(): Promise<{readonly code: number | null; readonly stderr: string}> {
    const child = spawn(process.execPath, [main, 'proxy', 'check', '--conf', this.folder]);
    let stderr = '';
    child.stderr.on('data', (bytes) => {
      stderr += String(bytes);
    });
    const [code] = (await once(child, 'close')) as [number | null];
    return {code, stderr};
  }

  get pid(): number {
    return this.#child.pid!;
  }

  signal(name: NodeJS.Signals): void {
    this.#child.kill(name);
  }

  /** Its exit code. */
  async stop(): Promise<number | null> {
    const {exitCode, signalCode} = this.#child;
    if (exitCode !== null || signalCode !== null) return exitCode;
    const ended = new Promise<number | null>((resolve) => {
      this.#child.once('exit', resolve);
    });
    this.#child.kill('SIGTERM');
    return ended;
  }

  /** Lines without what differs from run to run. */
  log(name: 'access' | 'error'): readonly Readonly<Record<string, unknown>>[] {
    const lines = readFileSync(`${this.folder}/log/${name}.log`, 'utf8').trimEnd().split('\n');
    return lines
      .filter((line) => line !== '')
      .map((line) => {
        const {time: _time, ms: _ms, ...rest} = JSON.parse(line) as Record<string, unknown>;
        return rest;
      });
  }

  /** As `[array#NAME]` with `method = proxy`. */
  way(name: string, uuid: string, caFile = `${this.folder}/server.crt`): ArrayConfig {
    const access = {method: 'proxy', manager: '127.0.0.1', port: this.port, uuid, caFile} as const;
    const place = {file: 'cluster.conf', line: 1};
    return {name, type: 'hp3par', access, questionMs: 10_000, place};
  }
}

function section({name, access}: ArrayConfig): string {
  if (access.method !== 'cli') throw new Error('an array of another method');
  const {program, passwordFile} = access;
  return `[array#${name}]\ntype = hp3par\nmethod = cli\ncli = ${program}\npwf = ${passwordFile}\n`;
}

/** What the proxy reaches once it is no longer root. */
function open(bench: Bench, own: readonly string[]): void {
  const id = (flag: string): number => Number(execFileSync('id', [flag, user], {encoding: 'utf8'}));
  chmodSync(bench.directory, 0o755);
  const files = [dirname(bench.file), bench.file, join(bench.directory, 'pwf'), ...own];
  for (const path of files) chownSync(path, id('-u'), id('-g'));
}
