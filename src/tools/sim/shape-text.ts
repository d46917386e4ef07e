/**
 * Writes and reads the `cluster` and `service` lines of a scenario. These lines describe the
 * simulated cluster. Default values are not written.
 */

import {formatDuration, parseDuration} from '../../base/common/duration.ts';
import {plansParallelMax} from '../../base/common/limits.ts';
import {placementPolicies} from '../../config/options/placement.ts';
import {serviceClasses} from '../../config/types.ts';
import {bucketKinds} from './bucket.ts';
import {isSample} from './texts/texts.ts';
import {defaultService, defaultShape, type ClusterShape, type ServiceShape} from './shape.ts';
import {resourceLists} from './shape-resources.ts';
import {watchdogKinds} from './watchdog.ts';
import {copyKinds} from './copies/kinds.ts';

type Fields = Readonly<Record<string, string>>;

export function formatShape(shape: ClusterShape): readonly string[] {
  const cluster = fields({
    nodes: [shape.nodes, defaultShape.nodes],
    links: [shape.links, defaultShape.links],
    disks: [shape.disks, defaultShape.disks],
    bucket: [shape.bucket ?? '', ''],
    profile: [shape.profile, defaultShape.profile],
    dead: [shape.deadMs === undefined ? '' : formatDuration(shape.deadMs), ''],
    lease: [shape.lease ?? 'long', 'long'],
    takeover: [shape.takeover, defaultShape.takeover],
    damping: [formatDuration(shape.dampingMs), formatDuration(defaultShape.dampingMs)],
    watchdog: [formatDuration(shape.watchdogMs ?? 0), formatDuration(0)],
    driver: [shape.watchdogKind ?? 'magic-close', 'magic-close'],
    virtual: [shape.virtual === true ? 'yes' : 'no', 'no'],
    rough: [shape.rough === true ? 'yes' : 'no', 'no'],
    plans: [shape.plans ?? plansParallelMax, plansParallelMax],
    etcd: [shape.etcd === true ? 'yes' : 'no', 'no'],
    fence: [shape.fence ?? 'no', 'no'],
    quorum: [shape.quorum ?? 'no', 'no'],
    ping: [shape.ping === true ? 'yes' : 'no', 'no'],
    stopfailed: [shape.stopFailed ?? 'fence', 'fence'],
    reset: [shape.reset ?? 'yes', 'yes'],
  });
  return [`cluster${cluster}`, ...shape.services.map(formatService)];
}

function formatService(service: ServiceShape): string {
  const standard = defaultService;
  const {flex} = service;
  const text = fields({
    class: [service.serviceClass, standard.serviceClass],
    orchestrate: [service.orchestrate, standard.orchestrate],
    origin: [service.origin, standard.origin],
    nodes: [service.nodes.join('+'), ''],
    drp: [service.drp?.join('+') ?? '', ''],
    has: [service.has?.join('+') ?? '', ''],
    resources: [service.resources, standard.resources],
    ...Object.fromEntries(
      resourceLists.map((name) => [name, [service[name]?.join('+') ?? '', ''] as const]),
    ),
    triggers: [service.triggers === true ? 'yes' : 'no', 'no'],
    flex: [flex === undefined ? '' : `${flex.min}+${flex.target}+${flex.max}`, ''],
    promotable: [service.promotable === true ? 'yes' : 'no', 'no'],
    copies: [service.copies ?? '', ''],
    probe: [service.probe ? 'yes' : 'no', 'yes'],
    start: [formatDuration(service.startMs), formatDuration(standard.startMs)],
    stop: [formatDuration(service.stopMs), formatDuration(standard.stopMs)],
    startlimit: [formatDuration(service.startLimitMs), formatDuration(standard.startLimitMs)],
    stoplimit: [formatDuration(service.stopLimitMs), formatDuration(standard.stopLimitMs)],
    monitor: [formatDuration(service.monitorMs), formatDuration(standard.monitorMs)],
    restarts: [service.restarts, standard.restarts],
    memory: [service.failureMemoryMs === null ? '' : formatDuration(service.failureMemoryMs), ''],
    suspend: [service.suspendMs === undefined ? '' : formatDuration(service.suspendMs), ''],
    retry: [
      service.retryDelayMaxMs === undefined ? '' : formatDuration(service.retryDelayMaxMs),
      '',
    ],
    track: [service.trackMs === undefined ? '' : formatDuration(service.trackMs), ''],
    failback: [service.failbackMs === undefined ? '' : formatDuration(service.failbackMs), ''],
    placement: [service.placement?.replace(' ', '-') ?? '', ''],
    parents: [service.parents?.join('+') ?? '', ''],
    down: [service.parentsDown ?? 'stop', 'stop'],
    soft: [service.softParents?.join('+') ?? '', ''],
    affinity: [service.affinity?.join('+') ?? '', ''],
    anti: [service.antiAffinity?.join('+') ?? '', ''],
  });
  return `service ${service.name}${text}`;
}

function fields(values: Readonly<Record<string, readonly [unknown, unknown]>>): string {
  return Object.entries(values)
    .filter(([, [value, standard]]) => value !== standard)
    .map(([name, [value]]) => ` ${name}=${String(value)}`)
    .join('');
}

/**
 * Parses words such as `nodes=3 links=1`. Adds an error message to `faults` for each unknown word.
 */
export function parseCluster(text: string, faults: string[]): ClusterShape {
  const given = parseFields(text, faults, [
    'nodes',
    'links',
    'disks',
    'bucket',
    'profile',
    'dead',
    'lease',
    'takeover',
    'damping',
    'watchdog',
    'driver',
    'virtual',
    'rough',
    'plans',
    'etcd',
    'fence',
    'quorum',
    'ping',
    'stopfailed',
    'reset',
  ]);
  const {fence, lease = 'long'} = given;
  if (lease !== 'short' && lease !== 'long')
    faults.push(`expected lease=short, found lease=${lease}`);
  const bucket = bucketKinds.find((one) => one === given['bucket']);
  if (bucket === undefined && 'bucket' in given)
    faults.push(`expected bucket=${bucketKinds.join(' or ')}, found bucket=${given['bucket']}`);
  const kind = watchdogKinds.find((one) => one === given['driver']);
  const quorum = (['freeze', 'stop', 'self-fence'] as const).find((one) => one === given['quorum']);
  return {
    nodes: count(given['nodes'], defaultShape.nodes),
    links: count(given['links'], defaultShape.links),
    disks: count(given['disks'], defaultShape.disks),
    ...(bucket && {bucket}),
    profile: given['profile'] === 'fast' ? 'fast' : 'default',
    ...(given['dead'] === undefined ? {} : {deadMs: duration(given['dead'], 5_000)}),
    ...(given['lease'] === 'short' ? {lease: 'short'} : {}),
    takeover: given['takeover'] === 'manual' ? 'manual' : 'proven',
    dampingMs: duration(given['damping'], defaultShape.dampingMs),
    ...(given['watchdog'] === undefined ? {} : {watchdogMs: duration(given['watchdog'], 0)}),
    ...(kind === undefined ? {} : {watchdogKind: kind}),
    ...(given['virtual'] === 'yes' ? {virtual: true} : {}),
    ...(given['rough'] === 'yes' ? {rough: true} : {}),
    ...(given['plans'] === undefined ? {} : {plans: count(given['plans'], plansParallelMax)}),
    ...(given['etcd'] === 'yes' ? {etcd: true} : {}),
    ...(fence === 'off' || fence === 'reboot' ? {fence} : {}),
    ...(quorum === undefined ? {} : {quorum}),
    ...(given['ping'] === 'yes' ? {ping: true} : {}),
    ...(given['stopfailed'] === 'latch' ? {stopFailed: 'latch'} : {}),
    ...(given['reset'] === 'no' ? {reset: 'no'} : {}),
    services: [],
  };
}

const serviceFields = (
  'class orchestrate origin nodes drp has resources optional parallel requires weak standby ' +
  'follows late twice often addresses loose unkillable triggers probe start stop failback flex ' +
  'promotable soft down suspend ' +
  'startlimit stoplimit monitor restarts memory retry track placement parents affinity anti copies'
).split(' ');

export function parseService(text: string, faults: string[]): ServiceShape {
  const [name = '', ...rest] = text.trim().split(/\s+/);
  const standard = defaultService;
  const given = parseFields(rest.join(' '), faults, serviceFields);
  const {orchestrate} = given;
  return {
    name,
    serviceClass: serviceClasses.find((one) => one === given['class']) ?? standard.serviceClass,
    orchestrate: orchestrate === 'start' || orchestrate === 'no' ? orchestrate : 'ha',
    origin: given['origin'] === 'openha' ? 'openha' : 'service',
    nodes: numbers(given['nodes'] ?? ''),
    ...(given['drp'] === undefined ? {} : {drp: numbers(given['drp'])}),
    resources: count(given['resources'], standard.resources),
    probe: given['probe'] !== 'no',
    startMs: duration(given['start'], standard.startMs),
    stopMs: duration(given['stop'], standard.stopMs),
    startLimitMs: duration(given['startlimit'], standard.startLimitMs),
    stopLimitMs: duration(given['stoplimit'], standard.stopLimitMs),
    monitorMs: duration(given['monitor'], standard.monitorMs),
    restarts: count(given['restarts'], standard.restarts),
    failureMemoryMs: given['memory'] === undefined ? null : duration(given['memory'], 0),
    ...(given['retry'] === undefined ? {} : {retryDelayMaxMs: duration(given['retry'], 0)}),
    ...(given['suspend'] === undefined ? {} : {suspendMs: duration(given['suspend'], 0)}),
    ...(given['track'] === undefined ? {} : {trackMs: duration(given['track'], 0)}),
    ...(given['failback'] === undefined ? {} : {failbackMs: duration(given['failback'], 0)}),
    ...arrangement(given),
    ...relations(given),
    ...instances(given, faults),
    ...sections(given, faults),
  };
}

function sections(given: Fields, faults: string[]): Partial<ServiceShape> {
  const has = given['has']?.split('+');
  const wrong = has?.find((one) => !isSample(one));
  if (wrong !== undefined) faults.push(`expected has=TYPE:NUMBER, found ${wrong}`);
  return has === undefined ? {} : {has};
}

function instances({flex, promotable, resources}: Fields, faults: string[]): Partial<ServiceShape> {
  if (promotable === 'yes') {
    if (flex !== undefined) faults.push('expected flex or promotable, found both');
    return {promotable: true, resources: Math.max(2, count(resources, 2))};
  }
  if (flex === undefined) return {};
  const [min = NaN, target = NaN, max = NaN] = numbers(flex);
  const isSorted = min <= target && target <= max;
  if (!isSorted) faults.push(`expected flex=MIN+TARGET+MAX, found flex=${flex}`);
  return {flex: {min, target, max}};
}

function arrangement(given: Fields): Partial<ServiceShape> {
  const lists = resourceLists.filter((name) => given[name] !== undefined);
  const copies = copyKinds.find((one) => one === given['copies']);
  return {
    ...(copies && {copies}),
    ...Object.fromEntries(lists.map((name) => [name, numbers(given[name]!)])),
    ...(given['triggers'] === 'yes' ? {triggers: true} : {}),
  };
}

function relations(given: Fields): Partial<ServiceShape> {
  const list = (name: string): readonly string[] => (given[name] ?? '').split('+').filter(Boolean);
  const policy = placementPolicies.find((one) => one.replace(' ', '-') === given['placement']);
  return {
    ...(policy === undefined ? {} : {placement: policy}),
    ...(given['parents'] === undefined ? {} : {parents: list('parents')}),
    ...(given['down'] === 'keep' && {parentsDown: 'keep' as const}),
    ...(given['soft'] === undefined ? {} : {softParents: list('soft')}),
    ...(given['affinity'] === undefined ? {} : {affinity: list('affinity')}),
    ...(given['anti'] === undefined ? {} : {antiAffinity: list('anti')}),
  };
}

function parseFields(text: string, faults: string[], known: readonly string[]): Fields {
  const entries = text
    .split(/\s+/)
    .filter(Boolean)
    .map((word) => {
      const [name = '', value = ''] = word.split('=', 2);
      if (!known.includes(name)) faults.push(`expected one of ${known.join(', ')}, found ${word}`);
      return [name, value] as const;
    });
  return Object.fromEntries(entries);
}

function numbers(text: string): readonly number[] {
  return text.split('+').filter(Boolean).map(Number);
}

function count(text: string | undefined, standard: number): number {
  return text === undefined ? standard : Number(text);
}

function duration(text: string | undefined, standard: number): number {
  return text === undefined ? standard : (parseDuration(text) ?? standard);
}
