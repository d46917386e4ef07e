/** Reads all resources of one service for one node, and sorts them by start order. */

import {silent, type Report} from '../findings/findings.ts';
import {impliedLaunchers, appKind} from '../../drivers/app/forking/type.ts';
import {isSettings, withReservationsSettled} from './implied-reservations.ts';
import type {OpenSection, ReadOptions, ResourceDraft, ResourceKind} from '../declare/kind.ts';
import {withPlugs, reportSharedNames} from './plugs.ts';
import {withVolumesChecked} from './volumes.ts';
import {checkRequirements} from './requirements.ts';
import type {ScsiReservation} from '../../drivers/disk/scsireserv/type.ts';
import {kindOf, type ResourceConfig} from '../../drivers/types.ts';
import {withSourcesFirst} from './bind-order.ts';
import {startRank, traitsOf} from '../../drivers/traits.ts';
import {heedTags} from '../declare/read-base.ts';
import {primaryRid} from '../../replica/roles.ts';
import {isStorage, judgeStandby, type StandbyAround} from './own-disks.ts';

/** A parsed section, together with its resource type. */
export interface OpenResource {
  readonly name: string;
  readonly kind: ResourceKind;
  readonly evaluate: OpenSection;
}

export interface DraftSource {
  readonly file: string;
  readonly opened: readonly OpenResource[];
  /** The names of sections that were rejected before their keys were read. */
  readonly refused: readonly string[];
  /** True if the resources in the subset of `resource` start in parallel on `node`. */
  readonly parallel: (resource: ResourceConfig, node: string) => boolean;
}

/** A start order lower than any that a section can configure. */
const firstOfAll = -1;

type Draft = ResourceDraft<ResourceConfig>;

/**
 * Reads and checks the resources of a service, and sorts them with `compareDrafts`.
 *
 * This is not yet the final start order: `withSourcesFirst` may still move bind mounts. That step
 * is left to the caller, because the service's checksum is computed from the order returned here.
 */
export function draftsOf(source: DraftSource, options: ReadOptions): readonly ResourceConfig[] {
  const all = source.opened.map(({evaluate}) => evaluate(options) as Draft | null);
  const read = all.filter((draft) => draft !== null);
  // These sections could not be read, and their errors are already reported. Remember them, so that
  // a reference to one of them does not cause a second error.
  const unread = source.opened.filter((_, at) => all[at] === null).map(({name}) => name);
  const refused = [...source.refused, ...unread];
  const settings = read.map(({resource}) => resource).filter((one) => isSettings(one));
  const drafts = read.filter(({resource}) => !isSettings(resource));
  drafts.unshift(...impliedBy(drafts, settings, options.report));
  const hasApp = source.opened.some(({kind}) => kind.type === appKind.type);
  if (!hasApp && options.folder !== null) drafts.push(impliedLaunchers(source.file, options));
  reportTwins(
    drafts.map(({resource}) => resource),
    options.report,
  );
  drafts.sort(compareDrafts);
  reportStopOrder(
    withSourcesFirst(drafts, ({resource}) => resource),
    options.report,
  );
  const tagged = drafts.map(({resource}) => ({
    ...heedTags(resource),
    parallel: source.parallel(resource, options.node),
  }));
  const plugged = withPlugs(withPrimaries(tagged, options.report), refused, options.report);
  const resources = withVolumesChecked(plugged, options);
  reportSharedNames(resources, options.report);
  checkRequirements(resources, refused, options.report);
  const checked = withStandbyChecked(resources, {
    refused,
    isDisasterNode: options.drpnodes?.some((node) => node === options.node) ?? false,
    ofOthers: () => resourcesOfOthers(source, options),
    report: options.report,
  });
  checkEncapsulated(checked, refused, options.report);
  return disabledWithContainer(checked);
}

function resourcesOfOthers(
  {opened}: DraftSource,
  options: ReadOptions,
): readonly (readonly ResourceConfig[])[] {
  return options.nodes
    .filter((node) => node !== options.node)
    .map((node) =>
      opened.flatMap(({evaluate}) => {
        const draft = evaluate({...options, node, report: silent}) as Draft | null;
        return draft === null ? [] : [draft.resource];
      }),
    );
}

/**
 * Returns the resources that are added automatically and have no section, such as the SCSI
 * reservation that `scsireserv = yes` adds to a disk.
 */
function impliedBy(
  drafts: readonly Draft[],
  settings: readonly ScsiReservation[],
  report: Report,
): readonly Draft[] {
  const implied = drafts
    .toSorted((one, other) => startRank(one.resource) - startRank(other.resource))
    .flatMap((draft) => (draft.implied === undefined ? [] : [draft.implied as ResourceConfig]));
  const resources = drafts.map(({resource}) => resource);
  return withReservationsSettled(implied, settings, resources, report).map((resource) => ({
    resource,
    startOrder: firstOfAll,
    stopOrder: null,
  }));
}

/**
 * Sorts by family, then by subset (those without a subset first), then by start order. If all three
 * are equal, the order in the configuration file decides.
 */
function compareDrafts(left: Draft, right: Draft): number {
  const byFamily = startRank(left.resource) - startRank(right.resource);
  return byFamily || compareSubsets(left, right) || compareOrder(left.startOrder, right.startOrder);
}

function compareSubsets(left: Draft, right: Draft): number {
  const [one, other] = [left.resource.subset ?? '', right.resource.subset ?? ''];
  return one === other ? 0 : one < other ? -1 : 1;
}

function compareOrder(left: Draft['startOrder'], right: Draft['startOrder']): number {
  if (typeof left === 'number' && typeof right === 'number') return left - right;
  if (typeof left === 'string' && typeof right === 'string') {
    return left === right ? 0 : left < right ? -1 : 1;
  }
  return orderClass(left) - orderClass(right);
}

function orderClass(order: Draft['startOrder']): number {
  return order === null ? 2 : typeof order === 'string' ? 1 : 0;
}

function reportStopOrder(drafts: readonly Draft[], report: Report): void {
  for (const [index, draft] of drafts.entries()) {
    const next = drafts[index + 1];
    if (next?.stopOrder == null || draft.stopOrder === null) continue;
    if (next.stopOrder <= draft.stopOrder) continue;
    const found = `their "stop" numbers (${next.stopOrder} and ${draft.stopOrder})`;
    const message =
      `${next.resource.rid} will stop before ${draft.resource.rid}, ` +
      `although ${found} ask for the opposite order`;
    report('HA_CONF_STOP_ORDER', next.resource.place, message);
  }
}

/**
 * Checks the resources that are configured to run inside a container of their service (`encap`).
 * All commands of such a resource are executed in the container. So `encap` is refused for types
 * whose driver needs to inspect the host.
 */
function checkEncapsulated(
  resources: readonly ResourceConfig[],
  refused: readonly string[],
  report: Report,
): void {
  const containers = resources.filter((one) => traitsOf(one).encloses === true);
  for (const resource of resources.filter(({encap}) => encap)) {
    const {rid, place, standby} = resource;
    const tell = (message: string, hint: string): void =>
      report('HA_CONF_ENCAP', place, `${rid} ${message}`, hint);
    const fault = standby ? 'it is a standby resource' : kindOf(resource).faultInside(resource);
    if (fault !== null)
      tell(`cannot run inside a container: ${fault}`, 'Remove "encap" from this section.');
    const found = containers.map((one) => one.rid).join(' ') || 'none';
    const {inside} = resource;
    const isMeant = (name: string): boolean =>
      inside === undefined
        ? containers.length === 0 && name.startsWith('container#')
        : name === inside;
    if (refused.some(isMeant)) continue;
    if (inside !== undefined && !containers.some((one) => one.rid === inside)) {
      tell(`has encap = ${inside}, but the service has no such LXC container`, listed(containers));
    } else if (inside === undefined && containers.length !== 1) {
      const what =
        containers.length === 0
          ? 'the service has no LXC container'
          : `"encap" does not say which container (the service has ${found})`;
      tell(`is configured to run inside an LXC container, but ${what}`, listed(containers));
    }
  }
}

function listed(containers: readonly ResourceConfig[]): string {
  if (containers.length === 0) return 'Add a [container#0] section with type = lxc.';
  return `Write encap = ${containers.map(({rid}) => rid).join(', or encap = ')}.`;
}

/** If a container is disabled, the resources in it are also disabled. */
function disabledWithContainer(resources: readonly ResourceConfig[]): readonly ResourceConfig[] {
  const off = resources.filter((one) => traitsOf(one).encloses === true && one.disabled);
  if (off.length === 0) return resources;
  const isOff = ({encap, inside}: ResourceConfig): boolean =>
    encap && (inside === undefined || off.some(({rid}) => rid === inside));
  return resources.map((one) => (isOff(one) ? {...one, disabled: true} : one));
}

/** Makes the two resources of a promotable section: see replica/roles.ts. */
function withPrimaries(
  resources: readonly ResourceConfig[],
  report: Report,
): readonly ResourceConfig[] {
  return resources.flatMap((resource): readonly ResourceConfig[] => {
    if (kindOf(resource).isPromotable?.(resource) !== true) return [resource];
    const fault = promotableFault(resource, resources);
    if (fault !== null) {
      const message = `${resource.rid} has a primary and standbys, so ${fault[0]}`;
      report('HA_CONF_STANDBY', resource.place, message, fault[1]);
    }
    // The user's commands and conditions belong to the start and the stop of the instance.
    const {readyCommand: _command, ...settings} = resource;
    const bare = {triggers: [], requires: [], stopRequires: [], parallel: false};
    return [
      {...resource, part: 'instance', standby: true},
      {...settings, ...bare, rid: primaryRid(resource.rid), part: 'primary', standby: false},
    ];
  });
}

function promotableFault(
  {rid, encap, optional, neutral}: ResourceConfig,
  resources: readonly ResourceConfig[],
): readonly [string, string] | null {
  if (encap) return ['it cannot run inside a container', 'Remove "encap".'];
  if (neutral) return ['ha must check and promote it', 'Remove the tags noaction and nostatus.'];
  if (optional) return ['it cannot be optional', 'Write optional = no in its section.'];
  const name = primaryRid(rid);
  const isTaken = resources.some((one) => one.rid === name);
  return isTaken ? [`it needs the name ${name}`, `Rename the section [${name}].`] : null;
}

/**
 * Checks resources with `standby = yes`, which stay up on nodes where their service does not run:
 * - A standby resource must be safe to run on two nodes at once. Storage is, if each node has its
 *   own. The file must show a sign of that, and the nodes measure it (storage/own-storage.ts).
 * - The service needs at least one non-standby resource, to show which node is active.
 *
 * Returns the resources, with `isCompared` on the storage that the nodes must compare.
 */
function withStandbyChecked(
  resources: readonly ResourceConfig[],
  around: StandbyAround,
): readonly ResourceConfig[] {
  const checked = resources.map((resource) => {
    if (resource.part === 'instance') return resource;
    if (!resource.standby || kindOf(resource).mayStandBy(resource)) return resource;
    const verdict = isStorage(resource)
      ? judgeStandby(resource, resources, around)
      : {hint: 'Remove "standby" from this section.'};
    if (verdict === 'own') return resource;
    if (verdict === 'compared') return {...resource, isCompared: true as const};
    const kind = 'fsType' in resource ? `fs (${resource.fsType})` : resource.type;
    const message =
      `${resource.rid} cannot be a standby resource: it would run on all nodes, ` +
      `but a resource of type ${kind} must not be up on two nodes at once`;
    around.report('HA_CONF_STANDBY', resource.place, message, verdict.hint);
    return resource;
  });
  reportOnlyStandby(resources, around);
  return checked;
}

function reportOnlyStandby(
  resources: readonly ResourceConfig[],
  {refused, report}: StandbyAround,
): void {
  const telling = resources.filter(({standby, neutral}) => !standby && !neutral);
  const [first] = resources.filter(({standby}) => standby);
  if (first === undefined || telling.length > 0 || refused.length > 0) return;
  const message =
    `${first.rid} has standby = yes, but the service needs at least one resource ` +
    'without this setting';
  const hint =
    'Standby resources run on all nodes, so they do not tell ha where the service is active. ' +
    'Remove "standby" from one resource.';
  report('HA_CONF_STANDBY', first.place, message, hint);
}

// Only one section may run the launchers of a service.

function reportTwins(resources: readonly ResourceConfig[], report: Report): void {
  const withLaunchers = resources.filter((one) => one.type === 'app' && one.launchers !== null);
  const [first, ...others] = withLaunchers;
  for (const {rid, place} of others) {
    const message =
      `${first!.rid} and ${rid} would both run the scripts in the directory SERVICE.d, but ` +
      'only one section is allowed to run them';
    report(
      'HA_CONF_LAUNCHERS_TWICE',
      place,
      message,
      `Give ${rid} its own script with the key "script", or remove ${first!.rid}.`,
    );
  }
}
