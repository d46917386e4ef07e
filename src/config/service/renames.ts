/**
 * Finds the services that a change of the configuration renames. A service that disappears and one
 * that appears are one service if they have the same files in their folders, the same nodes, and on
 * each of these the same resources, apart from timeouts and from what follows from the name. If
 * that is true of more than one pair with the same service, none of these pairs is a rename.
 *
 * The resources of all nodes are compared, so nodes with the same files come to the same answer.
 */

import type {ServiceName} from '../../base/common/ids.ts';
import {asText, fromText} from '../as-text.ts';
import type {ClusterConfig, ResourceConfig, ServiceConfig} from '../types.ts';
import {traitsOf} from '../../drivers/traits.ts';

export interface Rename {
  readonly from: ServiceName;
  readonly to: ServiceName;
  /**
   * Why the service would not find its data under the new name, a sentence for each reason. What
   * runs is safe all the same: it keeps its old name and settings until it stops.
   */
  readonly obstacles: readonly string[];
  /** What else changes at the next start. */
  readonly warnings: readonly string[];
}

type Services = Pick<ClusterConfig, 'services' | 'folderSums'>;

/** The services that go and come with the same settings, whatever their scripts do. */
export function alikeBetween(before: Services, after: Services): readonly Pair[] {
  const [gone, added] = [onlyIn(before, after), onlyIn(after, before)];
  if (gone.length === 0 || added.length === 0) return [];
  const texts = added.map((one) => textOf(one));
  return gone.flatMap((old) => {
    const parts = textOf(old).split(old.name);
    const fits = added.filter((next, at) => follows(parts, texts[at]!, {old, next}));
    return fits.map((next) => ({old, next}));
  });
}

export function renamesBetween(before: Services, after: Services): readonly Rename[] {
  const pairs = alikeBetween(before, after).filter(
    ({old, next}) => before.folderSums?.get(old.name) === after.folderSums?.get(next.name),
  );
  const counts = new Map<ServiceConfig, number>();
  for (const {old, next} of pairs) {
    for (const one of [old, next]) counts.set(one, (counts.get(one) ?? 0) + 1);
  }
  return pairs
    .filter(({old, next}) => counts.get(old) === 1 && counts.get(next) === 1)
    .map((pair) => ({from: pair.old.name, to: pair.next.name, ...hazardsOf(pair)}));
}

interface Pair {
  readonly old: ServiceConfig;
  readonly next: ServiceConfig;
}

function onlyIn(one: Services, other: Services): readonly ServiceConfig[] {
  const names = new Set(other.services.map(({name}) => name));
  return one.services.filter(({name}) => !names.has(name));
}

const ignored = new Set(['place', 'startMs', 'stopMs', 'digestStopMs', 'probeMs']);

/** The `identity` of an iSCSI disk is by default a checksum of the name. */
const unmatched = new Set([...ignored, 'identity']);

export function isSameSettings(one: unknown, other: unknown): boolean {
  return asText(one ?? null, ignored) === asText(other ?? null, ignored);
}

/** The resources on each node, in an order that does not depend on the file. */
function variantsOf({nodes, resources, variants}: ServiceConfig): readonly ResourceConfig[][] {
  return nodes
    .toSorted()
    .map((node) => variants?.get(node) ?? resources)
    .map((list) => list.toSorted((one, other) => (one.rid < other.rid ? -1 : 1)));
}

function textOf(service: ServiceConfig): string {
  return asText([service.nodes.toSorted(), variantsOf(service)], unmatched);
}

/** The sections whose resources have the default name `SERVICE.SECTION.N`. */
const namedSections = ['container', 'crypt', 'disk', 'fs', 'md', 'task'];
/** What comes after the name in the default names of containers, devices, flags and volumes. */
const afterDefault = new RegExp(`^(?:\\.(?:${namedSections.join('|')})\\.|-vol-)`);
/** What comes before the name where that alone is a default. */
const beforeDefault = ['"chap":{"user":"', '"type":"container.lxc","name":"'];
const afterFolder = /^\.d(?![\w.-])/;

/**
 * True if `text` is `parts` joined by names: by the old one, or by the new one where the name was
 * put in for the user. A name that the user has spelled out differently is another resource.
 */
function follows(parts: readonly string[], text: string, {old, next}: Pair): boolean {
  if (!text.startsWith(parts[0]!)) return false;
  let at = parts[0]!.length;
  for (let index = 1; index < parts.length; index += 1) {
    const [before, part] = [parts[index - 1]!, parts[index]!];
    const isPutIn =
      (old.usesName === true && next.usesName === true) ||
      (before.endsWith('/') && afterFolder.test(part)) ||
      beforeDefault.some((one) => before.endsWith(one)) ||
      afterDefault.test(part);
    const names = isPutIn ? [next.name, old.name] : [old.name];
    const name = names.find((one) => text.startsWith(`${one}${part}`, at));
    if (name === undefined) return false;
    at += name.length + part.length;
  }
  return at === text.length;
}

/** Returns `settings` with paths in the service's new folder, if `next` has such paths. */
export function withFolderMoved<Settings>(
  settings: Settings,
  next: unknown,
  {from, to}: Pick<Rename, 'from' | 'to'>,
): Settings {
  if (!asText(next).includes(`/${to}.d`)) return settings;
  const [first = '', ...rest] = asText(settings).split(`/${from}`);
  const moved = rest.map((part) => `/${afterFolder.test(part) ? to : from}${part}`);
  return fromText([first, ...moved].join('')) as Settings;
}

/** Returns the resource with the default names that follow from the new name. */
function withDefaultsMoved(resource: ResourceConfig, {from, to}: Pick<Rename, 'from' | 'to'>) {
  const move = (text: string, section: string): string =>
    text.replaceAll(`${from}.${section}.`, `${to}.${section}.`);
  return fromText(namedSections.reduce(move, asText(resource)));
}

function hazardsOf({old, next}: Pair): Pick<Rename, 'obstacles' | 'warnings'> {
  const [from, to] = [old.name, next.name];
  const [obstacles, warnings] = [new Set<string>(), new Set<string>()];
  const theirs = variantsOf(next).flat();
  const text = asText(theirs);
  const isSpelledOut = namedSections.some((one) => text.includes(`/${from}.${one}.`));
  for (const [at, resource] of variantsOf(old).flat().entries()) {
    const {rid, type} = resource;
    const [was, is] = [withFolderMoved(resource, theirs[at]!, {from, to}), theirs[at]!];
    if (traitsOf({type}).storesName === true) {
      obstacles.add(
        `${rid} has marked its copies with the name ${from}: ${to} would not find them`,
      );
    }
    if (traitsOf({type}).isToldName === true) {
      warnings.add(`from their next start on, the programs of ${to} get HA_SERVICE=${to}`);
    }
    if (isSameSettings(was, is)) continue;
    if (isSameSettings(withDefaultsMoved(was, {from, to}), is) && !isSpelledOut) {
      warnings.add(`at its next start, ${rid} gets a default name that begins with ${to}`);
    } else {
      obstacles.add(
        `a path or a name of ${rid} follows from the name ${from}, so ${to} would use another ` +
          'one at its next start: correct the file so that both names give the same',
      );
    }
  }
  return {obstacles: [...obstacles], warnings: [...warnings]};
}
