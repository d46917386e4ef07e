/**
 * `[fence#NODE]` of cluster.conf: how the other nodes switch NODE off. All keys that are not in
 * `fenceKeys` are parameters of the fence agent.
 */

import {formatDuration} from '../../base/common/duration.ts';
import {whyUnfit} from '../../base/common/fence-agent.ts';
import {offMsMax} from '../../base/common/fence-seconds.ts';
import {nodeName, type NodeName} from '../../base/common/ids.ts';
import {quote, type Report} from '../findings/findings.ts';
import {unquote, type IniEntry, type IniSection} from '../read/ini.ts';
import {key} from '../read/key.ts';
import {fenceLevelsMax} from '../findings/limits.ts';
import {didYouMean, nearest} from '../read/nearest.ts';
import type {Place} from '../findings/place.ts';
import {readSection, type Section} from '../section/section.ts';
import type {FenceConfig, FenceMethod} from '../types.ts';
import {isPath} from '../read/value.ts';

export const fenceKeys = {
  agent: key.word('The name or path of a fence agent.', {agree: true}),
  password_file: key.path('A file with mode 0600 that contains the password of the fence device.'),
  command: key.command(
    "A command that powers the node off. It runs without a shell, and finds the node's name " +
      'in `HA_FENCE_NODE`.',
    {pathOnly: true},
  ),
  status: key.command(
    'A command that reports the power state. It must exit with 2 if the node is off, and ' +
      'with 0 if it is on.',
    {pathOnly: true},
  ),
  verify: key.choice(
    'How the power-off is verified. With `status`, the device must report that the node is ' +
      'off. With `exit`, there is no `status` command, and exit code 0 from `command` is ' +
      'accepted instead, so you must guarantee that this code is reliable.',
    {choices: ['status', 'exit'], default: 'status', agree: true},
  ),
  action: key.choice(
    'With `off`, the fenced node stays off. With `reboot`, it is powered on again once the ' +
      'power-off has been verified, unless it keeps failing. So is a node that has not booted ' +
      'after a blackout. `reboot` requires an `agent`.',
    {choices: ['off', 'reboot'], default: 'off', agree: true},
  ),
  timeout: key.duration(
    'The timeout of one attempt. An agent needs the sum of its `delay`, `login_timeout`, ' +
      '`shell_timeout`, `power_wait` and `power_timeout`, which is 30 s for fence_ipmilan and ' +
      '68 s for fence_aws.',
    {
      range: ['1s', '10m'],
      otherwise: '20s, or the time that `agent` needs',
      default: '20s',
      agree: true,
    },
  ),
  retries: key.integer(
    'How many times a failed attempt is repeated before the next level is tried.',
    {range: [0, 5], default: 1, agree: true},
  ),
  delay: key.duration(
    'How long a node that runs fewer services than NODE waits before it fences NODE. The ' +
      'delay keeps two nodes from fencing each other (I11). See ' +
      '[fencing](reference/rules.md#fencing).',
    {
      range: [0, '10m'],
      otherwise:
        '0 if the cluster uses leases, otherwise computed from the measured response times of ' +
        'the devices',
      agree: true,
    },
  ),
  test_interval: key.duration(
    'The interval at which each other node [tests](reference/readiness.md#proofs) the ' +
      'device. If you set this key, it also applies after a failed test. The device is also ' +
      'tested immediately when the daemon starts or reloads.',
    {range: ['1s', '1d'], otherwise: '5m; after a failed test 1m, doubling up to 5m'},
  ),
} as const;

/**
 * Parameters of a fence agent that `[fence#NODE]` must not contain, because the daemon sets them
 * itself.
 */
const reserved = new Set(['option']);

/**
 * Returns the fence devices, sorted by node and level. Fencing tries the levels of a node in this
 * order.
 */
export function readFences(
  sections: readonly IniSection[],
  nodes: readonly string[],
  report: Report,
): readonly FenceConfig[] {
  const fences: FenceConfig[] = [];
  for (const section of sections) {
    const target = targetOf(section, nodes, report);
    const method = target === null ? null : readOne(section, target, report);
    if (method === null) continue;
    if (fences.some((one) => one.node === method.node && one.level === method.level)) {
      const message = `fence level ${method.level} of ${method.node}`;
      report('HA_CONF_DUPLICATE_SECTION', section, `${message} is defined twice`);
    } else fences.push(method);
  }
  const order = (one: FenceConfig): number => nodes.indexOf(one.node) * 100 + one.level;
  return fences.sort((left, right) => order(left) - order(right));
}

interface Target {
  readonly node: NodeName;
  readonly level: number;
}

/**
 * Reads the node and the fence level from a section name: `[fence#node1]` is level 1 of node1, and
 * `[fence#node1.2]` is level 2. Node names may contain dots, so a node that is really named
 * `node1.2` takes precedence.
 */
function targetOf(section: IniSection, nodes: readonly string[], report: Report): Target | null {
  const id = section.name.slice(section.name.indexOf('#') + 1);
  if (nodes.includes(id)) return {node: nodeName(id), level: 1};
  const [, base = id, digits = '1'] = /^(.*)\.(\d{1,3})$/.exec(id) ?? [];
  const level = Number(digits);
  if (!nodes.includes(base)) {
    const near = nearest(id, nodes);
    const hint = near === null ? `The nodes are: ${nodes.join(' ')}.` : `Did you mean "${near}"?`;
    const message = `[${section.name}]: ${quote(id)} is not a node of the cluster`;
    report('HA_CONF_UNKNOWN_NODE', section, message, hint);
    return null;
  }
  if (level >= 1 && level <= fenceLevelsMax) return {node: nodeName(base), level};
  const message = `[${section.name}]: the fence level must be 1 to ${fenceLevelsMax}, not ${level}`;
  report('HA_CONF_OUT_OF_RANGE', section, message, `Write [fence#${base}.${fenceLevelsMax}].`);
  return null;
}

function readOne(section: IniSection, target: Target, report: Report): FenceConfig | null {
  const ours = section.entries.filter((one) => Object.hasOwn(fenceKeys, one.key));
  const theirs = section.entries.filter((one) => !Object.hasOwn(fenceKeys, one.key));
  const values = readSection({...section, entries: ours}, fenceKeys, {report, nodes: []});
  const method = methodOf(values, theirs, report);
  if (method === null || isUnfit(method, values, report)) return null;
  const testIntervalMs = values.get('test_interval');
  return {
    ...target,
    method,
    action: values.get('action'),
    ...timeoutOf(method, values, report),
    retries: values.get('retries'),
    delayMs: values.get('delay'),
    ...(testIntervalMs !== null && {testIntervalMs}),
    place: {file: section.file, line: section.line},
  };
}

type FenceSection = Section<typeof fenceKeys>;

/**
 * Returns true, and reports a finding, if the agent can not prove that the node is off. The caller
 * then drops this fence level, so that nothing relies on it.
 */
function isUnfit(method: FenceMethod, values: FenceSection, report: Report): boolean {
  const why = method.kind === 'agent' ? whyUnfit(method.agent, method.parameters) : null;
  if (why !== null) report('HA_CONF_FENCE_UNFIT', values.placeOf('agent'), why);
  return why !== null;
}

function timeoutOf(
  method: FenceMethod,
  values: FenceSection,
  report: Report,
): Pick<FenceConfig, 'timeoutMs' | 'hasDefaultTimeout'> {
  const neededMs = method.kind === 'agent' ? offMsMax(method.agent, method.parameters) : 0;
  const timeoutMs = values.written('timeout');
  if (timeoutMs === null) {
    const ownMs = Math.min(Math.max(fenceKeys.timeout.default, neededMs), fenceKeys.timeout.maxMs);
    return {timeoutMs: ownMs, hasDefaultTimeout: true};
  }
  if (method.kind === 'agent' && timeoutMs < neededMs) {
    const place = values.placeOf('timeout');
    tellShort({agent: method.agent, timeoutMs, neededMs, place}, report);
  }
  return {timeoutMs};
}

export function tellShort(
  found: {
    readonly agent: string;
    readonly timeoutMs: number;
    readonly neededMs: number;
    readonly place: Place;
  },
  report: Report,
): void {
  const {agent, timeoutMs, neededMs, place} = found;
  const needed = formatDuration(neededMs);
  const message = `${formatDuration(timeoutMs)} is too short: ${agent} might need ${needed}`;
  const {maxMs} = fenceKeys.timeout;
  const hint =
    neededMs <= maxMs
      ? `Write timeout = ${needed}.`
      : `Shorten the times of the agent. The longest timeout is ${formatDuration(maxMs)}.`;
  report('HA_CONF_FENCE_TIMEOUT', place, `timeout ${message}`, hint);
}

function methodOf(
  values: FenceSection,
  entries: readonly IniEntry[],
  report: Report,
): FenceMethod | null {
  const isAgent = values.has('agent');
  if (isAgent === values.has('command')) {
    const found = isAgent ? 'both' : 'neither';
    report(
      'HA_CONF_FENCE_METHOD',
      values.place,
      `the section needs exactly one of the keys "agent" and "command", but has ${found}`,
    );
    return null;
  }
  return isAgent ? agentOf(values, entries, report) : commandOf(values, entries, report);
}

function agentOf(
  values: FenceSection,
  entries: readonly IniEntry[],
  report: Report,
): FenceMethod | null {
  refuseKeys(values, ['status', 'verify'], report);
  const agent = values.get('agent');
  const parameters = readParameters(entries, report);
  if (agent === null) return null;
  if (!/^fence_\w+$/.test(agent) && !isPath(agent)) {
    const found = `found ${quote(agent)}`;
    const message = `the key "agent" must be a path or a name such as fence_ipmilan, ${found}`;
    const hint =
      'Write the name of an agent from the fence-agents package, or the path of your own agent.';
    report('HA_CONF_BAD_VALUE', values.placeOf('agent'), message, hint);
    return null;
  }
  return {kind: 'agent', agent, parameters, passwordFile: values.get('password_file')};
}

function commandOf(
  values: FenceSection,
  entries: readonly IniEntry[],
  report: Report,
): FenceMethod | null {
  refuseKeys(values, ['action', 'password_file'], report);
  for (const extra of entries) {
    const known = Object.keys(fenceKeys);
    const rule = 'only a section with "agent" takes extra parameters';
    const message = `unknown key ${quote(extra.key)}: ${rule}`;
    const hint = didYouMean(extra.key, known, `Valid keys in this section: ${known.join(', ')}.`);
    report('HA_CONF_UNKNOWN_KEY', extra, message, hint);
  }
  const off = values.get('command');
  const status = values.get('status');
  const trustsExit = values.get('verify') === 'exit';
  if (trustsExit) refuseKeys(values, ['status'], report);
  if (status === null && !trustsExit && !values.has('status')) {
    report(
      'HA_CONF_FENCE_NO_STATUS',
      values.place,
      'the key "command" also needs the key "status", to verify that the node is off',
    );
    return null;
  }
  if (trustsExit) {
    const message =
      'with verify = exit, ha trusts the exit code of the fence command ' +
      'and does not check that the node is off';
    report('HA_CONF_FENCE_UNVERIFIED', values.placeOf('verify'), message);
  }
  return off === null ? null : {kind: 'command', off, status: trustsExit ? null : status};
}

function refuseKeys(
  values: FenceSection,
  keys: readonly (keyof typeof fenceKeys)[],
  report: Report,
): void {
  for (const name of keys) {
    if (!values.has(name)) continue;
    const other = values.has('agent') ? 'agent' : name === 'status' ? 'verify = exit' : 'command';
    const message = `"${name}" and "${other}" cannot be used in the same section`;
    report('HA_CONF_FENCE_METHOD', values.placeOf(name), message, `Remove ${name}.`);
  }
}

function readParameters(entries: readonly IniEntry[], report: Report): ReadonlyMap<string, string> {
  const parameters = new Map<string, string>();
  for (const entry of entries) {
    const {key: name, scope} = entry;
    if (scope !== null) {
      const message = `${quote(`${name}@${scope}`)} is ignored: ${name} cannot be set per node`;
      report('HA_CONF_NOT_SCOPABLE', entry, message);
    } else if (reserved.has(name)) {
      report(
        'HA_CONF_FENCE_METHOD',
        entry,
        `"${name}" is not allowed here: ha itself tells the fence agent which action to run`,
        `Remove ${name}.`,
      );
    } else parameters.set(name, unquote(entry.raw));
  }
  return parameters;
}
