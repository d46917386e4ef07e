/**
 * Checks the configuration against the devices, interfaces and programs of this host. A check is
 * skipped if the fact that it needs was not collected from the host.
 */

import type {Trigger} from '../declare/base.ts';
import type {NodeName} from '../../base/common/ids.ts';
import {familyOf} from '../../base/common/ip-address.ts';
import {ipv6GroupOf} from '../read/address-values.ts';
import {launchKey} from '../../base/common/run-as.ts';
import {arraySection, needsOf, kindList, kindOf} from '../../drivers/types.ts';
import {checkWitnessHost} from '../cluster/arbitrator.ts';
import {checkStored} from './stored.ts';
import type {ConfigFiles} from '../config-files.ts';
import {checkWriters, decidingFiles, serviceTriggers} from './deciding-files.ts';
import type {ClusterDraft} from '../draft.ts';
import type {DiskDraft} from '../cluster/drafts.ts';
import {checkFenceHost, fencesOn} from './fence-host.ts';
import {quote, type Report} from '../findings/findings.ts';
import {secretBytesMin} from '../findings/limits.ts';
import {checkHolds} from '../service/held-clients.ts';
import type {HostFacts} from '../host-facts.ts';
import {nearest} from '../read/nearest.ts';
import type {Place} from '../findings/place.ts';
import type {Launch} from '../declare/run-as.ts';
import {checkWatchdogHost} from '../options/watchdog.ts';
import type {ResourceConfig} from '../types.ts';
import type {Lack} from '../../base/common/lack.ts';

const blockBytes = 512;

export function checkHost(draft: ClusterDraft, files: ConfigFiles, report: Report): void {
  checkSecret(files.facts.secret, report);
  const own = draft.config.nodes.find((node) => node === files.facts.nodeName);
  checkWriters(decidingFiles(draft.config, own, files), files.facts.writers, report);
  if (own === undefined) return;
  for (const disk of draft.media.disks) checkDevice(disk, own, {facts: files.facts, report});
  checkFenceHost(fencesOn(draft.config, own), files.facts, report);
  checkWatchdogHost(draft.config.watchdogs.get(own), files.facts, report);
  checkWitnessHost(draft.config.witness, own, {facts: files.facts, report});
  arraySection.checkHost(draft.config.arrays, files.facts, report);
  checkInterfaces(draft, own, {facts: files.facts, report});
  checkIpv4(draft, own, {facts: files.facts, report});
  const services = resourcesOn(draft, own);
  checkNeeds(services, files, report);
  checkAddresses(services.flat(), {facts: files.facts, report});
  for (const service of draft.config.services.filter(({nodes}) => nodes.includes(own))) {
    checkStored(service.resources, files.facts, report);
    for (const path of serviceTriggers(service)) {
      checkScript({path, place: service.place}, files.facts, report);
    }
  }
}

/**
 * Returns one list of resources for each service that may run on `node`. Resources inside a
 * container are left out.
 */
function resourcesOn(draft: ClusterDraft, node: NodeName): readonly (readonly ResourceConfig[])[] {
  return draft.config.services
    .filter((service) => service.nodes.includes(node))
    .map((service) => service.resources.filter(({encap}) => !encap));
}

/**
 * Reports missing interfaces. This is only a warning, because a program may create them later. A
 * resource with a command that runs before its start is assumed to create its interface there.
 */
function checkAddresses(
  resources: readonly ResourceConfig[],
  {facts: {interfaces}, report}: Judged,
): void {
  for (const resource of resources) {
    if (resource.disabled || resource.triggers.some(precedesStart)) continue;
    const device = kindOf(resource).hostInterface?.(resource) ?? null;
    if (device === null) continue;
    const {rid, place} = resource;
    if (interfaces === null || interfaces.includes(device)) continue;
    const message = `${rid} uses the interface ${quote(device)}, which this host does not have`;
    report('HA_CONF_IPDEV_MISSING', place, message, interfaceHint(device, interfaces));
  }
}

function precedesStart({action, moment}: Trigger): boolean {
  return action === 'start' && (moment === 'pre' || moment === 'blocking_pre');
}

function interfaceHint(name: string, interfaces: readonly string[]): string {
  const near = nearest(name, interfaces);
  return near === null ? `This host has: ${interfaces.join(' ')}.` : `Did you mean "${near}"?`;
}

interface Judged {
  readonly facts: HostFacts;
  readonly report: Report;
}

export function checkSecret(secret: HostFacts['secret'], report: Report): void {
  const place: Place = {file: 'secret.key', line: 0};
  if (secret === null) {
    report('HA_CONF_SECRET_MISSING', place, 'the cluster key file secret.key is missing');
    return;
  }
  if (secret.isLink) {
    report('HA_CONF_SECRET_LINK', place, 'this is a link or special file, not a regular file');
  }
  if ((secret.mode & 0o077) !== 0) {
    const found = (secret.mode & 0o777).toString(8).padStart(4, '0');
    report('HA_CONF_SECRET_READABLE', place, `the file must have mode 0600, but has ${found}`);
  }
  if (secret.fault !== undefined) {
    const message = `the file cannot be read: ${secret.fault}`;
    report('HA_CONF_FILE_UNREADABLE', place, message);
  } else if (secret.bytes < secretBytesMin) {
    const message = `the file is too short: ${secret.bytes} bytes (minimum: ${secretBytesMin})`;
    report('HA_CONF_SECRET_SHORT', place, message);
  } else if (secret.isSample === true) {
    report('HA_CONF_SECRET_SAMPLE', place, 'the key is a published example, or is not random');
  } else if (secret.isMalformed === true) {
    const message =
      'wrong format: the file must have one or two lines, ' +
      'each with a key id and 64 hexadecimal digits';
    report('HA_CONF_SECRET_FORMAT', place, message);
  }
}

function checkDevice(disk: DiskDraft, own: NodeName, {facts, report}: Judged): void {
  const path = disk.config.device.get(own);
  const device = path === undefined ? undefined : facts.devices.get(path);
  if (path === undefined || device === undefined) return;
  const {id, slotBlocks, place} = disk.config;
  if (device === null) {
    const message = `${id}: the device ${path} cannot be opened for reading and writing`;
    report('HA_CONF_DEVICE_MISSING', disk.places.get(own) ?? place, message);
    return;
  }
  if (device.isCached === true) {
    const message =
      `${id}: ${path} is on NFS. This system reads it from a cache, so it would miss ` +
      'the heartbeats of the other nodes';
    const hint = 'Use a disk that all nodes see, for example over iSCSI.';
    report('HA_CONF_SYSTEM_LACKS', disk.places.get(own) ?? place, message, hint);
  }
  const blocks = Math.max(1, device.blockBytes / blockBytes);
  const why = `the device has logical blocks of ${device.blockBytes} bytes`;
  if (slotBlocks % blocks !== 0) {
    const message =
      `${id}: each node's area (slot) on the heartbeat disk is ${slotBlocks} blocks long, ` +
      `but its size must be a multiple of ${blocks} blocks`;
    const hint =
      `Make the distance between the slots a multiple of ${blocks} blocks, because ${why}. ` +
      'In the configuration, a block is always 512 bytes.';
    report('HA_CONF_SLOT_UNALIGNED', place, message, hint);
  }
  for (const [node, slot] of disk.config.slotBlock) {
    const slotPlace = disk.places.get(node) ?? place;
    if (slot % blocks !== 0) {
      const message =
        `${node}'s area (slot) on the heartbeat disk begins at block ${slot}, ` +
        `but must begin at a multiple of ${blocks}`;
      const hint = `Use block ${Math.ceil(slot / blocks) * blocks}, because ${why}.`;
      report('HA_CONF_SLOT_UNALIGNED', slotPlace, message, hint);
    }
    const endBytes = (slot + slotBlocks) * blockBytes;
    if (endBytes <= device.bytes) continue;
    const message =
      `${node}'s area (slot) does not fit on the heartbeat disk: ` +
      `it ends at byte ${endBytes}, but the device has only ${device.bytes} bytes`;
    const hint = `Configure a lower start block for the slot on ${path}, or use a larger device.`;
    report('HA_CONF_SLOT_BEYOND_END', slotPlace, message, hint);
  }
}

/** Reports a heartbeat over IPv4 on an interface, or a host, that has only IPv6. */
function checkIpv4(draft: ClusterDraft, own: NodeName, {facts, report}: Judged): void {
  for (const {config, places} of draft.media.links) {
    const end = config.ends.get(own);
    if (end === undefined || config.kind !== 'multicast' || config.loopback) continue;
    if (end.address !== null || end.listen.some(({address}) => familyOf(address) === 6)) continue;
    const there = [...(facts.addresses ?? [])].filter(([name]) => name === (end.iface ?? name));
    if (there.length === 0 || there.some(([, address]) => familyOf(address) === 4)) continue;
    const message = `${config.id} uses IPv4, but ${end.iface ?? 'this host'} has only IPv6`;
    const hint = `Add an IPv4 address, or write iface and a group such as ${ipv6GroupOf(1)}.`;
    report('HA_CONF_INTERFACE_MISSING', places.get(own) ?? config.place, message, hint);
  }
}

function checkInterfaces(draft: ClusterDraft, own: NodeName, {facts, report}: Judged): void {
  const {interfaces} = facts;
  if (interfaces === null) return;
  for (const link of draft.media.links) {
    const iface = link.config.ends.get(own)?.iface ?? null;
    if (iface === null || interfaces.includes(iface)) continue;
    const hint = interfaceHint(iface, interfaces);
    const message = `${link.config.id} uses the interface ${quote(iface)}, which this host lacks`;
    report('HA_CONF_INTERFACE_MISSING', link.places.get(own) ?? link.config.place, message, hint);
  }
}

/**
 * Checks that this host has the scripts and programs that the resources need. If several resources
 * need the same missing script or program, there is only one finding, which points to the last of
 * these resources.
 */
function checkNeeds(
  services: readonly (readonly ResourceConfig[])[],
  files: ConfigFiles,
  report: Report,
): void {
  const paths = new Map<string, Place>();
  const programs = new Map<string, ResourceConfig>();
  for (const resources of services) {
    for (const resource of resources) {
      if (refuseLacking(resource, files, report)) continue;
      const needs = needsOf(resource, files);
      for (const path of needs.scripts) paths.set(path, resource.place);
      for (const program of needs.programs) programs.set(program, resource);
      checkAnyProgram(resource, needs.anyProgram, files.facts, report);
      checkLaunches(resource, needs.commands, {facts: files.facts, report});
    }
  }
  for (const [path, place] of paths) checkScript({path, place}, files.facts, report);
  for (const [program, {rid, place}] of programs) {
    const fault = files.facts.programs?.get(program) ?? '';
    if (fault === '') continue;
    const message = `${rid} needs the program ${program}: ${fault}`;
    report('HA_CONF_PROGRAM_MISSING', place, message);
  }
  const resources = services.flat();
  for (const kind of kindList) {
    const isIts = ({type, disabled}: ResourceConfig): boolean => type === kind.type && !disabled;
    kind.checkHost?.(resources.filter(isIts), files.facts, report);
  }
  checkHolds(services, files.facts, report);
}

function checkLaunches(
  {rid, place}: ResourceConfig,
  commands: readonly Launch[],
  {facts, report}: Judged,
): void {
  for (const {runAs, program} of commands) {
    const fault = facts.launches?.get(launchKey(runAs, program)) ?? '';
    if (fault === '') continue;
    const message = `${rid} cannot run with its configured user, directory or limits`;
    report('HA_CONF_RUN_AS', place, `${message}: ${fault}`);
  }
}

/**
 * Checks a resource that can work with any one of several programs, and reports it if all of them
 * are missing. A program that was not looked up on this host is assumed to exist.
 */
function checkAnyProgram(
  {rid, place}: ResourceConfig,
  any: readonly string[],
  {programs}: HostFacts,
  report: Report,
): void {
  const faults = any.map((program) => programs?.get(program) ?? '');
  if (any.length === 0 || faults.includes('')) return;
  const message =
    `${rid} needs one of the programs ${any.join(', ')}, but none of them can run: ` +
    faults.join('; ');
  report('HA_CONF_PROGRAM_MISSING', place, message);
}

function checkScript(
  script: {readonly path: string; readonly place: Place},
  facts: HostFacts,
  report: Report,
): void {
  const {path, place} = script;
  const problem = facts.scripts.get(path) ?? '';
  if (problem === '') return;
  if (problem !== 'missing' && problem !== 'not executable') {
    report('HA_CONF_SCRIPT_UNFIT', place, `the script cannot be run: ${problem}`);
    return;
  }
  const isThere = problem === 'not executable';
  const code = isThere ? 'HA_CONF_SCRIPT_NOT_EXECUTABLE' : 'HA_CONF_SCRIPT_MISSING';
  const message = `the script ${path} is ${problem}`;
  const split = /\s/.test(path)
    ? 'ha reads the whole value as the path, including its blanks. To pass arguments, write ' +
      'start = COMMAND and stop = COMMAND instead.'
    : undefined;
  report(code, place, message, isThere ? `Run "chmod +x ${path}".` : split);
}

/** Refuses a resource that needs what this operating system lacks. True if it was refused. */
function refuseLacking(resource: ResourceConfig, files: ConfigFiles, report: Report): boolean {
  const {system} = files.facts;
  if (system === undefined || resource.disabled) return false;
  const lacks = system.lacks.filter((lack) => isNeeded(lack, resource));
  for (const {when, reason, hint} of lacks) {
    const {rid, type, place} = resource;
    const what = when === undefined ? `the type ${type}` : `the value of "${when.key}"`;
    const at = when === undefined ? place : placeOfKey(when.key, place, files);
    const message = `${rid}: ${what} cannot work on ${system.title}: ${reason}`;
    report('HA_CONF_SYSTEM_LACKS', at, message, hint);
  }
  return lacks.length > 0;
}

function isNeeded({types, when}: Lack, resource: ResourceConfig): boolean {
  if (!types.includes(resource.type)) return false;
  if (when === undefined) return true;
  const value = when.field
    .split('.')
    .reduce<unknown>((owner, name) => (owner as Record<string, unknown> | null)?.[name], resource);
  if (when.values !== undefined) return when.values.includes(String(value));
  return typeof value === 'object' && value !== null
    ? Object.keys(value).length > 0
    : Boolean(value) || value === 0;
}

/** The line of a key in the section that begins at `section`. Else that of the section. */
function placeOfKey(key: string, section: Place, {texts}: ConfigFiles): Place {
  const lines = (texts.get(section.file) ?? '').split('\n').slice(section.line);
  const names = lines.map((line) => /^\s*(\[|[\w.-]+)/.exec(line)?.[1]);
  const index = names.findIndex((name) => name === key || name === '[');
  return names[index] === key ? {file: section.file, line: section.line + index + 1} : section;
}
