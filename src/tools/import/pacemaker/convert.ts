/**
 * Converts a Pacemaker configuration to understudy's configuration files. The heartbeat links are
 * taken from the corosync configuration.
 */

import {isName} from '../../../base/common/ids.ts';
import {limits} from '../../../base/common/limit-table.ts';
import {unicastLinks, unknownNetwork, type Network} from '../links.ts';
import {Notes} from '../notes.ts';
import {filesOf, textOfBundle, type Key, type Plan, type PlannedSection} from '../plan.ts';
import {isWorkload} from './agents.ts';
import {formatDuration} from '../../../base/common/duration.ts';
import {quotedWord} from '../commands.ts';
import {isFalse, isTrue, type Cib} from './cib.ts';
import {durationOf, nameMeta} from './sections.ts';
import {attribute, below, type Element} from './xml.ts';
import type {Context} from './context.ts';
import {Differences} from './differences.ts';
import {fencesOf} from './fences.ts';
import {unknownHost} from '../../../config/unknown-host.ts';
import {parseConfig} from '../../../config/parse.ts';
import {servicesOf, type UnitService} from './services.ts';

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

/** Each round leaves out what the check has refused in the round before. */
const roundsMax = 16;

export function planOf(source: PacemakerSource): Plan {
  const {path, cib, notes} = source;
  const nodes = source.nodes.slice(0, limits.cluster.nodes.most);
  nameProperties(cib, notes);
  for (const one of below(cib.root, 'rsc_defaults')) {
    nameMeta(cib.defaults, {...cib.placeOf(one), title: 'rsc_defaults'}, notes);
  }
  const head = headOf({...source, nodes});
  const others = [...fencesOf(cib, nodes, notes), ...alertsOf(cib, notes)];
  const refused = new Map<string, string>();
  for (let round = 1; ; round += 1) {
    const context = {cib, nodes, notes: new Notes(), differences: new Differences()};
    const {services, ping} = servicesOf(context, refused);
    nameAbsentNodes(context, source.nodes);
    nameUnfenced(context, services, others);
    const plan = {
      source: path,
      cluster: [...head, ...ping, ...others],
      services,
      notes: [...context.differences.list(), ...notes.list(), ...context.notes.list()],
    };
    const refusals = round === roundsMax ? [] : refusalsOf(plan, nodes[0]!);
    const hasChanged = refusals.some(({owner}) => owner === 'cluster')
      ? commentOut(others, refusals)
      : leaveOut(services, refusals, refused);
    if (!hasChanged) return plan;
  }
}

function headOf({cib, nodes, networks, notes}: PacemakerSource): readonly PlannedSection[] {
  const links = unicastLinks(networks, nodes, notes);
  const name = cib.properties.get('cluster-name') ?? '';
  const policy = quorum[cib.properties.get('no-quorum-policy') ?? 'stop'];
  const keys: readonly Key[] = [
    ['name', isName(name) ? name : 'ha'],
    ['nodes', nodes.join(' ')],
    ...(nodes.length > 2 && policy !== undefined ? [['no_quorum', policy] as const] : []),
  ];
  return [{name: 'cluster', keys}, ...(links.length === 0 ? [unknownNetwork] : links)];
}

function nameAbsentNodes({cib, nodes, notes, differences}: Context, all: readonly string[]): void {
  const absent = [...new Set([...cib.nodes, ...all])].filter((node) => !nodes.includes(node));
  if (absent.length === 0) return;
  const limit = `A cluster has up to ${limits.cluster.nodes.most} nodes: choose them with --nodes.`;
  notes.changed(`${absent.join(', ')}: not in the new cluster. ${limit}`);
  const text = `no longer on ${absent.join(', ')}.`;
  differences.add(cib.primitives.filter(isWorkload), {effect: 'fewer', nodes: absent}, text);
}

function nameUnfenced(
  {differences}: Context,
  services: readonly UnitService[],
  sections: readonly PlannedSection[],
): void {
  const fenced = sections
    .filter(({incomplete}) => incomplete === undefined)
    .flatMap(({name}) => [name, name.replace(/\.\d$/, '')]);
  for (const {unit} of services) {
    const nodes = [...unit.scores.keys()].filter((node) => !fenced.includes(`fence#${node}`));
    if (!unit.runs || nodes.length === 0 || unit.scores.size <= (unit.instances ?? 1)) continue;
    const text =
      `A service is not taken over from a silent ${nodes.join(' or ')} without another proof, ` +
      'because no fence device was imported for it.';
    differences.add(unit.enabled, {effect: 'fewer', isGeneral: true}, text);
  }
}

/** Turns refused sections of cluster.conf into comments. False if there is none. */
function commentOut(sections: PlannedSection[], refusals: readonly Refusal[]): boolean {
  const found = refusals
    .map(({section, why}) => ({at: sections.findIndex(({name}) => name === section), why}))
    .filter(({at}) => at >= 0);
  for (const {at, why} of found) sections[at] = {...sections[at]!, incomplete: why};
  return found.length > 0;
}

/** Adds the primitives of refused sections to `refused`. False if there is none. */
function leaveOut(
  services: readonly UnitService[],
  refusals: readonly Refusal[],
  refused: Map<string, string>,
): boolean {
  const before = refused.size;
  // An error in [DEFAULT] may only say that it names another service, which is refused.
  const causes = refusals.filter(({section}) => section !== 'DEFAULT');
  for (const {owner, section, why} of causes.length > 0 ? causes : refusals) {
    const service = services.find(({name}) => name === owner);
    if (service === undefined) continue;
    const {members} = service.unit;
    const member = members[service.sections.findIndex(({name}) => name === section) - 1];
    for (const {id} of member === undefined ? members : [member]) refused.set(id, why);
  }
  return refused.size > before;
}

// Converts Pacemaker's alert agents to `[alert#N]` sections. understudy passes the agents the same
// environment variables as Pacemaker does.

const faultsRemark =
  'ha sends alerts for lasting faults, not for every operation. The alert agent now runs as ' +
  'root instead of hacluster. Test it with "ha alert test".';
const shortestMs = 1_000;
const longestMs = 300_000;

function alertsOf(cib: Cib, notes: Notes): readonly PlannedSection[] {
  const sections = below(cib.root, 'alert').flatMap((alert) => {
    const recipients = alert.children.filter(({name}) => name === 'recipient');
    const each = recipients.length === 0 ? [null] : recipients;
    return each.map((recipient) => sectionOf(cib, [alert, recipient], notes));
  });
  return sections.map((section, at) => ({...section, name: `alert#${at + 1}`}));
}

/**
 * Builds the `[alert#N]` section for one recipient of an alert. Values that are set on the
 * recipient override values that are set on the alert.
 */
function sectionOf(
  cib: Cib,
  [alert, recipient]: readonly [Element, Element | null],
  notes: Notes,
): Omit<PlannedSection, 'name'> {
  const sources = recipient === null ? [alert] : [alert, recipient];
  const valuesIn = (set: string): ReadonlyMap<string, string> =>
    new Map(sources.flatMap((one) => [...cib.setsOf(one, set).all]));
  const meta = valuesIn('meta_attributes');
  for (const [name, value] of meta) {
    if (name === 'timestamp-format')
      notes.needless(cib.placeOf(alert), name, 'ha always passes timestamps in RFC 3339 format');
    else if (!['timeout', 'enabled'].includes(name)) {
      notes.missing(
        cib.placeOf(alert),
        `${attribute(alert, 'id')} ${name}=${value}: unknown setting`,
      );
    }
  }
  const variables = [...valuesIn('instance_attributes')].map((pair) => quotedWord(pair.join('=')));
  const path = quotedWord(attribute(alert, 'path'));
  const command = variables.length === 0 ? path : ['/usr/bin/env', ...variables, path].join(' ');
  const timeoutMs = durationOf(meta.get('timeout'));
  const isOff = /^(?:false|no|off|0)$/i.test(meta.get('enabled') ?? '');
  const keys: readonly Key[] = [
    ['command', command],
    ...(recipient === null ? [] : [['recipient', attribute(recipient, 'value')] as const]),
    ...(timeoutMs === null
      ? []
      : [
          [
            'timeout',
            formatDuration(Math.min(longestMs, Math.max(shortestMs, timeoutMs))),
          ] as const,
        ]),
  ];
  return {
    keys,
    comment: `${attribute(alert, 'id')} of Pacemaker`,
    remarks: [faultsRemark],
    ...(isOff ? {incomplete: 'This alert was disabled in Pacemaker (enabled=false).'} : {}),
  };
}

// Names the cluster properties that do not become a key.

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
    'stop-orphan-resources',
    'stop-orphan-actions',
    'enable-acl',
    'enable-startup-probes',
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
  'stop-all-resources',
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
  'maintenance-mode': 'run ha freeze --all',
  'node-health-strategy':
    'services no longer leave a node because of its health attributes; add a [track#N] check ' +
    'to each service that should',
  'placement-strategy':
    'ha ignores the capacity of nodes; spread the services with "nodes" or "placement"',
  'start-failure-is-fatal':
    '"start_retries" repeats a failed start of a service on its node. But if the restart of one ' +
    'resource fails, its service moves at once',
};

const isDefault = (name: string, value: string): boolean =>
  (/^(?:stonith-enabled|startup-fencing|start-failure-is-fatal)$/.test(name) && isTrue(value)) ||
  (name === 'maintenance-mode' && isFalse(value)) ||
  ['node-health-strategy=none', 'placement-strategy=default'].includes(`${name}=${value}`);

function nameProperties(cib: Cib, notes: Notes): void {
  for (const [written, value] of cib.properties) {
    // Pacemaker 3 has new names for the same properties.
    const name = written.replace(/^fencing-/, 'stonith-').replace(/-removed-/, '-orphan-');
    if (isDefault(name, value) || readProperties.includes(name)) continue;
    const why = needless.get(name);
    if (why !== undefined) notes.needless(cib.placeOfProperty(written), written, why);
    else if (Object.hasOwn(ways, name)) notes.changed(`${written}=${value}: ${ways[name]}`);
    else notes.missing(cib.placeOfProperty(written), `${written}=${value}`);
  }
}

// Asks the parser of `ha check` which sections of a plan it refuses, on any host.

interface Refusal {
  /** The name of a service, or `cluster`. */
  readonly owner: string;
  readonly section: string;
  readonly why: string;
}

function refusalsOf(plan: Plan, node: string): readonly Refusal[] {
  const {cluster, services} = filesOf(plan);
  const texts = new Map(services.map((one) => [`${one.service}.conf`, textOfBundle(one)]));
  texts.set('cluster.conf', cluster);
  const {findings} = parseConfig({texts, directory: '/etc/ha', facts: unknownHost(node)});
  return findings
    .filter(({severity}) => severity === 'error')
    .map(({file, line, code, message}) => {
      const above = (texts.get(file) ?? '').split('\n').slice(0, line);
      return {
        owner: file.replace(/\.conf$/, ''),
        section: above.findLast((one) => one.startsWith('['))?.slice(1, -1) ?? '',
        why: `ha check refuses it with ${code}: ${message}`,
      };
    });
}
