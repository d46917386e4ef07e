/**
 * Converts a primitive of Pacemaker to a section of a service, and the timeouts of its operations
 * to keys.
 */

import {createHash} from 'node:crypto';
import type {Place} from '../../../config/findings/place.ts';
import {isResourceKey} from '../../../config/section/known-keys.ts';
import {dayMs} from '../../../config/read/spans.ts';
import {formatDuration, parseDuration} from '../../../base/common/duration.ts';
import {quotedWord} from '../commands.ts';
import type {Notes} from '../notes.ts';
import type {Key} from '../plan.ts';
import {isDrbd} from './agents.ts';
import {effectiveMeta, isFalse, type Operation, type Primitive, type Values} from './cib.ts';

/** Options of a clone that are read where its service is planned. */
const cloneOptions = /^(?:promotable|interleave|notify|(?:clone|promoted|master)-(?:node-)?max)$/;

/**
 * Keys that are reserved in an `[ocf#N]` section. An agent parameter with one of these names can
 * not be a separate key, so it is written into the value of `params`.
 */
const ownKeys = ['type', 'params', 'check_level', 'unpromoted', 'promotable', 'monitor'];

/** Meta attributes that are not converted, and what to do instead. */
const metaWays: ReadonlyMap<string, string> = new Map([
  [
    'allow-migrate',
    'ha does not support live migration: it stops a service, then starts it on the peer',
  ],
  [
    'multiple-active',
    'ha raises an alarm if a service runs twice; "ha explain" then says what to do',
  ],
  [
    'remote-node',
    'ha does not support guest nodes: install ha in the guest, and add the guest to the cluster',
  ],
  [
    'remote-addr',
    'ha does not support guest nodes: install ha in the guest, and add the guest to the cluster',
  ],
  [
    'container',
    'ha does not support guest nodes: install ha in the guest, and add the guest to the cluster',
  ],
  ['requires', 'use the key "class" of the service, which sets the proof that a takeover needs'],
  ['ordered', 'ha starts the members of a group in order, and instances on their own'],
  ['globally-unique', 'in ha, the instances of a clone are alike, and have no numbers'],
  ['clone-min', 'in ha, a child starts as soon as one instance of its parent is up'],
  ['priority', 'if services cannot run together, their affinities alone decide which one runs'],
  ['critical', 'a failure of this resource moves its service, unless it has optional = yes'],
]);

/** Returns the family and the keys of the section for a supported resource. */
export function sectionOf(
  primitive: Primitive,
  notes: Notes,
): {readonly family: string; readonly keys: readonly Key[]} {
  const {id, standard, type, provider} = primitive;
  const agent = `${provider}:${type}`;
  const common = timesOf(primitive, notes);
  nameMeta(primitive.meta, {...primitive, title: id}, notes);
  const with_ = (family: string, keys: readonly Key[]): ReturnType<typeof sectionOf> => ({
    family,
    keys: [...keys, ...common],
  });
  if (standard !== 'ocf' || isDrbd(primitive)) nameParameters(primitive, notes);
  if (standard === 'systemd' || standard === 'service' || standard === 'upstart') {
    return with_('systemd', [['unit', type]]);
  }
  if (standard === 'lsb') {
    const verbs: readonly Key[] = ['start', 'stop', 'check'].map((verb) => [verb, 'yes']);
    return with_('app', [
      ['script', type.startsWith('/') ? type : `/etc/init.d/${type}`],
      ...verbs,
    ]);
  }
  if (isDrbd(primitive)) {
    return with_('disk', [
      ['type', 'drbd'],
      ['res', primitive.parameters.all.get('drbd_resource') ?? id],
    ]);
  }
  const parameters = parametersOf(withOldNames(primitive, notes));
  const levels = levelOf(primitive, notes);
  for (const [name, value] of primitive.parameters.all) {
    if (!/^\*{6}$/.test(value)) continue;
    notes.missing(
      primitive,
      `${id}: crm hides the value of ${name} behind asterisks. Enter the real value in the ` +
        'imported service file',
    );
  }
  return with_('ocf', [['type', `ocf:${agent}`], ...parameters, ...levels]);
}

/**
 * Returns the `check_level` key. ha runs only one monitor per resource, so OCF_CHECK_LEVEL is taken
 * from the monitor operation with the shortest interval.
 */
function levelOf({id, operations}: Primitive, notes: Notes): readonly Key[] {
  const rankOf = (one: Operation): number => everyMs(one) || Number.MAX_SAFE_INTEGER;
  const [first, ...others] = operations
    .filter(({name}) => name === 'monitor')
    .toSorted((left, right) => rankOf(left) - rankOf(right));
  const level = first?.values.get('OCF_CHECK_LEVEL');
  for (const other of others) {
    const own = other.values.get('OCF_CHECK_LEVEL');
    if (own === undefined || own === level) continue;
    const text = `${id} monitor OCF_CHECK_LEVEL=${own}`;
    notes.missing(
      other,
      `${text}: ha supports only one monitor per resource, so check_level was taken from ` +
        'the monitor with the shortest interval',
    );
  }
  return level === undefined ? [] : [['check_level', level]];
}

/**
 * Warns about parameters that are dropped. In ha, systemd units and init scripts take no
 * parameters, and DRBD takes only the name of its resource.
 */
function nameParameters({id, parameters, ...place}: Primitive, notes: Notes): void {
  for (const [name, value] of parameters.all) {
    if (name !== 'drbd_resource')
      notes.missing(place, `${id} ${name}=${value}: ha has no such parameter`);
  }
}

/**
 * True if an agent parameter can be written as a plain `name = value` key. This requires a value
 * that is not empty, and a valid name that is not reserved in the section. All other parameters are
 * written into the value of `params`.
 */
function isKey([name, value]: readonly [string, string]): boolean {
  const key = name.toLowerCase();
  return value !== '' && /^[a-z_]/.test(key) && !isResourceKey(key) && !ownKeys.includes(key);
}

function parametersOf({all, on}: Values): readonly Key[] {
  const paramsOf = (values: Iterable<readonly [string, string]>): readonly string[] =>
    [...values].filter((one) => !isKey(one)).map((one) => quotedWord(one.join('=')));
  const params = paramsOf(all);
  const onNodes = on.flatMap(({node, values}): readonly Key[] => {
    const keys = [...values].filter(isKey);
    const own = paramsOf(values);
    return [
      ...keys.map(([name, value]) => [`${name}@${node}`, value] as const),
      // If a node has a key `params@NODE`, it ignores the plain `params` key. So `params@NODE` must
      // repeat the parameters that are common to all nodes.
      ...(own.length === 0 ? [] : [[`params@${node}`, [...params, ...own].join(' ')] as const]),
    ];
  });
  return [
    ...[...all].filter(isKey),
    ...onNodes,
    ...(params.length === 0 ? [] : [['params', params.join(' ')] as const]),
  ];
}

/** Reads a duration of Pacemaker, such as `10`, `10s`, `10sec`, `2min`, `500ms` or `PT1M30S`. */
export function durationOf(text: string | undefined): number | null {
  const iso = /^P((?:\d+[WD])*)(?:T((?:\d+[HMS])+))?$/.exec(text ?? '');
  if (iso !== null) return parseDuration(iso.slice(1).join('').toLowerCase());
  const short = (text ?? '')
    .trim()
    .replace(/(?<=\d)\s*(?:sec|s)$/i, 's')
    .replace(/\s*min$/i, 'm')
    .replace(/\s*hr$/i, 'h');
  return short === '' ? null : parseDuration(short.replace(/\s*(?:msec|ms)$/i, 'ms'));
}

const timeouts: Readonly<Record<string, string>> = {
  start: 'start_timeout',
  stop: 'stop_timeout',
  monitor: 'check_timeout',
  promote: 'start_timeout',
  demote: 'stop_timeout',
};

const limitOf = (key: string): number => (key === 'check_timeout' ? dayMs / 24 : dayMs);

/** What Pacemaker allows an operation that names no timeout. */
const usualTimeoutMs = 20_000;

/** The longest timeout of the operations for this key, or else that of `op_defaults`. */
function timeoutOf({operations, timeout}: Primitive, key: string): number | null {
  const own = operations
    .filter(({name}) => Object.hasOwn(timeouts, name) && timeouts[name] === key)
    .map(({values}) => durationOf(values.get('timeout')) ?? 0)
    .filter((timeoutMs) => timeoutMs >= 100);
  const timeoutMs = own.length > 0 ? Math.max(...own) : (durationOf(timeout) ?? 0);
  return timeoutMs < 100 ? null : Math.min(limitOf(key), timeoutMs);
}

/** A check that takes longer has failed, so ha's shorter default must not apply. */
export const checkTimeoutOf = (one: Primitive): number =>
  timeoutOf(one, 'check_timeout') ?? usualTimeoutMs;

function timesOf(one: Primitive, notes: Notes): readonly Key[] {
  for (const operation of one.operations) {
    const {name} = operation;
    if (Object.hasOwn(timeouts, name)) nameTimes(one.id, operation, notes);
    else notes.needless(operation, name, 'ha has only the operations start, stop and check');
  }
  return [...new Set(Object.values(timeouts))].flatMap((key): readonly Key[] => {
    const isChecked = key === 'check_timeout' && monitorsOf(one).length > 0;
    const timeoutMs = isChecked ? checkTimeoutOf(one) : timeoutOf(one, key);
    return timeoutMs === null ? [] : [[key, formatDuration(timeoutMs)]];
  });
}

/** Warns if the interval or the timeout of an operation can not be parsed, or is too long. */
function nameTimes(id: string, operation: Operation, notes: Notes): void {
  for (const word of ['interval', 'timeout']) {
    const written = operation.values.get(word);
    const timeMs = durationOf(written);
    const text = `${id} ${operation.name} ${word}=${written}`;
    const mostMs = word === 'interval' ? dayMs : limitOf(timeouts[operation.name]!);
    if (written !== undefined && timeMs === null) {
      notes.missing(operation, `${text}: expected a time such as 30s`);
    } else if ((timeMs ?? 0) > mostMs) {
      notes.missing(operation, `${text}: ha allows at most ${formatDuration(mostMs)}`);
    }
  }
}

export function nameMeta(
  meta: ReadonlyMap<string, string>,
  {title, file, line}: Place & {readonly title: string},
  notes: Notes,
): void {
  for (const [name, value] of meta) {
    if (/^(?:allow-migrate|globally-unique)$/.test(name) && isFalse(value)) continue;
    if (effectiveMeta.includes(name) || cloneOptions.test(name)) continue;
    const way = metaWays.get(name) ?? 'unknown setting';
    notes.missing({file, line}, `${title} ${name}=${value}: ${way}`);
  }
}

export const everyMs = ({values}: Operation): number => durationOf(values.get('interval')) ?? 0;

/** The monitors that repeat while the resource runs, the most frequent one first. */
export function monitorsOf({operations}: Primitive): readonly Operation[] {
  return operations
    .filter(({name, values}) => name === 'monitor' && !isFalse(values.get('enabled') ?? ''))
    .filter((one) => everyMs(one) > 0 && !/^stopped$/i.test(one.values.get('role') ?? ''))
    .toSorted((left, right) => everyMs(left) - everyMs(right));
}

// Lets an OCF agent find a program that Pacemaker has started, instead of starting a second copy.
// Many agents derive the name of a process, file or container from OCF_RESOURCE_INSTANCE. Pacemaker
// sets this variable to the resource id, but understudy uses a different value. So the importer
// passes the old process, file and container names to the agent as explicit parameters.

/** The directory for temporary files of the agents (HA_RSCTMP). */
const temporary = '/run/resource-agents';

const md5 = (text: string): string => createHash('md5').update(text).digest('hex');

type Parameter = readonly [name: string, value: string];

/** For each agent: the parameters whose default value contains the id of the resource. */
const defaults: Readonly<Record<string, (id: string) => readonly Parameter[]>> = {
  'heartbeat:AoEtarget': (id) => [['pid', `${temporary}/AoEtarget-${id}.pid`]],
  'heartbeat:Dummy': (id) => [['state', `${temporary}/Dummy-${id}.state`]],
  'heartbeat:Pure-FTPd': (id) => [['pidfile', `${temporary}/pure-ftpd-${id}.pid`]],
  'heartbeat:Stateful': (id) => [['state', `${temporary}/Stateful-${id}.state`]],
  'heartbeat:anything': (id) => [['pidfile', `/var/run/anything_${id}.pid`]],
  'heartbeat:corosync-qnetd': (id) => [
    ['pid', `/var/run/corosync-qnetd/corosync-qnetd-${id}.pid`],
    ['ipc_sock', `/var/run/corosync-qnetd/corosync-qnetd-${id}.sock`],
  ],
  'heartbeat:docker': (id) => [['name', id]],
  // By default, the agent derives the SCSI id and the serial number from the resource id. iSCSI
  // initiators identify the disk by these two values, so the import must not change them.
  'heartbeat:iSCSILogicalUnit': (id) => [
    ['scsi_id', id.slice(0, 16)],
    ['scsi_sn', md5(id).slice(0, 8)],
  ],
  'heartbeat:kamailio': (id) => [['pidfile', `/var/run/kamailio_${id}/kamailio.pid`]],
  'heartbeat:mysql-proxy': (id) => [['pidfile', `${temporary}/mysql-proxy-${id}.pid`]],
  'heartbeat:podman': (id) => [['name', id]],
  'heartbeat:pound': (id) => [['name', id]],
  'heartbeat:rkt': (id) => [['name', id]],
  'heartbeat:varnish': (id) => [['name', id]],
  'pacemaker:Dummy': (id) => [['state', `/var/run/Dummy-${id}.state`]],
  'pacemaker:Stateful': (id) => [['state', `/var/run/Stateful-${id}.state`]],
};

/**
 * Agents that derive names from the resource id, and have no parameter to override these names. The
 * importer can only warn about them.
 */
const fixed = [
  'Delay',
  'MailTo',
  'SendArp',
  'Xen',
  'azure-lb',
  'db2',
  'exportfs',
  'gcp-ilb',
  'iSCSILogicalUnit',
  'nfsnotify',
  'portblock',
  'sfex',
];
const knownProviders = ['heartbeat', 'linbit', 'pacemaker'];

/**
 * Returns the parameters of a resource. Adds the parameters that give files and containers the same
 * names as in Pacemaker.
 */
function withOldNames(
  {id, provider, type, parameters, ...place}: Primitive,
  notes: Notes,
): Primitive['parameters'] {
  const agent = `${provider}:${type}`;
  const isFixed = provider === 'heartbeat' && fixed.includes(type);
  if (isFixed || !knownProviders.includes(provider)) {
    const text =
      `ocf:${agent} might look for its process or file by the resource name. In ha, the ` +
      'resource has a different name, so the agent might miss the running instance. Stop the ' +
      'resource in Pacemaker before you start the ha daemon.';
    notes.missing(place, text);
  }
  const old = Object.hasOwn(defaults, agent) ? defaults[agent]!(id) : [];
  return {...parameters, all: new Map([...old, ...parameters.all])};
}
