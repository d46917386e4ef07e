/**
 * Converts a Pacemaker configuration to understudy's configuration files. The heartbeat links are
 * taken from the corosync configuration.
 */

import {targetText} from '../../../config/read/address-values.ts';
import {formatDuration} from '../../../base/common/duration.ts';
import {isName} from '../../../base/common/ids.ts';
import {unicastLinks, unknownNetwork, type Network} from '../links.ts';
import type {Notes} from '../notes.ts';
import {ServiceNames, type Key, type Plan, type PlannedSection} from '../plan.ts';
import {alertsOf} from './alerts.ts';
import {isFalse, type Cib, type Primitive, type Resource} from './cib.ts';
import {fencesOf} from './fences.ts';
import {Placement, type Unit} from './placement.ts';
import {returnOf} from './stickiness.ts';
import {intervalOf, isDrbd, isPing, nameMeta, sectionOf} from './sections.ts';
import {below} from './xml.ts';

export interface PacemakerSource {
  readonly path: string;
  readonly cib: Cib;
  readonly nodes: readonly string[];
  readonly networks: readonly Network[];
  readonly notes: Notes;
}

/**
 * Maps Pacemaker's `no-quorum-policy` to our `no_quorum`. The setting only matters in clusters of
 * three nodes or more.
 */
const quorum: Readonly<Record<string, string>> = {
  ignore: 'ignore',
  freeze: 'freeze',
  stop: 'stop',
  demote: 'stop',
  suicide: 'self-fence',
  fence: 'self-fence',
};

const needless: ReadonlyMap<string, string> = new Map(
  [
    'dc-version',
    'have-watchdog',
    'cluster-infrastructure',
    'last-lrm-refresh',
    'cluster-recheck-interval',
    'pe-error-series-max',
    'pe-warn-series-max',
    'pe-input-series-max',
    'batch-limit',
    'migration-limit',
    'node-health-strategy',
    'stop-orphan-resources',
    'stop-orphan-actions',
    'start-failure-is-fatal',
    'enable-acl',
    'enable-startup-probes',
    'placement-strategy',
    'remove-after-stop',
    'transition-delay',
    'concurrent-fencing',
    'election-timeout',
    'join-finalization-timeout',
    'join-integration-timeout',
    'shutdown-escalation',
    'cluster-ipc-limit',
    'node-action-limit',
    'load-threshold',
    'cluster-delay',
    'dc-deadtime',
    'resource-stickiness',
  ].map((name) => [name, "these settings only concern Pacemaker's own daemons"]),
);
const readProperties = [
  'cluster-name',
  'no-quorum-policy',
  'symmetric-cluster',
  'default-resource-stickiness',
];

const ways: Readonly<Record<string, string>> = {
  'stonith-enabled':
    'in ha, the key "class" of each service decides whether a takeover needs fencing or other ' +
    'proof',
  'stonith-action': 'set "action" in each [fence#NODE] section instead',
  'stonith-timeout': 'set "timeout" in each [fence#NODE] section instead',
  'stonith-watchdog-timeout': 'add a [watchdog] section instead',
  'startup-fencing':
    'use the key "startup_fencing" of [cluster], which sets how long a node may take to boot ' +
    'before it is fenced',
  'priority-fencing-delay': 'set "delay" in a [fence#NODE] section instead',
  'maintenance-mode': 'type ha freeze --all',
};

const isDefault = (name: string, value: string): boolean =>
  (/^(?:stonith-enabled|startup-fencing)$/.test(name) && value === 'true') ||
  (/^(?:maintenance-mode|stop-all-resources)$/.test(name) && value === 'false');

export function planOf(source: PacemakerSource): Plan {
  const {path, cib, nodes, networks, notes} = source;
  const properties = cib.values('cluster_property_set');
  for (const [name, value] of properties) {
    const why = needless.get(name);
    if (why !== undefined) notes.needless(cib.placeOfProperty(name), name, why);
    else if (isDefault(name, value)) continue;
    else if (ways[name] !== undefined) notes.changed(`${name}=${value}: ${ways[name]}`);
    else if (!readProperties.includes(name)) {
      notes.missing(cib.placeOfProperty(name), `${name}=${value}`);
    }
  }
  for (const one of below(cib.root, 'rsc_defaults')) {
    nameMeta(cib.defaults, {...cib.placeOf(one), title: 'rsc_defaults'}, notes);
  }
  const fences = fencesOf(cib, nodes, notes);
  const placement = new Placement(cib, notes);
  const names = new ServiceNames();
  const found = placement
    .units((name) => names.take(name))
    .map((unit) => ({unit, sections: sectionsOf(unit, notes)}))
    .filter(({sections}) => sections.length > 0);
  const units = found.map(({unit}) => unit);
  const services = found.map(({unit, sections}) => ({
    name: unit.name,
    sections: [headOf(source, placement, unit, units), ...sections],
  }));
  const links = unicastLinks(networks, nodes, notes);
  const name = properties.get('cluster-name') ?? '';
  const policy = quorum[properties.get('no-quorum-policy') ?? 'stop'];
  const keys: readonly Key[] = [
    ['name', isName(name) ? name : 'ha'],
    ['nodes', nodes.join(' ')],
    ...(nodes.length > 2 && policy !== undefined ? [['no_quorum', policy] as const] : []),
  ];
  const cluster = [
    {name: 'cluster', keys},
    ...(links.length === 0 ? [unknownNetwork] : links),
    ...pingsOf(cib, notes),
    ...fences,
    ...alertsOf(cib, notes),
  ];
  return {source: path, cluster, services, notes: notes.list()};
}

/**
 * Converts Pacemaker's `ping` resources to a `[ping]` section. In ha, every node pings the targets.
 */
function pingsOf(cib: Cib, notes: Notes): readonly PlannedSection[] {
  const pings = cib.resources.flatMap(({members}) => members).filter(isPing);
  for (const {parameters, meta, operations, file, line} of pings) {
    const words = [...parameters.all.keys(), ...meta.keys(), ...operations.map(({name}) => name)];
    for (const word of words.filter((one) => one !== 'host_list')) {
      notes.needless({file, line}, word, 'on each node, ha itself pings the targets in [ping]');
    }
  }
  const targets = pings.flatMap((one) => {
    const hosts = (one.parameters.all.get('host_list') ?? '').match(/[^\s,]+/g) ?? [];
    const strange = hosts.filter((host) => targetText(host) === null);
    if (strange.length > 0) {
      const text = `${one.id} host_list=${strange.join(' ')}: [ping] needs IP addresses`;
      notes.missing(one, text);
    }
    return hosts.filter((host) => targetText(host) !== null);
  });
  if (targets.length === 0) return [];
  return [{name: 'ping', keys: [['targets', [...new Set(targets)].join(' ')]]}];
}

/**
 * Returns the sections for the resources of a service. Empty if no resource can be converted, or if
 * all resources are clones. No service is created then.
 */
function sectionsOf(unit: Unit, notes: Notes): readonly PlannedSection[] {
  const numbers = new Map<string, number>();
  const sections = unit.resources.flatMap((resource) =>
    resource.members.flatMap((primitive): readonly PlannedSection[] => {
      if (isPing(primitive)) return [];
      const found = memberOf(resource, primitive, notes);
      if (found === null) return [];
      const {family, ...rest} = found;
      const number = (numbers.get(family) ?? 0) + 1;
      numbers.set(family, number);
      return [{...rest, name: `${family}#${number}`}];
    }),
  );
  const isAlone = unit.resources.every(({clone}) => clone !== 'no');
  if (sections.length === 0 || !isAlone) return sections;
  const text = `${unit.name} is a clone and was not imported: let systemd start it on each node`;
  notes.missing(unit.resources[0]!, text);
  return [];
}

/**
 * Builds the `[DEFAULT]` section of the service for `unit`. `units` lists all imported services, so
 * that dependencies between them can be resolved.
 */
function headOf(
  {cib, nodes}: PacemakerSource,
  placement: Placement,
  unit: Unit,
  units: readonly Unit[],
): PlannedSection {
  const primitives = unit.resources.flatMap(({members}) => members).filter((one) => !isPing(one));
  const scores = placement.nodesFor(unit, nodes);
  const allowed = [...scores.keys()];
  const interval = intervalOf(primitives);
  const isStopped = primitives.some(({meta}) => /^stopped$/i.test(meta.get('target-role') ?? ''));
  const isUnmanaged = primitives.some(({meta}) => isFalse(meta.get('is-managed') ?? ''));
  const isByOrder = allowed.length === 0 || isStopped || isUnmanaged;
  const back = returnOf(cib, unit, isByOrder ? new Map() : scores);
  const remarks = [
    ...back.remarks,
    ...(allowed.length === 0
      ? [
          'The Pacemaker constraints ban this service from all nodes. So ha will not start it ' +
            'automatically.',
        ]
      : []),
    ...(isStopped
      ? [
          'In Pacemaker, this service was stopped (target-role). So ha will not start it ' +
            'automatically.',
        ]
      : []),
    ...(isUnmanaged
      ? [
          'This service was unmanaged in Pacemaker. To keep it that way, freeze it with "ha ' +
            'freeze" as soon as the ha daemon runs.',
        ]
      : []),
  ];
  const interfaces = primitives.flatMap(({parameters}) => parameters.all.get('nic') ?? []);
  const keys: readonly Key[] = [
    ['nodes', (allowed.length === 0 ? nodes : allowed).join(' ')],
    ...(isByOrder ? [['orchestrate', 'no'] as const] : []),
    ...back.keys,
    ...(interval === null ? [] : [['monitor', formatDuration(interval)] as const]),
    ...(interfaces.length === 0
      ? []
      : [['track_interface', [...new Set(interfaces)].join(' ')] as const]),
    ...placement.relations(unit, units),
  ];
  return {name: 'DEFAULT', keys, remarks};
}

/**
 * Converts one primitive of a resource to a section. Returns null for an unsupported primitive,
 * such as a cloned OCF agent, or a promotable agent other than DRBD.
 */
function memberOf(
  {clone, id}: Resource,
  primitive: Primitive,
  notes: Notes,
): ReturnType<typeof sectionOf> {
  if (clone === 'promotable' && !isDrbd(primitive)) {
    notes.missing(primitive, `${id}: promotable agents are not supported`);
    return null;
  }
  const isOcf = primitive.standard === 'ocf';
  if (clone === 'plain' && isOcf) {
    notes.missing(
      primitive,
      `${id}: clones of OCF agents are not supported; use a systemd unit instead`,
    );
    return null;
  }
  const section = sectionOf(primitive, notes);
  if (section === null || clone !== 'plain') return section;
  return {...section, keys: [...section.keys, ['standby', 'yes']]};
}
