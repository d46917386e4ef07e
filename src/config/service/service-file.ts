/**
 * Reads a service file in OpenSVC's format: `SERVICE.conf` or `SERVICE.env`. Not all of OpenSVC's
 * features are supported.
 */

import {nodeName, serviceName, type NodeName, type ServiceName} from '../../base/common/ids.ts';
import {withModeContainer} from './container-mode.ts';
import {startsByOrder, withOwnFlag} from './copies-only.ts';
import {readFailback} from '../options/failback.ts';
import {readFilesCopy} from '../options/files-copy.ts';
import {silent, type Report} from '../findings/findings.ts';
import {readIni} from '../read/ini.ts';
import {defaultKeys} from '../keys.ts';
import {defaultKeyFate, resourceKeyFate, type KeyFate} from '../section/known-keys.ts';
import type {LauncherFolder} from '../declare/launcher-folder.ts';
import {resourcesMax} from '../findings/limits.ts';
import {checkMembers} from '../read/members.ts';
import {watchOtherNodes} from './other-nodes.ts';
import {withPauseImages} from '../../drivers/container/image/config/pause-image.ts';
import type {Place} from '../findings/place.ts';
import {serviceActions, serviceTriggerKeys} from '../section/action-keys.ts';
import {draftsOf, type DraftSource, type OpenResource} from '../resources/drafts.ts';
import {inheritedKeys, type ReadOptions} from '../declare/kind.ts';
import {readSubsets} from './subsets.ts';
import {valuesOn} from '../declare/values.ts';
import {plainPlacement} from '../options/placement.ts';
import {relationKeys, type RelationKey, type WrittenPlacement} from './relations.ts';
import {isSameSettings} from './renames.ts';
import {passiveTrigger, readRoleCommands} from '../options/role-commands.ts';
import {readSection, type Section} from '../section/section.ts';
import {readServiceText, type ServiceText} from './service-language.ts';
import {suspendTimeoutOf} from '../declare/deadlines.ts';
import {readRetries, readServiceRepair} from './start-retries.ts';
import {checkTimesOf} from '../section/repair-keys.ts';
import {sortSections, type KnownSection, type SortedSections} from './service-sections.ts';
import {readTrackChecks} from '../options/track-checks.ts';
import {readTrack, type TrackDefaults} from '../options/track.ts';
import type {ResourceConfig, ServiceConfig} from '../types.ts';
import {derivedClass, reportWeakClass, usualClass} from './service-class.ts';
import type {ClassFacts, ProofMeans} from './service-class.ts';
import {readyIntervalOf} from '../declare/ready-keys.ts';
import {withSourcesFirst} from '../resources/bind-order.ts';
import {isUncapped, readFlex} from '../options/flex.ts';
import {checkClone} from './clone.ts';
import {traitsOf, storedOn} from '../../drivers/traits.ts';
import {triggersOf} from '../declare/read-base.ts';
import {serviceDigest, type ServiceVariant} from './digest.ts';

export interface ServiceSource {
  readonly name: string;
  /** The file name as messages show it: `NAME.conf`. */
  readonly file: string;
  readonly text: string;
  readonly folder: LauncherFolder | null;
  readonly folderPath: string;
}

export interface ServiceOptions {
  readonly cluster: string;
  readonly clusterNodes: readonly string[];
  readonly clusterValues: Readonly<Record<string, string>>;
  /** Configuration directory. */
  readonly directory: string;
  /** The node for which the values are read. */
  readonly ownNode: string;
  readonly track: TrackDefaults;
  readonly means: ProofMeans;
  readonly report: Report;
  /**
   * Called with the relations of this service to other services. The caller collects them, because
   * they can only be checked when all files are read.
   */
  readonly onPlacement?: (service: ServiceName, written: WrittenPlacement) => void;
}

interface Variants {
  readonly variants: readonly ServiceVariant[];
}

const allKeys = {...defaultKeys, ...serviceTriggerKeys};
type Defaults = Section<typeof allKeys>;
/** A failover service only gets a note for the numbers of a clone, whatever their values are. */
const {flex_min: _min, flex_max: _max, flex_target: _target, ...failoverKeys} = allKeys;
const cloneKeys = {...allKeys, flex_primary: {type: 'name'}};

/** Returns the service, or null if it has no usable nodes or nothing to run. */
export function readServiceFile(
  source: ServiceSource,
  options: ServiceOptions,
): ServiceConfig | null {
  const around = {...options, service: source.name};
  const written = readIni(source.file, source.text, options.report);
  const whole = withModeContainer(written, source.folder, options.report);
  const text = readServiceText(whole, around, options.report);
  const sorted = sortSections(withPauseImages(text.document, options.report), options.report);
  const sections = withOwnFlag(sorted, source.folder !== null, options.report);
  const defaults = readDefaults(text, {source, sections}, options);
  const mainSite = readNodes(defaults, source, options);
  const drpnodes = readDrpNodes(defaults, mainSite, options);
  const nodes = mainSite.length === 0 ? [] : [...mainSite, ...drpnodes];
  const opened = openSections(sections.resources, text, options);
  const parallel = subsetsOf(sections, text, options);
  const resourcesOn = (node: string, report: Report): readonly ResourceConfig[] => {
    const {cluster} = options;
    const encapNode = text.language.members.encapnodes[0] ?? null;
    const own = readOptions(source, defaults, node);
    const reading = {...own, encapNode, cluster, nodes, drpnodes, report};
    const all = draftsOf({file: source.file, opened, parallel, refused: sections.refused}, reading);
    const isDisabled = defaults.get('disable', node);
    return isDisabled ? all.map((resource) => ({...resource, disabled: true})) : all;
  };
  const reports = watchOtherNodes(options.report);
  const own = resourcesOn(options.ownNode, reports.own);
  if (nodes.length === 0) return null;
  if (own.every(({neutral}) => neutral) && sections.unsupported === 0) {
    // A section that cannot be read has its own error, which explains why nothing can be started.
    if (opened.length === own.length)
      options.report('HA_CONF_NO_RESOURCE', wholeFile(source), nothingToStart(source, own));
    return null;
  }
  const {report} = options;
  const context = {report, nodes: options.clusterNodes, language: text.language};
  // Compute the service's checksum from the resources in the order that `draftsOf` returns, because
  // nodes with version 0.1 must get the same checksum. The final start order can differ:
  // `withSourcesFirst` moves each bind mount after its source, and version 0.1 does not do that.
  const variants = nodes.map((node) => ({
    node,
    resources: node === options.ownNode ? own : resourcesOn(node, reports.on(node)),
  }));
  const facts = classFacts(defaults, {variants, drpnodes, hasData: sections.hasData}, options);
  const service = {
    ...identity(source, nodes, {defaults, report, isByOrder: startsByOrder(sections)}),
    placement: plainPlacement,
    drpnodes,
    filesCopy: readFilesCopy(sections.filesCopy, options.ownNode, context),
    ...topologyOf(defaults, facts, options),
    ...intervalsOf(defaults, own),
    resources: withSourcesFirst(own, (one) => one),
    ...priorityOf(defaults),
    ...parentsDownOf(defaults),
    ...serviceTriggers(defaults, options.ownNode),
    ...trackOf(defaults, own, options),
    ...readTrackChecks(sections.tracks, options.ownNode, context),
  };
  reportLeftHalfUp(defaults, options.report);
  reportUnreserved(defaults, own, options.report);
  if (service.flex !== undefined) checkClone(defaults, variants, report);
  options.onPlacement?.(service.name, writtenPlacement(defaults));
  const digest = serviceDigest(service, variants);
  return {...service, ...forRenames(source, own, variants), digest};
}

const nameReference = /^[^#;\n].*\{(?:name|svcname|svcpath|path|fqdn|private_var|short_name)\}/m;

/** What `renamesBetween` must know besides the resources of this node. */
function forRenames(
  {text}: ServiceSource,
  own: readonly ResourceConfig[],
  variants: readonly ServiceVariant[],
): Pick<ServiceConfig, 'usesName' | 'variants'> {
  const differs =
    /@|nodename/.test(text) && variants.some(({resources}) => !isSameSettings(resources, own));
  return {
    ...(nameReference.test(text) && {usesName: true}),
    ...(differs && {variants: new Map(variants.map(({node, resources}) => [node, resources]))}),
  };
}

function nothingToStart(source: ServiceSource, resources: readonly ResourceConfig[]): string {
  const rids = resources.map(({rid}) => rid).join(' ');
  const found =
    resources.length === 0
      ? 'neither'
      : `neither. Resources without an up or down state do not count: ${rids}`;
  const expected = `a section [app#N], or start scripts in ${source.folderPath}`;
  return `the service has nothing to start: it needs ${expected}. It has ${found}`;
}

function classFacts(
  defaults: Defaults,
  {variants, ...known}: Pick<ClassFacts, 'drpnodes' | 'hasData'> & Variants,
  {clusterNodes}: ServiceOptions,
): ClassFacts {
  const nodes = variants.map(({node}) => node);
  return {
    ...known,
    nodes,
    clusterNodes,
    resources: variants.flatMap(({resources}) => resources),
    hasRoleCommand: nodes.some((node) => hasRoleCommand(serviceTriggers(defaults, node))),
  };
}

/** The class of a clone protects no data, only `flex_max`. */
function topologyOf(
  defaults: Defaults,
  facts: ClassFacts,
  {means, report}: ServiceOptions,
): Pick<ServiceConfig, 'serviceClass' | 'usualClass' | 'flex'> {
  const {nodes} = facts;
  const {flex} = readFlex(defaults, nodes.length, report);
  const written = writtenClass(defaults, report);
  if (flex !== undefined) {
    return {serviceClass: written ?? (isUncapped({flex, nodes}) ? 'none' : 'exclusive'), flex};
  }
  const serviceClass = written ?? derivedClass(facts, means);
  reportWeakClass(facts, {serviceClass, place: defaults.placeOf('class'), means}, report);
  const usual = usualClass(facts);
  return {serviceClass, ...(written === null && serviceClass !== usual && {usualClass: usual})};
}

function hasRoleCommand({triggers = [], on}: Pick<ServiceConfig, 'triggers' | 'on'>): boolean {
  return triggers.some(({action}) => action === 'start') || (on?.passive ?? null) !== null;
}

/** A replicated database is checked more often, because a failover relies on the last check. */
function intervalsOf(
  defaults: Defaults,
  resources: readonly ResourceConfig[],
): Pick<ServiceConfig, 'monitorMs' | 'readyMs'> {
  const monitorMs = defaults.written('monitor') ?? defaults.get('monitor_schedule');
  const [own] = resources.flatMap((one) => traitsOf(one).intervalsOf?.(one) ?? []);
  return {
    ...(monitorMs === null ? (own ?? {monitorMs: defaults.get('monitor')}) : {monitorMs}),
    ...readyIntervalOf(defaults.get('ready_interval')),
  };
}

/**
 * Returns the class that the file names. OpenSVC's `stonith = yes` powers an unreachable node off
 * before a takeover. That setting therefore selects class `data`, which requires proof that the
 * node is off or was reset.
 */
function writtenClass(defaults: Defaults, report: Report): ServiceConfig['serviceClass'] | null {
  const written = defaults.get('class');
  if (!defaults.get('stonith')) return written;
  if (written !== null && written !== 'data') {
    const message = `stonith = yes needs class = data, but the service has class = ${written}`;
    report(
      'HA_CONF_BAD_VALUE',
      defaults.placeOf('stonith'),
      message,
      'Remove one of the two keys.',
    );
  }
  return 'data';
}

function priorityOf(defaults: Defaults): Pick<ServiceConfig, 'priority'> {
  const priority = defaults.written('priority');
  return priority === null ? {} : {priority};
}

function parentsDownOf(defaults: Defaults): Pick<ServiceConfig, 'parentsDown'> {
  const parentsDown = defaults.written('parents_down');
  return parentsDown === null ? {} : {parentsDown};
}

function trackOf(
  values: Defaults,
  resources: readonly ResourceConfig[],
  {ownNode, track, report}: ServiceOptions,
): Pick<ServiceConfig, 'track'> {
  return readTrack({values, node: ownNode, resources, defaults: track}, report);
}

/**
 * Reports that `rollback = no` has no effect. A failed start is always rolled back, because a
 * partly started service would block a start on every other node.
 */
function reportLeftHalfUp(defaults: Defaults, report: Report): void {
  if (defaults.get('rollback')) return;
  const message = 'rollback = no has no effect: a start that fails is always undone';
  const hint =
    'To investigate a failed start, start only the resources up to the one that fails: ' +
    'ha start SVC --upto RID.';
  report('HA_CONF_NOT_USED', defaults.placeOf('rollback'), message, hint);
}

function serviceTriggers(defaults: Defaults, node: string): Pick<ServiceConfig, 'triggers' | 'on'> {
  const written = triggersOf(valuesOn('DEFAULT', defaults, node), serviceActions);
  const triggers = [...written, ...passiveTrigger(defaults, node)];
  return {...(triggers.length > 0 && {triggers}), ...readRoleCommands(defaults, node)};
}

function writtenPlacement(defaults: Defaults): WrittenPlacement {
  const keys = Object.keys(relationKeys) as readonly RelationKey[];
  const relations = keys.map((key) => [
    key,
    {names: defaults.get(key) ?? [], place: defaults.placeOf(key)},
  ]);
  return {
    policy: defaults.get('placement'),
    relations: Object.fromEntries(relations) as WrittenPlacement['relations'],
  };
}

/**
 * Reports `scsireserv` in a service that has no disk, so that the operator does not believe that
 * anything is reserved.
 */
function reportUnreserved(
  defaults: Defaults,
  resources: readonly ResourceConfig[],
  report: Report,
): void {
  const isAsked = defaults.get('scsireserv');
  if (!isAsked || resources.some((one) => traitsOf(one).reserves === true)) return;
  const message = 'scsireserv is set, but no resource names a disk to reserve';
  const hint = 'Add a [disk#1] section with type = scsireserv and devs = /dev/disk/by-id/NAME.';
  report('HA_CONF_NOT_SUPPORTED', defaults.placeOf('scsireserv'), message, hint);
}

function wholeFile(source: ServiceSource): Place {
  return {file: source.file, line: 0};
}

/**
 * Reads [DEFAULT]. Keys that a resource inherits are ignored here, because they are read and
 * checked with the resource.
 */
function readDefaults(
  text: ServiceText,
  {source, sections}: {readonly source: ServiceSource; readonly sections: SortedSections},
  options: ServiceOptions,
): Defaults {
  const {report, clusterNodes: nodes} = options;
  const inherited = new Set(sections.resources.flatMap(({kind}) => inheritedKeys(kind)));
  const fate = (key: string): KeyFate => (inherited.has(key) ? 'cosmetic' : defaultKeyFate(key));
  const context = {report, nodes, fate, language: text.language};
  const section = text.defaults ?? wholeFile(source);
  const isClone =
    text.defaults?.entries.some(({key}) => key === 'topology') === true &&
    readSection(section, allKeys, {...context, report: silent}).get('topology') === 'flex';
  return readSection(section, (isClone ? cloneKeys : failoverKeys) as typeof allKeys, context);
}

function readNodes(
  defaults: Defaults,
  source: ServiceSource,
  options: ServiceOptions,
): readonly NodeName[] {
  const names = defaults.get('nodes');
  if (names === null) {
    if (!defaults.has('nodes')) {
      const message = `${source.file} lacks the key "nodes" in [DEFAULT]`;
      const hint = `Write nodes = ${options.clusterNodes.join(' ') || 'node1 node2'}.`;
      options.report('HA_CONF_MISSING_KEY', defaults.place, message, hint);
    }
    return [];
  }
  const place = defaults.placeOf('nodes');
  const listed = names.map((name) => ({name, ...place}));
  const members = checkMembers(listed, options.clusterNodes, options.report).map(nodeName);
  return constrained(members, defaults, options.report);
}

/**
 * Returns the nodes where the expression in `constraints` is true. The service never starts on
 * other nodes.
 */
function constrained(
  members: readonly NodeName[],
  defaults: Defaults,
  report: Report,
): readonly NodeName[] {
  const able = members.filter((node) => defaults.get('constraints', node));
  if (able.length === members.length) return members;
  const out = members.filter((node) => !able.includes(node));
  const place = defaults.placeOf('constraints', out[0]);
  if (able.length > 0) {
    const effect = 'the service never starts there';
    const message = `the key "constraints" excludes ${out.join(' ')}: ${effect}`;
    report('HA_CONF_NOT_USED', place, message, 'If you want this, no action is needed.');
  } else {
    const message = `the key "constraints" excludes all nodes (${members.join(' ')})`;
    report(
      'HA_CONF_BAD_VALUE',
      place,
      `${message}, so the service can never start`,
      'Correct or remove the key "constraints".',
    );
  }
  return able;
}

/**
 * Reads the nodes of the disaster site. Nodes outside the cluster are reported and left out,
 * because the daemon can not connect to them.
 */
function readDrpNodes(
  defaults: Defaults,
  nodes: readonly NodeName[],
  {clusterNodes, report}: ServiceOptions,
): readonly NodeName[] {
  const found = new Set<NodeName>();
  for (const key of ['drpnode', 'drpnodes'] as const) {
    for (const name of defaults.get(key) ?? []) {
      if (nodes.some((one) => one === name)) continue;
      if (clusterNodes.includes(name)) found.add(nodeName(name));
      else {
        const effect = 'so no data is replicated to that node';
        const message = `"${key}" lists ${name}, which is not a cluster node, ${effect}`;
        const hint =
          `Add ${name} to "nodes" in [cluster], so that an operator can start the service ` +
          'there.';
        report('HA_CONF_NOT_USED', defaults.placeOf(key), message, hint);
      }
    }
  }
  return [...found];
}

function subsetsOf(
  sections: SortedSections,
  text: ServiceText,
  options: ServiceOptions,
): DraftSource['parallel'] {
  const {report, clusterNodes: nodes} = options;
  // An unsupported key in a subset section is only a warning, not an error. It can do little harm,
  // because a subset only controls which resources start in parallel.
  const fate = (key: string, section: string): KeyFate => {
    const known = resourceKeyFate(key, section);
    return known === 'refused' ? 'unsupported' : known;
  };
  return readSubsets(sections, {report, nodes, fate, language: text.language});
}

function openSections(
  sections: readonly KnownSection[],
  text: ServiceText,
  options: ServiceOptions,
): readonly OpenResource[] {
  const {report, clusterNodes: nodes} = options;
  const {language, defaults: inherited} = text;
  const context = {report, nodes, fate: resourceKeyFate, language, inherited};
  for (const {section} of sections.slice(resourcesMax)) {
    const message = `the service has more than ${resourcesMax} resources, which is the limit`;
    options.report('HA_CONF_TOO_MANY', section, message);
  }
  return sections
    .slice(0, resourcesMax)
    .map(({section, kind}) => ({name: section.name, kind, evaluate: kind.open(section, context)}));
}

function readOptions(
  source: ServiceSource,
  defaults: Defaults,
  node: string,
): Omit<ReadOptions, 'report' | 'cluster' | 'nodes' | 'encapNode'> {
  const timeoutMs = defaults.get('timeout');
  return {
    node,
    service: source.name,
    folder: source.folder,
    folderPath: source.folderPath,
    storedOn,
    deadlines: {
      startMs: defaults.get('start_timeout') ?? timeoutMs,
      stopMs: defaults.get('stop_timeout') ?? timeoutMs,
      probeMs: defaults.get('check_timeout'),
      settleMs: defaults.get('settle_timeout'),
      written: checkTimesOf(defaults),
    },
  };
}

function identity(
  source: ServiceSource,
  nodes: readonly NodeName[],
  {
    defaults,
    report,
    isByOrder,
  }: {readonly defaults: Defaults; readonly report: Report; readonly isByOrder: boolean},
): Omit<
  ServiceConfig,
  'serviceClass' | 'monitorMs' | 'resources' | 'digest' | 'drpnodes' | 'filesCopy' | 'placement'
> {
  const orchestrate = defaults.get('orchestrate') ?? (isByOrder ? 'no' : 'ha');
  return {
    name: serviceName(source.name),
    nodes,
    orchestrate,
    ...readFailback(defaults, {orchestrate, policy: defaults.get('placement')}, report),
    restarts: defaults.written('restarts') ?? defaults.get('restart') ?? defaults.get('restarts'),
    monitorActions: defaults.get('monitor_action') ?? [],
    ...readServiceRepair(defaults, report),
    ...readRetries(defaults, report),
    ...suspendTimeoutOf(defaults.written('suspend_timeout')),
    origin: 'service',
    place: defaults.place.line === 0 ? wholeFile(source) : defaults.place,
  };
}
