/**
 * Runs one script or command for a resource. The process gets the environment variables of the
 * resource, and may use the time that is left for the action. The result is logged in the format of
 * OpenSVC.
 */

import type {ClaimState} from '../../base/common/claim-state.ts';
import {shellWord} from '../../base/common/shell-word.ts';
import type {ArrayConfig, ResourceOf, RsyncResource} from '../types.ts';
import type {SearchTimes} from '../../config/times/address-search.ts';
import type {HostFacts} from '../../config/host-facts.ts';
import type {ResourceConfig} from '../../config/types.ts';
import type {DriverContext, StepOutcome} from '../../failover/types.ts';
import type {StorageIds} from '../../base/common/disk-source.ts';
import type {HostId} from '../../base/common/host-id.ts';
import type {NodeName, ResourceId, ServiceName} from '../../base/common/ids.ts';
import type {LastRun} from '../../base/common/copy-readiness.ts';
import type {Readiness} from '../../base/common/readiness.ts';
import {containerOf, entryFault, wordsInside} from './enter-container.ts';
import type {StartChild} from '../../base/host/child.ts';
import type {Announcer} from './network/announce.ts';
import type {HeldProcesses} from './held-processes.ts';
import type {Platform} from './platform.ts';
import {markName, type ActionRecord, type ActionRecords} from '../../base/host/action-records.ts';
import {lostInShell} from '../../base/host/enter-group.ts';
import {lastLine, printable, quotedOutput, withoutSecrets} from '../../base/host/output.ts';
import {recentChecks} from '../../base/host/recent-checks.ts';
import {run, type RunResult} from '../../base/host/run.ts';
import {launchFault} from '../../base/host/run-as.ts';
import {urgency} from '../../base/os/urgency.ts';
import {isTracked, type ResourceGroups, type Role} from './resource-groups.ts';
import {copyVariables} from './script-copy.ts';
import {instanceOf, type Roles} from '../../replica/roles.ts';
import type {AgentNews} from '../../base/common/agent-news.ts';
import type {ActContext} from './context.ts';
import type {Ran} from './outcome.ts';
import type {Copied} from '../../replica/record.ts';

/** What drivers need to know about this node. */
export interface DriverHost {
  readonly node: NodeName;
  /** Variables that every child process gets: HA_CONF, HA_STATE and HA_RUN of the daemon. */
  readonly environment?: Readonly<Record<string, string>>;
  /** The platform whose commands are used. Default: the platform of this host. */
  readonly platform?: Platform;
  /** The folder with the OCF resource agents. Default: the platform's standard folder. */
  readonly ocfRoot?: string;
  /**
   * Paths of the programs that control system services. Default: `systemctl` and `service` in our
   * fixed PATH.
   */
  readonly systemctl?: string;
  readonly service?: string;
  /**
   * Maps the names of other programs to their paths, for programs that are not in our fixed PATH.
   */
  readonly programs?: Readonly<Record<string, string>>;
  /** Folder in which hastd creates its devices. Default: /dev/hast. */
  readonly hastDevices?: string;
  /** Finds a storage array in the current configuration. Default: there are none. */
  readonly findArray?: (name: string) => ArrayConfig | null;
  /** For tests: a prefix for the paths in /proc, /sys and /etc that pool and array drivers read. */
  readonly root?: string;
  /** Host ids of the other nodes, if they are known. Default: none. */
  readonly hostIds?: () => ReadonlyMap<string, HostId>;
  /** The part of the daemon that moves copied folders with their service. */
  readonly folders?: () => {
    takeOver(
      step: ResourceOf<'fs.handover'>,
      context: DriverContext,
    ): Promise<Omit<StepOutcome, 'durationMs'>>;
    /** Returns what became of the last changes. */
    handOver(copy: RsyncResource, context: DriverContext): Promise<string>;
    ready(copy: RsyncResource, context: DriverContext): Promise<Readiness>;
  };
  /** Where a service with copied data ran last. Null if that is not known. */
  readonly lastRun?: (service: ServiceName) => LastRun | null;
  /** Reports the last transfer of a stop. */
  readonly copied?: (copied: Copied) => void;
  /** Asks another node for the UUIDs of a service's storage. Null if it does not answer. */
  readonly storageOn?: (node: NodeName, service: ServiceName) => Promise<StorageIds | null>;
  /** Asks the driver of a resource on another node what data it has. Null if it does not tell. */
  readonly dataOn?: (node: NodeName, service: ServiceName, rid: ResourceId) => Promise<unknown>;
  /** What was read of this host with the configuration in force. */
  readonly inForce?: () => Pick<HostFacts, 'databases'>;
  /** The addresses of a node on the heartbeat networks, as heard and as configured. */
  readonly addressesOf?: (node: NodeName) => readonly string[];
  /** Repeats the announcements of addresses. If absent, each start sends only its own series. */
  readonly announcer?: Announcer;
  /** How long to search for another host with an address. Default: the longest times. */
  readonly searchTimes?: () => SearchTimes;
  /** Asks another node for its hardware addresses. Null if it does not answer. */
  readonly hardwareOn?: (node: NodeName) => Promise<readonly string[] | null>;
  /** Has a resource checked now, because its driver has learned something. */
  readonly recheck?: (service: ServiceName, rid: ResourceId) => void;
  /** The driver of addresses keeps the state of each claim from a provider here, by `ipname`. */
  readonly claims?: Map<string, () => ClaimState>;
  /** Called when the text that describes a resource has changed. */
  readonly relabelled?: () => void;
  /** Records each action while it runs. If absent, actions are not recorded. */
  readonly actions?: Pick<ActionRecords, 'begin'>;
  /** The cgroups of the resources. The registry sets this. If absent, no cgroup is made. */
  readonly groups?: ResourceGroups;
  /** Takes the main processes of a program that is up. Default: the registry has its own. */
  readonly held?: HeldProcesses;
  /** Absent without a daemon. */
  readonly agents?: AgentPeers;
}

/** What the instance of a promotable agent needs between its calls. */
export interface AgentPeers {
  roles(service: ServiceName): Roles | undefined;
  /** Resolves to the answer, or to null if there is none before the signal. */
  tell(
    node: NodeName,
    news: AgentNews & {readonly service: ServiceName; readonly rid: ResourceId},
    signal: AbortSignal,
  ): Promise<unknown>;
  readonly log: (service: ServiceName, rid: ResourceId, line: string) => void;
}

export interface Call {
  readonly host: DriverHost;
  /** If the resource runs in the container of its service, the command is run there. */
  readonly resource: Pick<ResourceConfig, 'rid'> &
    Partial<Pick<ResourceConfig, 'encap' | 'inside'>>;
  readonly context: ActContext;
  readonly action: 'start' | 'stop' | 'status' | 'run';
  /** The value of HA_ACTION for the command, if it differs from `action`. */
  readonly name?: string;
  readonly argv: readonly string[];
  /** The command for the log, if `argv` contains secrets. */
  readonly shown?: readonly string[];
  /** Variables for this call, in addition to those that every call gets. */
  readonly environment?: Readonly<Record<string, string>>;
  /** Secrets in `environment`. If the program prints one, it is replaced in the result and log. */
  readonly hidden?: readonly string[];
  /**
   * Wrapper programs such as env(1) and setpriv(1), with their arguments. They set the user, the
   * working directory and the limits, and then run the command.
   */
  readonly before?: readonly string[];
  /** Text for standard input. It is never logged and not visible in a list of processes. */
  readonly input?: string;
  /** How many bytes of stdout and of stderr are kept. If absent, the default applies. */
  readonly outputBytesMax?: number;
  /**
   * A custom function to spawn the process, for example to pipe its output into another process.
   */
  readonly startChild?: StartChild;
  /** Called with the pid of the process. Must not throw. */
  readonly onSpawn?: (pid: number) => void;
}

/** Maximum number of lines of a script's output that are written to the log of its service. */
const loggedLinesMax = 20;
const loggedCharsMax = 200;
/**
 * The record of a running action stores at most this many characters of each argument. If an
 * argument is longer, a restarted daemon can not identify the process by its command line.
 */
const wordCharsMax = 1_024;
/**
 * Before a command runs, a record of it is written to disk. These are the time limits for that
 * write, in ms. If the write takes longer, a start or a task (`run`) is refused, but a stop runs
 * anyway.
 */
const entryMsMax = {start: 5_000, stop: 500, run: 5_000} as const;

/**
 * Runs the command and logs it in the style of OpenSVC. A command with an absolute path is logged
 * with `spawn:`, followed by its result. For other commands, the result is logged only on failure.
 * Status checks are not logged, because they are too frequent.
 */
export async function call(order: Call): Promise<Ran> {
  const {resource, context} = order;
  const container = resource.encap === true ? containerOf(context.service, resource) : null;
  const {before = [], argv, shown = argv, ...rest} = order;
  const inside = (words: readonly string[]) => wordsInside(container!, [...before, ...words]);
  const result = await callHere(
    container === null ? order : {...rest, argv: inside(argv), shown: inside(shown)},
  );
  const fault =
    (container === null ? null : entryFault(result)) ??
    (before.length === 0 ? null : launchFault(result));
  const told: RunResult =
    fault === null ? result : {...result, kind: 'spawn-failed', began: false, fault};
  return {...withoutHidden(order, told), limitMs: context.deadline.limitMs};
}

function withoutHidden({hidden = []}: Call, result: RunResult): RunResult {
  if (hidden.length === 0) return result;
  const hide = (text: string): string => withoutSecrets(text, hidden);
  const {stdout, stderr, fault} = result;
  return {...result, stdout: hide(stdout), stderr: hide(stderr), fault: hide(fault)};
}

/**
 * Checks ahead of time that a program is safe to run as root (see check-program.ts). If the program
 * is run within the next second, that run reuses the result and so starts sooner.
 */
export function prepareCall(program: string | undefined): void {
  if (program !== undefined) void recentChecks.check(program);
}

/** The value of an option or a variable keeps its quotes, so that the log sees where it ends. */
function loggedWord(word: string, at: number, argv: readonly string[]): string {
  const shown = printable(word, loggedCharsMax);
  const isValue = /^-(?!-$|[a-z]?c$)/.test(argv[at - 1] ?? '') || /^[\w.-]+=/.test(word);
  return isValue && /[\s"']/.test(word) ? shellWord(shown) : shown;
}

async function callHere(order: Call): Promise<RunResult> {
  const isLogged = order.action !== 'status';
  const program = (order.shown ?? order.argv).map(loggedWord).join(' ');
  if (isLogged) order.context.log(isLauncher(order) ? `spawn: ${program}` : program);
  const sinceMs = performance.now();
  const record = isLogged ? await enter(order) : null;
  const result =
    record === 'refused'
      ? unwritten(program, performance.now() - sinceMs)
      : await withGroup(order, (group) => runEntered(order, record, group));
  if (isLogged) logResult(order, withoutHidden(order, result));
  return result;
}

/**
 * Records an action before its process starts, so that the daemon can find the process again after
 * a daemon restart. If the record can not be written, a start or a task is refused, but a stop
 * still runs.
 */
async function enter(order: Call): Promise<ActionRecord | 'refused' | null> {
  const {host, action, resource, context} = order;
  if (host.actions === undefined || action === 'status') return null;
  const {service} = context;
  const deadlineMs = context.deadline.leftMs;
  const words = order.argv.map((word) => word.slice(0, wordCharsMax));
  const facts = {service: service.name, rid: resource.rid, action, deadlineMs, words};
  const boundMs = Math.min(deadlineMs, entryMsMax[action]);
  const record = await host.actions.begin(facts, boundMs);
  return record ?? (action === 'stop' ? null : 'refused');
}

function withGroup(
  order: Call,
  work: (group: string | null) => Promise<RunResult>,
): Promise<RunResult> {
  const {groups} = order.host;
  const role = roleOf(order);
  if (groups === undefined || role === null) return work(null);
  const lost = lostInShell(order.environment ?? {});
  const obstacle =
    lost === null ? null : `the shell that enters it would drop the variable ${lost}`;
  // A promotion or a demotion may restart the server, which belongs to the instance.
  const instance = instanceOf(order.context.service, order.resource);
  const place = instance === undefined ? {role} : {resource: instance, role: 'main' as const};
  return groups.within({...order, ...place, obstacle}, work);
}

/** Which cgroup of its resource the command runs in. Only a trigger has a `name`. */
function roleOf({resource, context, action, name}: Call): Role | null {
  if (action === 'status') return null;
  const config = context.service.resources.find(({rid}) => rid === resource.rid);
  if (config === undefined || !isTracked(config)) return null;
  if (action === 'stop') return 'stop';
  return name === undefined ? 'main' : 'trigger';
}

async function runEntered(
  order: Call,
  record: ActionRecord | null,
  group: string | null,
): Promise<RunResult> {
  const mark = record === null ? {} : {[markName]: record.mark};
  const [program = '', ...words] = order.argv;
  const result = await run({
    argv: [order.host.programs?.[program] ?? program, ...words],
    deadlineMs: order.context.deadline.leftMs,
    signal: order.context.signal,
    environment: {...environmentOf(order), ...mark},
    onSpawn: (pid) => {
      record?.spawned(pid);
      if (order.context.urgent === true) urgency.hurryCheck(pid);
      order.onSpawn?.(pid);
    },
    ...(group !== null && {group}),
    ...pick(order, ['before', 'input', 'outputBytesMax', 'startChild']),
  });
  // If the process could not be ended, its record is kept, so that the next daemon finds it.
  if (result.ended) record?.ended();
  return result;
}

/** Selects some keys of an object, and leaves out those that are undefined. */
function pick<From extends object, Key extends keyof From>(
  from: From,
  keys: readonly Key[],
): Pick<From, Key> {
  const found = keys.filter((key) => from[key] !== undefined).map((key) => [key, from[key]]);
  return Object.fromEntries(found) as Pick<From, Key>;
}

function unwritten(program: string, durationMs: number): RunResult {
  const why = 'the action cannot be recorded in the state directory';
  const fault = `${quotedOutput(program, 1_000)}: not run, because ${why}`;
  return {
    kind: 'spawn-failed',
    code: null,
    signal: null,
    stdout: '',
    stderr: '',
    durationMs,
    began: false,
    ended: true,
    fault,
  };
}

/**
 * Returns the environment variables for a child process: ha's own, and those that OpenSVC sets for
 * its launchers. PATH, LANG and LC_ALL are not included.
 */
export function environmentOf(
  order: Pick<Call, 'host' | 'resource' | 'context' | 'action' | 'name' | 'environment'>,
): Readonly<Record<string, string>> {
  const {host, resource, context} = order;
  const action = order.name ?? order.action;
  const service = context.service.name;
  return {
    ...order.environment,
    ...host.environment,
    HA_SERVICE: service,
    HA_NODE: host.node,
    HA_EPOCH: String(context.epoch),
    HA_ACTION: action,
    HA_RESOURCE: resource.rid,
    ...copyVariables(context),
    OPENSVC_SVCNAME: service,
    OPENSVC_SVCPATH: service,
    OPENSVC_ACTION: action,
    OPENSVC_RID: resource.rid,
  };
}

function logResult(order: Call, result: RunResult): void {
  const {log} = order.context;
  for (const line of outputLines(result)) log(`output: ${line}`);
  const took = formatElapsed(result.durationMs);
  if (result.kind === 'exited') {
    const isSaid = isLauncher(order) || result.code !== 0;
    if (isSaid) log(`${order.action} done in ${took} - ret ${result.code}`);
  } else if (result.kind === 'signalled') {
    log(`${order.action} killed after ${took} - signal ${result.signal}`);
  } else if (result.began) {
    const why = result.kind === 'aborted' ? 'cancelled' : 'deadline';
    log(`${order.action} interrupted after ${took} - ${why}`);
  } else log(`${order.action} not run - ${lastLine(result.fault, 400) || result.kind}`);
}

function isLauncher({argv}: Call): boolean {
  return argv[0]?.startsWith('/') === true;
}

function outputLines(result: RunResult): readonly string[] {
  const lines = `${result.stdout}\n${result.stderr}`.split('\n').filter((line) => line.trim());
  const kept = lines.slice(-loggedLinesMax).map((line) => quotedOutput(line, loggedCharsMax));
  const leftOut = lines.length - kept.length;
  return leftOut > 0 ? [`(${leftOut} lines left out)`, ...kept] : kept;
}

/** `0:00:00.004513`: the format of durations in OpenSVC's log. */
export function formatElapsed(durationMs: number): string {
  const micros = Math.round(durationMs * 1_000);
  const seconds = Math.floor(micros / 1_000_000);
  const two = (value: number): string => String(value).padStart(2, '0');
  const hours = Math.floor(seconds / 3_600);
  const clock = `${hours}:${two(Math.floor(seconds / 60) % 60)}:${two(seconds % 60)}`;
  return `${clock}.${String(micros % 1_000_000).padStart(6, '0')}`;
}
