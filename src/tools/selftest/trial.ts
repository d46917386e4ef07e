/** Runs one trial of the self-test: lets only reading commands pass, and notes their answers. */

import {existsSync} from 'node:fs';
import {basename} from 'node:path';
import type {NodeName} from '../../base/common/ids.ts';
import type {ClusterConfig, ResourceConfig, ServiceConfig} from '../../config/types.ts';
import {begun} from '../../drivers/kit/context.ts';
import {checkProgram} from '../../base/host/check-program.ts';
import {overseeRuns, run, type RunOptions, type RunResult} from '../../base/host/run.ts';
import type {DriverContext} from '../../failover/types.ts';
import {listBytesMax} from '../../base/common/limits.ts';
import {commandLine} from '../../base/common/shell-word.ts';
import {Deadline} from '../../base/os/deadline.ts';

export type Result = 'as-expected' | 'differs' | 'not-installed' | 'not-tried';
export type Verdict = readonly [Result, string];

export interface Called {
  readonly command: string;
  /** Null if the program did not exit by itself. */
  readonly exit: number | null;
  readonly answer: string;
}

export interface Subject<Resource = ResourceConfig> {
  readonly config: ClusterConfig;
  readonly node: NodeName;
  readonly root: string;
  readonly service: ServiceConfig;
  readonly resource: Resource;
}

export interface Trial {
  readonly name: string;
  readonly expected: string;
  /** `calls` takes the commands that are not programs of this host. A throw is a difference. */
  attempt(calls: Called[]): Promise<Verdict>;
}

export interface Tried extends Omit<Trial, 'attempt'> {
  readonly result: Result;
  readonly found: string;
  readonly calls: readonly Called[];
}

/** Tests replace the machine. */
export interface Host {
  readonly isRoot: boolean;
  isInstalled(program: string): Promise<boolean>;
  exists(path: string): boolean;
  readonly answer?: (options: RunOptions) => Promise<RunResult>;
}

export const thisHost: Host = {
  isRoot: process.getuid?.() === 0,
  isInstalled: async (program) => !('missing' in (await checkProgram(program))),
  exists: existsSync,
};

const commandMs = 15_000;
const trialMs = 60_000;

export const verdict = (isAsExpected: boolean, found: string): Verdict => [
  isAsExpected ? 'as-expected' : 'differs',
  found,
];

export const ask = (argv: readonly string[]): Promise<RunResult> =>
  run({argv, deadlineMs: commandMs, outputBytesMax: listBytesMax});

/** The output of a command that must exit with 0. */
export async function output(argv: readonly string[]): Promise<string> {
  const {code, kind, stdout} = await ask(argv);
  if (code !== 0) throw new Error(`${argv[0]} ended with ${code ?? kind}`);
  return stdout;
}

export function contextOf(service: ServiceConfig): DriverContext {
  const signal = AbortSignal.timeout(trialMs);
  return {service, epoch: 0, deadlineMs: commandMs, signal, log: () => undefined};
}

async function obstacle({argv, before = []}: RunOptions, host: Host): Promise<Verdict | null> {
  if (before.length > 0 || !onlyReads(argv)) {
    return ['not-tried', `it needs a command that may change something: ${commandLine(argv)}`];
  }
  if (!(await host.isInstalled(argv[0]!))) return ['not-installed', argv[0]!];
  const device = deviceOf(argv);
  if (device === undefined || host.exists(device)) return null;
  return ['not-tried', `${device} is missing, so ${argv[0]} would load a kernel module`];
}

const notRun = {kind: 'spawn-failed', code: null, signal: null, stdout: '', stderr: ''} as const;

/** A driver may tell a state without such a program, but the program has not answered. */
const abnormalEnds: Partial<Record<RunResult['kind'], string>> = {
  'timed-out': 'did not answer in time',
  'signalled': 'was ended by a signal',
};

export async function tryOne(trial: Trial, host: Host): Promise<Tried> {
  const calls: Called[] = [];
  const obstacles: Verdict[] = [];
  const unfinished: Verdict[] = [];
  const work = overseeRuns(
    async (options, runHere) => {
      const met = await obstacle(options, host);
      if (met !== null) {
        obstacles.push(met);
        return {...notRun, durationMs: 0, began: false, ended: true, fault: met[1]};
      }
      const result = await (host.answer ?? runHere)(options);
      const stdout = isPrivate(options.argv) ? '(left out)\n' : result.stdout;
      const answer = `${result.fault}${result.stderr}${stdout}`;
      calls.push({command: commandLine(options.argv), exit: result.code, answer});
      const end = abnormalEnds[result.kind];
      if (end !== undefined) unfinished.push(verdict(false, `${options.argv[0]} ${end}`));
      return result;
    },
    () => trial.attempt(calls),
  ).catch((error: unknown) => verdict(false, error instanceof Error ? error.message : 'an error'));
  const late = verdict(false, 'no answer within a minute');
  const own = await Deadline.in(trialMs).race(work, late);
  const mayLackRights = !host.isRoot && own[0] === 'differs' && calls.some(({exit}) => exit !== 0);
  const asUser: Verdict = ['not-tried', `it may need root: ${own[1]}`];
  const [result, found] = obstacles[0] ?? unfinished[0] ?? (mayLackRights ? asUser : own);
  return {name: trial.name, expected: trial.expected, result, found, calls};
}

// The commands that only read. The self-test runs no other, whatever a driver asks for.

/** Each pattern is matched against the whole command, without the folder of its program. */
const forms: readonly RegExp[] = [
  /^ip -j addr show$/,
  /^ifconfig (?:-a|\w[\w.:-]*)$/,
  /^sysctl (?:-[nbx]+ )*[a-z][\w.]*$/,
  /^mount(?: -p)?$/,
  /^(?:ps|pgrep) /,
  /^getent \w+ \S+$/,
  /^showmount -e 127\.0\.0\.1$/,
  /^zpool (?:list|get|status)(?!.* -c)(?: |$)/,
  /^zfs (?:list|get) /,
  /^blkid -c \/dev\/null -o export /,
  /^hastctl (?:list|status)(?: |$)/,
  /^drbdadm sh-(?:resources|dev \S+)$/,
  /^drbdsetup status /,
  /^(?:vgs|lvs) /,
  /^mdadm --(?:examine --scan --verbose|(?:examine|detail) --export \S+)$/,
  /^(?:sg_persist -n|mpathpersist -i) -[kr] \S+$/,
  /^tgtadm --lld iscsi --op show /,
  /^ctladm devlist -x$/,
  /^cat \/etc\/ctl\.conf$/,
  /^service ctld onestatus$/,
  /^(?:stmfadm|itadm) list-/,
  /^svccfg -s iscsitgt listprop$/,
  /^systemctl show /,
  /^symdg -g \S+ list ld /,
  /^symrdf -g \S+ -rdfg \d+ query /,
  /^symdev -sid \S+ list /,
  /^symld -g \S+ list /,
  /^\S+ -sys \S+ -nohdtot -csvtable show(?:rcopy|sys)(?: |$)/,
];

const programOf = ([path = '']: readonly string[]): string => basename(path);

function onlyReads(argv: readonly string[]): boolean {
  const line = [programOf(argv), ...argv.slice(1)].join(' ');
  return forms.some((form) => form.test(line));
}

/** True if the answer may have secrets without a name: environments of processes, CHAP. */
const isPrivate = (argv: readonly string[]): boolean =>
  ['ps', 'cat', 'svccfg'].includes(programOf(argv));

const devices = new Map([
  ['zpool', '/dev/zfs'],
  ['zfs', '/dev/zfs'],
  ['ctladm', '/dev/cam/ctl'],
]);

/** If this device is missing, even a reading command of the program loads a kernel module. */
const deviceOf = (argv: readonly string[]): string | undefined => devices.get(programOf(argv));

export function orderOf<Resource>({node, root, service, resource}: Subject<Resource>) {
  return {host: {node, root}, resource, context: begun(contextOf(service))};
}
