/**
 * Reads all services: first those in OpenHA's services file, then those with their own files,
 * sorted by name.
 */

import {compareNames, isName, type ServiceName} from '../../base/common/ids.ts';
import {servicesMax} from '../../base/common/limits.ts';
import type {ConfigFiles} from '../config-files.ts';
import {quote, type Report} from '../findings/findings.ts';
import type {IniSection} from '../read/ini.ts';
import {launchersMax} from '../findings/limits.ts';
import {didYouMean} from '../read/nearest.ts';
import {readServices, type ServiceLine} from '../read/openha-lines.ts';
import {openhaService} from './openha-services.ts';
import type {Place} from '../findings/place.ts';
import {placeServices, type WrittenPlacement} from './relations.ts';
import type {ProofMeans} from './service-class.ts';
import type {ServiceSource} from './service-file.ts';
import {serviceFileName, serviceOfFile} from './service-names.ts';
import type {TrackDefaults} from '../options/track.ts';
import type {ServiceConfig} from '../types.ts';
import {readServiceOnce} from './unchanged-service.ts';

export interface ServiceListOptions {
  readonly files: ConfigFiles;
  readonly cluster: string;
  readonly clusterNodes: readonly string[];
  readonly clusterValues: Readonly<Record<string, string>>;
  readonly track: TrackDefaults;
  readonly means: ProofMeans;
  /** The sections `[service#NAME]` of cluster.conf, by the name of the service. */
  readonly overrides: ReadonlyMap<string, IniSection>;
  readonly report: Report;
}

export function readServiceList(options: ServiceListOptions): readonly ServiceConfig[] {
  const services = new Map<string, ServiceConfig | null>();
  const written = new Map<ServiceName, WrittenPlacement>();
  const places = new Map<string, Place>();
  const first = (name: string, place: Place): boolean => {
    const earlier = places.get(name);
    if (earlier === undefined) {
      places.set(name, place);
      return true;
    }
    const message = `service ${name} is already defined in ${where(earlier)}`;
    options.report('HA_CONF_DUPLICATE_SERVICE', place, message);
    return false;
  };
  const {files, report, clusterNodes, track} = options;
  const ownNode = files.facts.nodeName;
  const registered = new Map<string, ServiceLine>();
  for (const line of readServices(files.texts.get('services') ?? '', report)) {
    if (!first(line.name, {file: line.file, line: line.line})) continue;
    if (isRegistered(line, files)) {
      registered.set(line.name, line);
      continue;
    }
    const override = options.overrides.get(line.name);
    services.set(line.name, openhaService(line, override, {clusterNodes, ownNode, track, report}));
  }
  const openha = [...services.keys()];
  const {cluster, clusterValues, means} = options;
  const around = {cluster, clusterNodes, clusterValues, directory: files.directory, ownNode, track};
  const onPlacement = (name: ServiceName, one: WrittenPlacement) => void written.set(name, one);
  for (const source of serviceSources(options)) {
    const line = registered.get(source.name);
    // A service can have both a line in OpenHA's services file and a service file of its own; the
    // two definitions are then merged. Remove the line from the map once a file has used it. A
    // second file for the same service (`NAME.env` next to `NAME.conf`) is then reported as a
    // duplicate.
    registered.delete(source.name);
    if (line === undefined && !first(source.name, {file: source.file, line: 0})) continue;
    const own = readServiceOnce(source, {...around, means, report, onPlacement});
    const isOwn = line === undefined || own === null;
    services.set(source.name, isOwn ? own : registeredService(own, line, report));
  }
  reportOverrides(options, openha);
  const all = [...services.values()].filter((service) => service !== null);
  return within(placeServices(all, written, report), report);
}

function where(place: Place): string {
  return place.line === 0 ? place.file : `${place.file} line ${place.line}`;
}

function within(services: readonly ServiceConfig[], report: Report): readonly ServiceConfig[] {
  const excess = services[servicesMax];
  if (excess === undefined) return services;
  const message = `too many services: ${services.length} (limit: ${servicesMax})`;
  report('HA_CONF_TOO_MANY', excess.place, message);
  return services.slice(0, servicesMax);
}

function reportOverrides(options: ServiceListOptions, openha: readonly string[]): void {
  for (const [name, section] of options.overrides) {
    if (openha.includes(name)) continue;
    const message =
      `[service#NAME] only applies to services in OpenHA's file "services", ` +
      `and ${quote(name)} is not listed there`;
    const own = serviceFileName(options.files, name);
    const hint =
      own === null
        ? didYouMean(name, openha, 'Correct the name or remove the section.')
        : `Move the keys of this section to ${own}.`;
    options.report('HA_CONF_UNKNOWN_SERVICE', section, message, hint);
  }
}

function serviceSources(options: ServiceListOptions): readonly ServiceSource[] {
  const {files, report} = options;
  const folders = launcherNames(files);
  const sources: ServiceSource[] = [];
  const texts = [...files.texts].sort(([left], [right]) => compareNames(left, right));
  for (const [file, text] of texts) {
    const name = serviceOfFile(file);
    if (name === null) continue;
    if (!isName(name)) {
      const message = `${quote(name)} is not a valid service name, so rename this file`;
      report('HA_CONF_BAD_NAME', {file, line: 0}, message);
      continue;
    }
    const folderPath = `${files.directory}/${name}.d`;
    const names = folders.get(name);
    if (names !== undefined && names.length > launchersMax) {
      const message = `too many launchers: ${names.length} (limit: ${launchersMax})`;
      report('HA_CONF_TOO_MANY', {file: `${name}.d`, line: 0}, message);
    }
    const unreachable = files.facts.scripts.get(folderPath);
    const known = unreachable === undefined || unreachable === '' ? (names ?? null) : null;
    const folder = names === undefined ? null : {path: folderPath, names: known};
    sources.push({name, file, text, folder, folderPath});
  }
  return sources;
}

/**
 * Returns the launcher names for each service that has a folder `SERVICE.d/`. In `files.texts`, the
 * folder itself appears as the path `SERVICE.d/`, with no file name.
 */
function launcherNames(files: ConfigFiles): ReadonlyMap<string, readonly string[]> {
  const folders = new Map<string, string[]>();
  for (const path of files.texts.keys()) {
    const match = /^([^/]+)\.d\/([^/]*)$/.exec(path);
    if (match === null) continue;
    const names = folders.get(match[1]!) ?? [];
    folders.set(match[1]!, names);
    if (match[2] !== '') names.push(match[2]!);
  }
  return folders;
}

// Services that OpenHA and OpenSVC managed together: OpenHA chose the node, and OpenSVC started the
// resources. In OpenHA's services file, such a service has the script `SERVICE.cluster`. understudy
// does both jobs, and reads the resources from the OpenSVC service file.

function isRegistered({name, script}: ServiceLine, files: ConfigFiles): boolean {
  return script.endsWith(`/${name}.cluster`) && serviceFileName(files, name) !== null;
}

/**
 * Merges a line of OpenHA's services file into the service that was read from the OpenSVC service
 * file. The result behaves like any OpenHA service:
 * - It is frozen when the daemon sees it for the first time.
 * - If the line has a check script, the script runs before each start, and the service starts only
 *   if the script succeeds.
 */
function registeredService(
  service: ServiceConfig,
  line: ServiceLine,
  report: Report,
): ServiceConfig {
  const listed = [line.primary, line.secondary].join(' ');
  const own = service.nodes.join(' ');
  if (listed !== own) {
    const place = {file: line.file, line: line.line};
    const message = `this line lists the nodes ${listed}, but ${service.place.file} lists ${own}`;
    const hint = 'List the same nodes, in the same order, in both files.';
    report('HA_CONF_DUPLICATE_SERVICE', place, message, hint);
  }
  const check = {action: 'start', moment: 'blocking_pre', command: [line.check, 'start']} as const;
  const triggers = [...(service.triggers ?? []), ...(line.check === '' ? [] : [check])];
  return {...service, origin: 'openha', ...(triggers.length === 0 ? {} : {triggers})};
}
