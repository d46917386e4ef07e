/**
 * Builds the configuration of the cluster from the texts of its files. An invalid value is replaced
 * by its default, so that the remaining checks can also run. So one run reports all errors.
 */

import {nodeName} from '../base/common/ids.ts';
import {mediaMax} from '../base/common/limits.ts';
import {arraySection} from '../drivers/types.ts';
import {readArbitrator} from './cluster/arbitrator.ts';
import {readClusterFile, type ClusterSections} from './cluster/cluster-file.ts';
import {namingTheSection} from './cluster/misplaced-keys.ts';
import type {ConfigFiles} from './config-files.ts';
import {clusterDigest} from './digest.ts';
import type {MediaDraft} from './cluster/drafts.ts';
import {readFences} from './cluster/fence.ts';
import {Acceptances} from './service/accept.ts';
import type {Report} from './findings/findings.ts';
import {hbSections} from './cluster/hb-sections.ts';
import type {KeyFate} from './section/known-keys.ts';
import {unquote} from './read/ini.ts';
import {leftKey} from './language/left-key.ts';
import {clusterWords} from './language/names.ts';
import {clusterNodes} from './cluster/node-list.ts';
import {readMonitor, readNodes} from './read/openha-lines.ts';
import {openhaMedia} from './cluster/openha-media.ts';
import {readPings} from './cluster/ping.ts';
import type {Place} from './findings/place.ts';
import {readQuorum} from './cluster/quorum.ts';
import {readSection, type Section} from './section/section.ts';
import {readServiceList} from './service/service-list.ts';
import {readTiming, timingDefaults} from './cluster/timing.ts';
import type {ClusterConfig} from './types.ts';
import {readTrackDefaults} from './options/track.ts';
import {readWatchdogs} from './options/watchdog.ts';
import {readAlerts} from './options/alert.ts';
import {readWeb} from './options/web.ts';
import {clusterFile} from './service/service-names.ts';
import {clusterKeys, clusterSettings} from './options/cluster-keys.ts';

export interface ClusterDraft {
  readonly config: ClusterConfig;
  readonly media: MediaDraft;
  readonly acceptances: Acceptances;
  /** The position of `[cluster]`, for findings about the whole cluster. */
  readonly place: Place;
  readonly cluster: Section<typeof clusterKeys>;
  /** The ids of the links that do not inherit `dead` from `[cluster]`. */
  readonly ownDead: ReadonlySet<string>;
}

/** Reads the parts of the configuration that are needed before the services. */
export function readHead(files: ConfigFiles, report: Report) {
  const sections = readClusterFile(files.texts.get(clusterFile), report);
  const fate = (key: string): KeyFate => {
    if (clusterWords.includes(key)) return 'cosmetic';
    return leftKey(key, 'cluster') === null ? null : 'unused';
  };
  const scopes = {report, nodes: knownNames(files, sections), fate};
  const cluster = readSection(sections.cluster, clusterKeys, scopes);
  const nodesText = files.texts.get('nodes');
  const openha = nodesText === undefined ? null : readNodes(nodesText, report);
  const nodes = clusterNodes({cluster, openha, ownName: files.facts.nodeName}, report);
  const media = readMedia({files, sections, cluster, nodes, report});
  const links = media.links.map((link) => link.config);
  const linkDeadMs = links.map((link) => link.deadMs);
  const timing = readTiming(cluster, linkDeadMs);
  reportLogFacility(files, report);
  const name = cluster.get('name');
  const track = readTrackDefaults(cluster, timing.deadMs, sections.ping !== null);
  const overrides = sections.services;
  const clusterValues = valuesForReferences(sections);
  const around = {files, cluster: name, clusterNodes: nodes, clusterValues};
  const list = {...around, overrides, track, report};
  return {sections, cluster, nodes, media, links, linkDeadMs, timing, list};
}

function valuesForReferences({cluster}: ClusterSections): Readonly<Record<string, string>> {
  const entries = 'entries' in cluster ? cluster.entries : [];
  const found = entries.filter(({key, scope}) => scope === null && clusterWords.includes(key));
  return Object.fromEntries(
    found.map(({key, raw}) => [key, unquote(raw)]).filter(([, value]) => value !== ''),
  );
}

export function draftCluster(files: ConfigFiles, told: Report): ClusterDraft {
  const report = namingTheSection(clusterFile, told);
  const head = readHead(files, report);
  const {sections, cluster, nodes, media, links, linkDeadMs, timing, list} = head;
  const names = nodes.map(nodeName);
  // `ha config print` shows the fields in this order.
  const {takeover, stopFailed, ...settings} = clusterSettings(names, (key, node) =>
    cluster.written(key, node),
  );
  const fences = readFences(sections.fences, nodes, report);
  const watchdogs = readWatchdogs(sections.watchdog, nodes, report);
  const policy = cluster.get('no_quorum');
  const means = {
    hasStore: media.disks.length > 0 || sections.arbitrators.length > 0,
    hasQuorumLease: policy === 'stop' || policy === 'self-fence',
    hasFence: fences.length > 0,
    hasWatchdog: watchdogs.size > 0,
  };
  const members: Omit<ClusterConfig, 'digest' | 'quorum'> = {
    name: list.cluster,
    nodes: names,
    takeover,
    stopFailed,
    ...neverReset(cluster, nodes),
    ...announceInterval(cluster.written('announce_interval')),
    timing,
    links,
    disks: media.disks.map((disk) => disk.config),
    services: readServiceList({...list, means}),
    fences,
    arrays: arraySection.read(sections.arrays, {report, nodes, node: files.facts.nodeName}),
    watchdogs,
    pings: readPings({section: sections.ping, nodes, timing, deadMs: linkDeadMs}, report),
    witness: readArbitrator(sections.arbitrators, {
      nodes,
      report,
      ttlMs: timingDefaults(cluster).ttlMs,
      clockErrorRatio: timing.clockErrorRatio,
    }),
    ...settings,
    ...(sections.web === null ? {} : {web: readWeb(sections.web, nodes, report)}),
    ...(sections.alerts.length === 0 ? {} : {alerts: readAlerts(sections.alerts, nodes, report)}),
  };
  const quorum = readQuorum({policy, config: members, place: cluster.placeOf('no_quorum')}, report);
  const config: Omit<ClusterConfig, 'digest'> = {...members, quorum};
  const ownDead = new Set(media.links.flatMap((one) => (one.inheritsDead ? [] : one.config.id)));
  const digest = clusterDigest(config);
  const acceptances = new Acceptances(files.texts);
  return {config: {...config, digest}, media, acceptances, place: cluster.place, cluster, ownDead};
}

/**
 * Returns the node names that may follow `@` in the keys of `[cluster]`, as in `key@node1`. These
 * names are needed to parse `[cluster]`, but the validated node list only results from parsing it.
 * So the names are taken, unchecked, from the text of the key `nodes` or from OpenHA's file
 * `nodes`.
 */
function knownNames(files: ConfigFiles, sections: ClusterSections): readonly string[] {
  const entries = 'entries' in sections.cluster ? sections.cluster.entries : [];
  const written = entries.find((entry) => entry.key === 'nodes' && entry.scope === null);
  const text = written?.raw ?? files.texts.get('nodes') ?? '';
  return text.split(/\s+/).filter((name) => name !== '');
}

interface MediaSources {
  readonly files: ConfigFiles;
  readonly sections: ClusterSections;
  readonly cluster: Section<typeof clusterKeys>;
  readonly nodes: readonly string[];
  readonly report: Report;
}

/**
 * Combines the heartbeats from OpenHA's monitor file with those of `[hb#N]`. Reports an error if
 * there are too many in total.
 */
function readMedia(sources: MediaSources): MediaDraft {
  const {files, sections, cluster, nodes, report} = sources;
  const {clockErrorRatio} = readTiming(cluster, []);
  const {ioMs, deadMs} = timingDefaults(cluster);
  const own = hbSections(sections.heartbeats, {
    nodes,
    report,
    deadMs,
    ioMs,
    clockErrorRatio,
  });
  const lines = readMonitor(files.texts.get('monitor') ?? '', report);
  const theirs = openhaMedia(lines, {nodes, report, ioMs, clockErrorRatio});
  const links = [...own.links, ...theirs.links];
  const disks = [...own.disks, ...theirs.disks];
  const excess = [...links, ...disks][mediaMax];
  if (excess === undefined) return {links, disks};
  const message = `too many heartbeats: ${links.length + disks.length} (limit: ${mediaMax})`;
  report('HA_CONF_TOO_MANY', excess.config.place, message);
  const kept = links.slice(0, mediaMax);
  return {links: kept, disks: disks.slice(0, mediaMax - kept.length)};
}

const announceInterval = (ms: number | null): Pick<ClusterConfig, 'announceIntervalMs'> =>
  ms === null ? {} : {announceIntervalMs: ms};

function neverReset(
  cluster: Section<typeof clusterKeys>,
  nodes: readonly string[],
): Pick<ClusterConfig, 'neverReset'> {
  const named = nodes.filter((node) => !cluster.get('guard_reset', node));
  return named.length === 0 ? {} : {neverReset: named.map(nodeName)};
}

function reportLogFacility(files: ConfigFiles, report: Report): void {
  if (!files.texts.has('logfacility')) return;
  const place = {file: 'logfacility', line: 0};
  report('HA_CONF_NOT_USED', place, 'logfacility is not used: the daemon logs to standard output');
}
