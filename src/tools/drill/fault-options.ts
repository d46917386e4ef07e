/**
 * Reads the faults for `ha simulate` and `ha drill`: `TARGET[/NODE][=DURATION][@TIME]`. A fault
 * without a duration does not end. A fault without a time begins at once.
 */

import {nearest} from '../../config/read/nearest.ts';
import type {ClusterConfig} from '../../config/types.ts';
import {formatDuration, parseDuration} from '../../base/common/duration.ts';
import {limits} from '../../base/common/limit-table.ts';
import {err, ok, type Result} from '../../base/common/result.ts';
import type {Action} from '../sim/actions.ts';
import type {TimedAction} from '../sim/schedule.ts';
import type {Flags} from '../../cli/command-line/parse.ts';

/** The options, and the kind of target that each of them takes. */
export const faultOptions = {
  'kill': 'node',
  'power-off': 'node',
  'panic': 'node',
  'pause': 'node',
  'cut': 'link',
  'deafen': 'node',
  'disk-fail': 'disk',
  'arbiter-fail': 'node of a witness',
  'fence-fail': 'node with a fence',
  'ping-fail': 'node with ping targets',
  'stop-fail': 'service',
  'start-fail': 'service',
} as const;
export type FaultOption = keyof typeof faultOptions;

const faultsMax = limits.running.faults.most;
/** The limit for a fault's start time and duration. More than a day is probably a typing error. */
const timeMsMax = 86_400_000;
/** `--cut all` cuts every link. */
const all = 'all';

interface Target {
  /** Name of a node, link, disk or service. */
  readonly id: string;
  /**
   * The node on which the link, disk or service fails, or `*` for all nodes. Always `*` if `id` is
   * a node.
   */
  readonly node: string;
}

export interface Fault extends Target {
  readonly option: FaultOption;
  readonly atMs: number;
  /** How long the fault lasts, ms. Null if it does not end. */
  readonly forMs: number | null;
}

/** Reads the faults from the options. Returns an error message for bad input. */
export function readFaults(flags: Flags, config: ClusterConfig): Result<readonly Fault[], string> {
  const faults: Fault[] = [];
  for (const option of Object.keys(faultOptions) as FaultOption[]) {
    const values = flags[option];
    for (const text of Array.isArray(values) ? (values as readonly string[]) : []) {
      if (faults.length === faultsMax)
        return err(`too many faults: at most ${faultsMax} are allowed`);
      const read = readFault(option, text, config);
      if (!read.ok) return err(`--${option} ${read.error}`);
      faults.push(read.value);
    }
  }
  return ok(faults);
}

/** Translates the faults to actions of the simulator, sorted by time. */
export function timedActions(
  faults: readonly Fault[],
  nodes: readonly string[],
): readonly TimedAction[] {
  const actions = faults.flatMap((fault): TimedAction[] => {
    const {atMs, forMs} = fault;
    const [begin, end] = actionsOf(fault, nodes);
    const first = begin.map((action): TimedAction => ({atMs, action}));
    if (forMs === null) return first;
    return [...first, ...end.map((action): TimedAction => ({atMs: atMs + forMs, action}))];
  });
  return actions.sort((left, right) => left.atMs - right.atMs);
}

export function hasFaults(flags: Flags): boolean {
  return Object.keys(faultOptions).some((option) => flags[option] !== undefined);
}

/** Reads `--during`. Null if it is absent. Returns an error message for bad input. */
export function readDuring(flags: Flags, longestMs: number): Result<number | null, string> {
  const text = flags['during'];
  if (text === undefined) return ok(null);
  const forMs = typeof text === 'string' ? parseDuration(text) : null;
  if (forMs !== null && forMs <= longestMs) return ok(forMs);
  const most = forMs === null ? '' : ` of at most ${formatDuration(longestMs)},`;
  return err(`--during must be a duration${most} such as 5m, but is "${String(text)}"`);
}

function readFault(
  option: FaultOption,
  text: string,
  config: ClusterConfig,
): Result<Fault, string> {
  // Split off `@TIME` and `=DURATION`. A device path may contain `@` or `=` too, so only the last
  // one counts as a separator, and only if no `/` follows it.
  const [, rest = '', at] = /^(.*?)(?:@([^@/]*))?$/s.exec(text) ?? [];
  const [, target = '', lasts] = /^(.*?)(?:=([^=/]*))?$/s.exec(rest) ?? [];
  const atMs = at === undefined ? 0 : parseDuration(at);
  const forMs = lasts === undefined ? null : parseDuration(lasts);
  if (atMs === null || atMs > timeMsMax) return err(`needs a time such as @30s, not "@${at}"`);
  if (lasts !== undefined && (forMs === null || forMs > timeMsMax)) {
    return err(`needs a duration such as =30s, not "=${lasts}"`);
  }
  const found = readTarget(faultOptions[option], target, config);
  return found.ok ? ok({option, ...found.value, atMs, forMs}) : found;
}

/** Reads the target of a fault: `hb#1`, `hb#1/node2`, a device, a node or a service. */
function readTarget(
  kind: (typeof faultOptions)[FaultOption],
  text: string,
  config: ClusterConfig,
): Result<Target, string> {
  const {nodes, links, disks, services} = config;
  const names: readonly string[] = {
    'node': nodes,
    'node of a witness': config.witness === null ? [] : nodes,
    'node with a fence': config.fences.map(({node}) => node),
    'node with ping targets': [...config.pings.keys()],
    'link': [...links.map(({id}) => id), all],
    'disk': disks.flatMap(({id, device}) => [id, ...device.values()]),
    'service': services.map(({name}) => name),
  }[kind];
  if (names.includes(text)) return ok({id: diskIdOf(text, config), node: '*'});
  const slash = text.lastIndexOf('/');
  const [base, node] = slash < 0 ? [text, ''] : [text.slice(0, slash), text.slice(slash + 1)];
  const isBase = !kind.startsWith('node') && names.includes(base);
  if (isBase && nodes.some((name) => name === node)) {
    return ok({id: diskIdOf(base, config), node});
  }
  return err(isBase ? unknown('node', node, nodes) : unknown(kind, text, names));
}

function diskIdOf(text: string, {disks}: ClusterConfig): string {
  const disk = disks.find(({id, device}) => id === text || [...device.values()].includes(text));
  return disk?.id ?? text;
}

function unknown(kind: string, text: string, names: readonly string[]): string {
  const known = [...new Set(names)];
  if (known.length === 0) return `needs a ${kind}, but none is configured`;
  const near = nearest(text, known);
  const help = near === null ? `Known: ${known.join(', ')}` : `Did you mean "${near}"?`;
  return `needs a ${kind} of this configuration, not "${text}". ${help}`;
}

/** Returns the actions that begin the fault, and those that end it. */
function actionsOf(
  {option, id, node}: Fault,
  nodes: readonly string[],
): readonly [readonly Action[], readonly Action[]] {
  const where = node === '*' ? nodes : [node];
  switch (option) {
    case 'kill':
      return [[{verb: 'kill-daemon', node: id}], [{verb: 'start-daemon', node: id}]];
    case 'power-off':
      return [[{verb: 'crash', node: id}], [{verb: 'boot', node: id}]];
    case 'panic':
      return [[{verb: 'panic', node: id}], [{verb: 'boot', node: id}]];
    case 'pause':
      return [[{verb: 'pause', node: id}], [{verb: 'resume', node: id}]];
    case 'arbiter-fail':
      return [[{verb: 'etcd', node: id, mode: 'hang'}], [{verb: 'etcd', node: id, mode: 'ok'}]];
    case 'deafen': {
      const path = {link: '*', from: '*', to: id};
      return [[{verb: 'cut', ...path}], [{verb: 'heal', ...path}]];
    }
    case 'fence-fail':
      return [[{verb: 'bmc', node: id, mode: 'hang'}], [{verb: 'bmc', node: id, mode: 'ok'}]];
    case 'ping-fail':
      return [[{verb: 'ping', node: id, mode: 'none'}], [{verb: 'ping', node: id, mode: 'ok'}]];
    case 'cut': {
      const link = id === all ? '*' : id;
      const ways =
        node === '*'
          ? [['*', '*']]
          : [
              [node, '*'],
              ['*', node],
            ];
      const each = (verb: 'cut' | 'heal'): Action[] =>
        ways.map(([from = '*', to = '*']) => ({verb, link, from, to}));
      return [each('cut'), each('heal')];
    }
    case 'disk-fail': {
      const each = (mode: 'eio' | 'ok'): Action[] =>
        where.map((one) => ({verb: 'disk', disk: id, node: one, mode}));
      return [each('eio'), each('ok')];
    }
    case 'stop-fail':
    case 'start-fail': {
      const action = option === 'stop-fail' ? 'stop' : 'start';
      const each = (mode: 'fail' | 'ok'): Action[] =>
        where.map((one) => ({verb: 'script', node: one, service: id, action, mode}));
      return [each('fail'), each('ok')];
    }
  }
}
