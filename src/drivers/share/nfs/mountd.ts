/**
 * The driver that exports a folder on FreeBSD. It writes lines into an exports file, and signals
 * mountd. mountd only tells syslog about a line that it rejects. So an export counts when mountd
 * lists it and the kernel has marked the file system.
 */

import {setTimeout as sleep} from 'node:timers/promises';
import type {NfsShare} from './type.ts';
import {listBytesMax} from '../../../base/common/limits.ts';
import {everyone, exportLines, type ExportLine} from '../../../base/common/mountd-exports.ts';
import * as mountd from '../../../base/os/freebsd/mountd.ts';
import type {Query} from '../../../base/os/parts/storage.ts';
import {allOf, answer, call, commandLine, Deadline, defineDriver, done, failed} from '../../kit.ts';
import {notReady, pathReady, refused, runStep, sentence, succeeded, unknown} from '../../kit.ts';
import {withTools} from '../../kit.ts';
import type {Act, DefinedDriver, DriverHost, ProbeOutcome, Readiness, Untimed} from '../../kit.ts';
import {identify} from '../../kit/device-identity.ts';
import {isSameClient} from './nfs-client.ts';
import {statMs} from './nfs-table.ts';
import {serverReady, upWith} from './driver.ts';
import {readFile} from 'node:fs/promises';
import {exportsFile} from '../../../base/os/freebsd/mountd.ts';
import {replaceFile} from '../../../base/host/replace-file.ts';

const pauseMs = 100;
/** How long mountd may take to read its files. It looks up host names meanwhile. */
const reloadMsMax = 15_000;

export function createMountdDriver(host: DriverHost): DefinedDriver<NfsShare> {
  return defineDriver(host, {
    type: 'share.nfs',
    label: ({path}) => path,
    describe,
    probe: (act) => new Share(act).probe(),
    ready: (act) => new Share(act).ready(),
    start: (act) => new Share(act).start(),
    stop: (act) => new Share(act).stop(),
  });
}

function describe(resource: NfsShare, action: 'start' | 'stop'): readonly string[] {
  const lines = exportLines(resource);
  if (!lines.ok) return [`# ${lines.error}`];
  const verb = action === 'start' ? 'add to' : 'remove from';
  return [
    ...lines.value.map(({text}) => `# ${verb} ${mountd.exportsFile}: ${text}`),
    `${commandLine(mountd.reloadCommand('PID'))} # of mountd`,
  ];
}

interface Seen {
  /** The folder's lines in our file. */
  readonly written: readonly string[];
  readonly isInKernel: boolean;
}

const isListed = (listed: readonly string[], line: ExportLine): boolean =>
  listed.some((one) => isSameClient(one.replace(/\/\d+$/, ''), line.listed));

/** One action on a share. All its commands share one time limit. */
class Share {
  readonly #act: Act<NfsShare>;

  readonly #path: string;
  readonly #root: string;
  readonly #lines: readonly ExportLine[];
  /** Why the share has no lines. */
  readonly #fault: string | null;

  constructor(act: Act<NfsShare>) {
    const lines = exportLines(act.resource);
    this.#act = act;
    this.#path = act.resource.path;
    this.#root = act.host.root ?? '';
    this.#lines = lines.ok ? lines.value : [];
    this.#fault = lines.ok ? null : lines.error;
  }

  async probe(): Promise<ProbeOutcome> {
    const path = this.#path;
    const down = answer('down', `${path} is not exported`);
    const seen = await this.#look();
    if (typeof seen === 'string') return answer('unknown', seen);
    if (seen.written.length === 0 && !seen.isInKernel) return down;
    const [listed, daemons] = await Promise.all([this.#listed(), this.#daemons()]);
    if (typeof daemons === 'string') return answer('unknown', daemons);
    if (typeof listed === 'string') {
      if (daemons.pid !== null) return answer('unknown', listed);
      const text = `the kernel exports the file system of ${path}, but mountd does not run`;
      // The clients that have mounted it notice nothing.
      const isServed = seen.isInKernel && this.#isWritten(seen);
      if (isServed) return {...answer('up', text, 'degraded'), impaired: true};
      return answer('unknown', `mountd does not run, so ${path} may be exported`, 'mismatch');
    }
    if (seen.written.length === 0 && !this.#hasAny(listed)) return down;
    const fault = this.#difference(seen, listed);
    if (fault === null) {
      const clients = this.#lines.map(({client}) => client);
      return upWith(path, clients, daemons.hasNfsd);
    }
    return answer('unknown', `${path} is not exported as configured: ${fault}`, 'mismatch');
  }

  ready(): Promise<Readiness> {
    const act = this.#act;
    return withTools(act, ['showmount'], async () => {
      if (this.#fault !== null) return notReady(this.#fault);
      const daemons = await this.#daemons();
      if (typeof daemons === 'string') return unknown(daemons);
      if (daemons.fault !== null) return notReady(daemons.fault, mountd.mountdRemedy);
      const listed = await this.#listed();
      if (typeof listed === 'string') return unknown(listed);
      return allOf(pathReady(act, this.#path, 'folder'), serverReady(act, daemons.hasNfsd));
    });
  }

  async start(): Promise<Untimed> {
    const path = this.#path;
    const hindrance = await this.#hindrance();
    if (hindrance !== null) return hindrance;
    const [seen, listed] = await Promise.all([this.#look(), this.#listed()]);
    if (typeof seen === 'string') return refused(seen);
    if (typeof listed === 'string') return refused(listed);
    const reached = done(`${path} is exported`);
    if (this.#difference(seen, listed) === null) return reached;
    if (seen.written.length === 0 && this.#hasAny(listed)) return refused(foreign(path), 'busy');
    // A reload tells the kernel only about changed options, not about other clients or a new mount
    // (compare_export in usr.sbin/mountd/mountd.c). So old lines go in a reload of their own.
    const emptied = seen.written.length === 0 ? reached : await this.stop();
    if (emptied.kind !== 'done') return emptied;
    // Once a folder is exported to everyone, mountd no longer lists its other clients.
    const named = this.#lines.filter((line) => line.listed !== everyone);
    const hasBoth = named.length > 0 && named.length < this.#lines.length;
    const first = hasBoth ? await this.#give(named) : reached;
    return first.kind === 'done' ? this.#give(this.#lines) : first;
  }

  async stop(): Promise<Untimed> {
    const path = this.#path;
    const reached = done(`${path} is not exported`);
    const before = await this.#look();
    if (typeof before === 'string') return failed(before);
    if (before.written.length === 0 && !before.isInKernel) return reached;
    const told = await this.#tell([], before.isInKernel);
    if (told !== null) return told;
    // The clients of an earlier configuration must go too.
    const words = before.written.map((line) => /(?:=| )([^= /]+)(?:\/\d+)?$/.exec(line)?.[1] ?? '');
    const fault = await this.#until(async () => {
      const listed = await this.#listed();
      const isOld = (one: string): boolean => words.some((word) => isSameClient(one, word));
      if (typeof listed !== 'string') {
        return this.#hasAny(listed) || listed.some(isOld) ? foreign(path) : null;
      }
      const seen = await this.#look();
      return typeof seen === 'string' || seen.isInKernel ? listed : null;
    });
    return fault === null ? reached : failed(fault, 'busy');
  }

  async #hindrance(): Promise<Untimed | null> {
    const path = this.#path;
    if (this.#fault !== null) return refused(this.#fault, 'mismatch');
    const found = await identify(path, statMs);
    if (found === 'hung') return refused(`${path} is not responding to stat`, 'unreachable');
    if (found === 'missing') return refused(`${path}: no such directory`, 'absent');
    if (found.kind !== 'folder') return refused(`${path} is not a directory`, 'mismatch');
    if (found.path !== path) {
      return refused(`mountd follows no symbolic link: write path = ${found.path}`, 'mismatch');
    }
    const daemons = await this.#daemons();
    if (typeof daemons === 'string') return refused(daemons);
    return daemons.fault === null ? null : refused(daemons.fault, 'absent');
  }

  async #give(lines: readonly ExportLine[]): Promise<Untimed> {
    const told = await this.#tell(lines, false);
    if (told !== null) return told;
    const fault = await this.#until(async () => {
      const [seen, listed] = await Promise.all([this.#look(), this.#listed()]);
      if (typeof seen === 'string') return seen;
      return typeof listed === 'string' ? listed : lacking(lines, seen, listed);
    });
    if (fault === null) return done(`${this.#path} is exported`);
    const detail = `${this.#path}: ${fault}. mountd writes its reason to /var/log/messages`;
    return failed(detail, 'mismatch');
  }

  /**
   * Writes the lines, and lets mountd read them. Null after a success. An export outlives mountd,
   * and only a new one can end it: `mayStart` allows that.
   */
  async #tell(lines: readonly ExportLine[], mayStart: boolean): Promise<Untimed | null> {
    const texts = lines.map(({text}) => text);
    for (const text of texts) this.#act.context.log(`${mountd.exportsFile}: ${text}`);
    const daemons = (await setLines(this.#root, this.#path, texts)) ?? (await this.#daemons());
    if (typeof daemons === 'string') return failed(daemons);
    if (daemons.pid === null && !mayStart) return null;
    const argv = daemons.pid === null ? mountd.startCommand : mountd.reloadCommand(daemons.pid);
    const action = lines.length > 0 ? 'start' : 'stop';
    const {kind, detail} = await runStep(this.#act, action, argv, commandLine(argv));
    return kind === 'done' ? null : {kind, detail};
  }

  /** Repeats `check` until it finds no fault. Half of the time is left for the last look. */
  async #until(check: () => Promise<string | null>): Promise<string | null> {
    const {deadline, signal} = this.#act.context;
    const wait = Deadline.in(Math.min(reloadMsMax, deadline.leftMs / 2));
    for (;;) {
      const fault = await check();
      if (fault === null || signal.aborted || wait.isOver) return fault;
      await sleep(pauseMs);
    }
  }

  /** How the export differs from the configuration. Null if it does not. */
  #difference(seen: Seen, listed: readonly string[]): string | null {
    if (seen.written.length === 0) return foreign(this.#path);
    if (!this.#isWritten(seen)) return `${mountd.exportsFile} has ${seen.written.join('; ')}`;
    return lacking(this.#lines, seen, listed);
  }

  #isWritten({written}: Seen): boolean {
    return written.length > 0 && written.join() === this.#lines.map(({text}) => text).join();
  }

  #hasAny(listed: readonly string[]): boolean {
    return listed.includes(everyone) || this.#lines.some((line) => isListed(listed, line));
  }

  async #look(): Promise<Seen | string> {
    const written = await linesOf(this.#root, this.#path);
    if (typeof written === 'string') return written;
    const {stdout, fault} = await this.#query(['mount']);
    const isInKernel = fault === '' ? mountd.isExportedByKernel(stdout, this.#path) : null;
    if (isInKernel !== null) return {written, isInKernel};
    return fault || `mount lists no file system around ${this.#path}`;
  }

  async #listed(): Promise<readonly string[] | string> {
    const {stdout, fault} = await this.#query(mountd.listCommand);
    const list = fault === '' ? mountd.parseExportList(stdout) : null;
    if (list === null) return fault || 'the answer of showmount is not understood';
    return list.get(this.#path) ?? [];
  }

  #daemons(): Promise<mountd.Daemons | string> {
    return this.#act.context.deadline.race(
      mountd.readDaemons(this.#query, this.#root),
      'mountd does not answer',
    );
  }

  readonly #query: Query = async (argv) => {
    const act = this.#act;
    const result = await call({...act, action: 'status', argv, outputBytesMax: listBytesMax});
    const fault = succeeded(result) ? '' : sentence(commandLine(argv), result);
    return {stdout: result.stdout, fault};
  };
}

function foreign(path: string): string {
  return `mountd exports ${path} without a line of ha. See /etc/exports, and sharenfs of ZFS`;
}

function lacking(
  lines: readonly ExportLine[],
  seen: Seen,
  listed: readonly string[],
): string | null {
  const open = lines.filter((line) => line.listed === everyone);
  const missing = (open.length > 0 ? open : lines).filter((line) => !isListed(listed, line));
  if (missing.length === 0) return seen.isInKernel ? null : 'the kernel does not export it';
  const others = listed.length === 0 ? '' : `, only ${listed.join(', ')}`;
  return `mountd does not list ${missing.map(({client}) => client).join(', ')}${others}`;
}

// Our own exports file for mountd. All shares of the node have their lines in it.

const deadlineMs = 5_000;
/** One change follows the other, also if its caller has given up. */
let last: Promise<unknown> = Promise.resolve();

async function allLines(file: string): Promise<readonly string[]> {
  try {
    return (await readFile(file, 'utf8')).split('\n').filter((line) => line !== '');
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return [];
    throw error;
  }
}

const isAbout = (path: string, line: string): boolean => line.split(' ')[0] === path;

function inTurn<Value>(work: () => Promise<Value>): Promise<Value | string> {
  const turn = last
    .then(work)
    .catch((error: unknown) => `${exportsFile}: ${(error as NodeJS.ErrnoException).code}`);
  last = turn;
  return Deadline.in(deadlineMs).race(turn, `${exportsFile} is not responding`);
}

/** The lines of a folder, or an error message. */
function linesOf(root: string, path: string): Promise<readonly string[] | string> {
  return inTurn(async () =>
    (await allLines(`${root}${exportsFile}`)).filter((line) => isAbout(path, line)),
  );
}

/** Replaces the lines of a folder. Returns an error message, or null. */
function setLines(root: string, path: string, lines: readonly string[]): Promise<string | null> {
  const file = `${root}${exportsFile}`;
  return inTurn(async () => {
    const others = (await allLines(file)).filter((line) => !isAbout(path, line));
    // mountd may read at any moment, because each mount(8) signals it.
    const text = [...others, ...lines].map((line) => `${line}\n`).join('');
    await replaceFile(file, text, {sync: 'nothing', mode: 0o644});
    return null;
  });
}
