/**
 * Finds the things that are claimed twice. This follows from the configuration alone, so the check
 * of the files and the engine come to the same answer.
 */

import type {NodeName} from '../../base/common/ids.ts';
import {thingsOf, type Thing} from '../../drivers/things.ts';
import type {Report} from '../findings/findings.ts';
import type {Finding} from '../findings/place.ts';
import type {ClusterConfig, ResourceConfig, ServiceConfig} from '../types.ts';
import {excludes, mayPart, type Claim, type Contests, type Rivalry} from './rivals.ts';

type Claimed = Pick<ClusterConfig, 'services' | 'aliases'>;

/** The only error that leaves a configuration usable: files that are in force may have it. */
export const claimedTwice = 'HA_CONF_CLAIMED_TWICE';

/** For a change that need not mend a double claim, such as the removal of a dead node. */
export function isFatal({severity, code}: Finding): boolean {
  return severity === 'error' && code !== claimedTwice;
}

export function contestsIn(config: Claimed): Contests {
  const contests = new Map<ServiceConfig['name'], {own: Claim; all: readonly Claim[]}[]>();
  for (const all of groupsOf(config)) {
    if (all.every(({service}) => service === all[0]!.service)) continue;
    for (const own of all) {
      const list = contests.get(own.service.name) ?? [];
      contests.set(own.service.name, list);
      list.push({own, all});
    }
  }
  return contests;
}

/** The paths and host names that the reader should resolve. One service needs no name server. */
export function namesToResolve({services}: Claimed): readonly string[] {
  const things = services.flatMap((service) => claimsOf(service, {})).map(({thing}) => thing);
  const names = [...new Set(things.flatMap(({name}) => name ?? []))];
  return services.length < 2 ? names.filter((name) => name.startsWith('/')) : names;
}

/** Reports each section that claims what an earlier one has. */
export function checkClaims(config: Claimed, report: Report): void {
  // A second finding for a section would only repeat that its file is a copy of another.
  const told = new Set<string>();
  for (const all of groupsOf(config)) {
    for (const [at, own] of all.entries()) {
      const {place} = own.resource;
      const theirs = all.find((other, before) => before < at && clashes(own, other));
      if (theirs === undefined || told.has(`${place.file}:${place.line}`)) continue;
      told.add(`${place.file}:${place.line}`);
      report(claimedTwice, place, doubleText({own, theirs}), remedyOf({own, theirs}));
    }
  }
}

/**
 * The findings that refuse `next`: none if `inForce` has each of its double claims already. Both
 * are judged by what the host resolves now, so a device that has appeared changes nothing.
 */
export function newDoubleClaims(
  inForce: Claimed,
  next: Claimed,
  findings: readonly Finding[],
): readonly Finding[] {
  const found = findings.filter(({code}) => code === claimedTwice);
  if (found.length === 0) return [];
  const known = new Set(contested({...next, services: inForce.services}));
  return contested(next).every((one) => known.has(one)) ? [] : found;
}

export function doubleText({own, theirs}: Rivalry): string {
  const {file, line} = theirs.resource.place;
  const other = `${sectionOf(theirs)} (${line === 0 ? file : `${file}:${line}`})`;
  const [mine, their] = [own.thing.text, theirs.thing.text];
  if (mine === their) return `${sectionOf(own)} and ${other} both claim ${mine}`;
  const relation = own.isPart ? 'is part of' : theirs.isPart ? 'contains' : 'is';
  return `${sectionOf(own)} claims ${mine}, which ${relation} ${their} of ${other}`;
}

function sectionOf({resource, service}: Claim): string {
  return `${resource.rid} of ${service.name}`;
}

function remedyOf({own, theirs}: Rivalry): string {
  if (own.service === theirs.service) return 'Remove one of the two sections, or change it.';
  if ([own, theirs].some(({thing}) => thing.sharedAs === 'read-only')) {
    return (
      'Linux replays the journal also in a read-only mount, which damages a file system in use. ' +
      'Add norecovery to mnt_opt of the reader, or for btrfs rescue=nologreplay.'
    );
  }
  const usual =
    'Give each service its own, or remove one of the two sections. If a file is only a copy, ' +
    'move it out of this directory.';
  if (!mayPart({own, theirs})) return usual;
  const apart = `hard_anti_affinity = ${theirs.service.name} in ${own.service.place.file}`;
  return `${usual} If each may use it on another node, write ${apart}.`;
}

/** Each service with each thing that it does not have for itself. */
function contested(config: Claimed): readonly string[] {
  return groupsOf(config).flatMap((all) =>
    all
      .filter((own) => all.some((other) => clashes(own, other)))
      .map(({service, thing}) => `${service.name} ${thing.id}`),
  );
}

/** Inside a service only a few things are certainly wrong: one device may have two mounts. */
function clashes(one: Claim, other: Claim): boolean {
  if (one.service !== other.service) return excludes(one, other);
  const isTwice = one.resource.place.line !== other.resource.place.line;
  return isTwice && one.thing.isSingle === true && excludes(one, other);
}

/** The claims of each thing that has more than one, in the order of the services. */
function groupsOf(config: Claimed): readonly (readonly Claim[])[] {
  const groups = new Map<string, Claim[]>();
  const add = (id: string, claim: Claim): void => {
    const group = groups.get(id);
    if (group === undefined) groups.set(id, [claim]);
    else group.push(claim);
  };
  for (const claim of config.services.flatMap((service) => claimsOf(service, config))) {
    const {id, within, aliases = []} = claim.thing;
    add(id, claim);
    if (within !== undefined) add(within, {...claim, isPart: true});
    // What /dev/sdb is here says nothing about the /dev/sdb of another node.
    const isMeasured = claim.isUnique || claim.nodes.some((one) => one === config.aliases?.node);
    for (const alias of isMeasured ? aliases : []) add(alias, {...claim, isUnique: true});
  }
  return [...groups.values()].filter((all) => all.length > 1 && !isPeaceful(all));
}

/** Spares a comparison of each with each, if many services share a thing as they may. */
function isPeaceful(all: readonly Claim[]): boolean {
  const {sharedAs} = all[0]!.thing;
  const isShared = sharedAs !== undefined && all.every(({thing}) => thing.sharedAs === sharedAs);
  return isShared || all.every(({isPart}) => isPart);
}

function claimsOf(service: ServiceConfig, config: Pick<Claimed, 'aliases'>): readonly Claim[] {
  const claims = new Map<string, Claim>();
  const add = (resource: ResourceConfig, thing: Thing, on: readonly NodeName[]): void => {
    // At the disaster site an operator chooses which of the services runs.
    const nodes = on.filter((node) => resource.standby || !service.drpnodes.includes(node));
    const key = `${resource.rid} ${thing.id} ${thing.scope} ${thing.sharedAs}`;
    const before = claims.get(key)?.nodes ?? [];
    const own = {isUnique: thing.isUnique === true, isPart: false, nodes: [...before, ...nodes]};
    claims.set(key, {service, resource, thing, ...own});
  };
  const variants = service.variants
    ? [...service.variants].map(([node, list]) => [[node], list] as const)
    : [[service.nodes, service.resources] as const];
  for (const [nodes, list] of variants) {
    for (const resource of list.filter(({disabled}) => !disabled)) {
      const things = thingsOf(resource, config).filter(({scope}) => scope !== 'service');
      for (const thing of things) add(resource, thing, nodes);
    }
  }
  return [...claims.values()];
}
