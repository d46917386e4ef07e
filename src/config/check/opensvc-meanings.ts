/**
 * Finds what a valid service file means differently here than in OpenSVC, although no line of it is
 * wrong: whether the service is automatic, where it starts, and its network and storage. Files that
 * run under ha keep their meaning, so these are warnings, and `ha import opensvc` writes the keys.
 */

import type {ConfigFiles} from '../config-files.ts';
import {silent, type Report} from '../findings/findings.ts';
import {readIni, unquote, type IniDocument, type IniEntry, type IniSection} from '../read/ini.ts';
import {defaultKeyFate} from '../section/known-keys.ts';
import {canonicalKey, familyOfSection} from '../language/aliases.ts';
import type {Finding} from '../findings/place.ts';
import {serviceFileName} from '../service/service-names.ts';
import type {ServiceConfig} from '../types.ts';
import {collectFindings} from '../findings/collect.ts';

interface Reading extends IniDocument {
  readonly service: ServiceConfig;
  readonly report: Report;
}

/** `oldFiles`: the names in OpenSVC's folder on this node. */
export function meaningFindings(
  files: ConfigFiles,
  services: readonly ServiceConfig[],
  oldFiles: readonly string[],
): readonly Finding[] {
  const {report, list} = collectFindings();
  for (const service of services) {
    const file = serviceFileName(files, service.name);
    if (file === null) continue;
    const {sections} = readIni(file, files.texts.get(file) ?? '', silent);
    const reading = {file, sections, service, report};
    if (oldFiles.includes(file) || showsOpensvc(reading)) reportOrchestration(reading);
    reportHead(reading);
    reportNetworks(reading);
    reportAlwaysOn(reading);
  }
  return list();
}

const isHead = ({name}: IniSection): boolean => name.toUpperCase() === 'DEFAULT';
const wordsOf = (entry?: IniEntry): readonly string[] =>
  unquote(entry?.raw ?? '')
    .toLowerCase()
    .split(/[\s,]+/)
    .filter((word) => word !== '');

/** The first entry with one of the keys, for any node: in the section, else in [DEFAULT]. */
function entryOf(
  {sections}: IniDocument,
  section: IniSection | null,
  ...keys: readonly string[]
): IniEntry | undefined {
  const entries = [...(section?.entries ?? []), ...(sections.find(isHead)?.entries ?? [])];
  return entries.find(({key}) => keys.includes(key));
}

/** False if no such entry is written, or only for some nodes, as `key@NODE`. */
function isSetEverywhere(
  written: IniDocument,
  section: IniSection,
  isMeant: (entry: IniEntry) => boolean,
): boolean {
  const entries = [...section.entries, ...(written.sections.find(isHead)?.entries ?? [])];
  const scopes = entries.filter(isMeant).map(({scope}) => scope?.toLowerCase() ?? 'nodes');
  const nodes = wordsOf(entryOf(written, null, 'nodes'));
  const hasEach = nodes.length > 0 && nodes.every((node) => scopes.includes(node));
  return hasEach || scopes.includes('nodes');
}

const headKeys = /^(?:id|app|env|service_type|autostart_node|mode|rollback|\w+_schedule)$/;
/** Keys by which OpenSVC creates or shares a resource. */
const makingKeys = /^(?:size|shared|mkfs_opt|always_on|\w+_on|pg_\w+)$|provision/;
const oldSections = /^(?:vg|lv|md|drbd|loop|pool|zpool|raw|hb|volume)#|^(?:env|labels)$/;
const oldReferences = /\{(?:svcname|svcpath|svcmgr|namespace|fqdn|cluster(?:drp)?nodes)\b/;
/** Keys of [DEFAULT] that have an effect here, and none in other sections. */
const ownKeys = ['placement', 'priority', 'prkey', 'soft_affinity', 'soft_anti_affinity'];

/** True if the file has something that only OpenSVC and its users write. */
function showsOpensvc({file, sections}: IniDocument): boolean {
  const isOfHead = (key: string): boolean =>
    headKeys.test(key) || (defaultKeyFate(key) === 'unused' && !ownKeys.includes(key));
  const isOld = (section: IniSection, {key, raw}: IniEntry): boolean =>
    (isHead(section) && isOfHead(key)) ||
    makingKeys.test(key) ||
    canonicalKey(section.name, key) !== key ||
    oldReferences.test(raw);
  // The keys of `[ocf#N]` are named by its agent.
  const shows = (section: IniSection): boolean =>
    oldSections.test(section.name) ||
    (!section.name.startsWith('ocf#') && section.entries.some((entry) => isOld(section, entry)));
  return file.endsWith('.env') || sections.some(shows);
}

function reportOrchestration(reading: Reading): void {
  const {file, sections, service, report} = reading;
  const {name, orchestrate, origin, nodes, drpnodes} = service;
  if (orchestrate === 'no' || origin === 'openha') return;
  const head = sections.find(isHead);
  const written = head?.entries.find(({key, scope}) => key === 'orchestrate' && scope === null);
  if (written === undefined) {
    const message =
      `${name} has no key "orchestrate", so it starts and fails over automatically; in ` +
      "OpenSVC it moved only on an operator's command";
    const hint = 'Write orchestrate = no in [DEFAULT] to keep that, or orchestrate = ha.';
    report('HA_CONF_VALUE_REPLACED', {file, line: head?.line ?? 0}, message, hint);
  } else if (nodes.length - drpnodes.length < 2 || service.flex !== undefined) return;
  else if (orchestrate === 'start') {
    const message = `${name} may start on any of its nodes; OpenSVC started it only on the first`;
    report('HA_CONF_NOT_USED', written, message, 'To choose the node yourself, write "no".');
  } else if (entryOf(reading, null, 'placement') === undefined) {
    const message = `${name} starts where it ran last; OpenSVC preferred ${nodes[0]}`;
    report('HA_CONF_NOT_USED', written, message, 'To keep that, write placement = nodes order.');
  }
}

function reportHead(reading: Reading): void {
  const {service, report} = reading;
  const warn = (entry: IniEntry, message: string, hint: string): void =>
    report('HA_CONF_VALUE_REPLACED', entry, message, hint);
  const autostart = entryOf(reading, null, 'autostart_node');
  const wanted = service.nodes.find((node) => wordsOf(autostart).includes(node.toLowerCase()));
  if (wanted !== undefined && wanted !== service.nodes[0] && service.orchestrate !== 'no') {
    const message = `${service.name} prefers ${service.nodes[0]}, and not its autostart_node`;
    warn(autostart!, message, `Write ${wanted} first in "nodes".`);
  }
  const scale = entryOf(reading, null, 'scale');
  if (wordsOf(scale)[0] === '0') {
    const message = `${service.name} can run here; with scale = 0, OpenSVC ran no instance of it`;
    warn(scale!, message, 'Remove the key. To keep the service stopped, write orchestrate = no.');
  }
  const disable = entryOf(reading, null, 'disable');
  const isOff = service.resources.every(({disabled}) => disabled);
  if (disable !== undefined && isOff && service.orchestrate !== 'no') {
    const message = `${service.name} is disabled but automatic, so it will be START_FAILED here`;
    warn(disable, message, 'Also write orchestrate = no, or remove this node from "nodes".');
  }
  const data = reading.sections
    .flatMap(({entries}) => entries)
    .find(({key}) => key === 'docker_data_dir' || key === 'container_data_dir');
  if (data !== undefined && service.resources.some(({type}) => type === 'container.image')) {
    const message =
      `the containers and named volumes in ${data.key} are not used: new ones are created ` +
      'on each node, and their data does not move with the service';
    warn(data, message, 'Mount directories of the service with volume_mounts, and remove the key.');
  }
}

const namesNetwork = ({key, raw}: IniEntry): boolean =>
  key === 'netns' || key === 'net' || (key === 'run_args' && /(?:^|\s)["']?--net/.test(raw));

/**
 * The containers that had their engine's default network in OpenSVC and have none here: those of
 * podman, and those of docker up to OpenSVC 1.8. One that gets an address by `[ip#N]` is left out.
 */
export function containersWithoutNetwork(written: IniDocument): readonly IniSection[] {
  const {file, sections} = written;
  const addressed = sections
    .filter(({name}) => familyOfSection(name) === 'ip')
    .flatMap((section) => wordsOf(entryOf(written, section, 'netns', 'container_rid')));
  return sections.filter((section) => {
    const family = familyOfSection(section.name);
    const own = section.entries.find(({key}) => key === 'type');
    const [type = family === 'container' ? 'oci' : ''] = wordsOf(own);
    const isOld = file.endsWith('.env') || entryOf(written, section, 'run_image') !== undefined;
    const hadOne = type === 'podman' || type === 'oci' || (type === 'docker' && isOld);
    return (
      (family === 'container' || family === 'task') &&
      hadOne &&
      !isSetEverywhere(written, section, namesNetwork) &&
      !addressed.includes(section.name.toLowerCase())
    );
  });
}

function reportNetworks(reading: Reading): void {
  const {sections, service, report} = reading;
  for (const section of containersWithoutNetwork(reading)) {
    const message =
      `${section.name} has no network; without "netns", OpenSVC used the default network of ` +
      'podman, and up to 1.8 also that of docker';
    const hint = 'Write netns = bridge for that network, or netns = none.';
    report('HA_CONF_NO_NETWORK', section, message, hint);
  }
  for (const {rid, type, tags} of service.resources) {
    const section = sections.find(({name}) => name === rid);
    if (type !== 'ip.netns' || !tags.includes('dedicated') || section === undefined) continue;
    const message = `the tag "dedicated" has no effect: the interface of ${rid} stays on the host`;
    const hint = 'Set it up on each node, and remove the tag. The container gets a macvlan on it.';
    report('HA_CONF_VALUE_REPLACED', section, message, hint);
  }
}

/**
 * The sections whose `always_on` means something else on the nodes of the disaster site, each with
 * the value of `standby@drpnodes` that says what OpenSVC did.
 */
export function alwaysOnAtDisasterSite(
  written: IniDocument,
): readonly {readonly section: IniSection; readonly entry: IniEntry; readonly value: string}[] {
  const site = ['drpnode', 'drpnodes'].flatMap((key) => wordsOf(entryOf(written, null, key)));
  return written.sections.flatMap((section) => {
    const entry = entryOf(written, section, 'always_on');
    const isResource = /^(?!sync|task|subset|hb|drbd)\w+#/.test(section.name);
    if (site.length === 0 || entry === undefined || !isResource) return [];
    if (entryOf(written, section, 'standby') !== undefined) return [];
    const words = wordsOf(entry);
    const wasUp = words.includes('drpnodes') || site.every((node) => words.includes(node));
    const isUp = words.includes('nodes') || site.every((node) => words.includes(node));
    return wasUp === isUp ? [] : [{section, entry, value: wasUp ? 'yes' : 'no'}];
  });
}

function reportAlwaysOn(reading: Reading): void {
  for (const {section, entry, value} of alwaysOnAtDisasterSite(reading)) {
    const message =
      value === 'yes'
        ? `${section.name} is not kept up on the drpnodes: always_on does not know that word`
        : `${section.name} is also kept up on the drpnodes: here "nodes" means all nodes`;
    const hint = `To match OpenSVC, write standby@drpnodes = ${value} in [${section.name}].`;
    reading.report('HA_CONF_VALUE_REPLACED', entry, message, hint);
  }
}
