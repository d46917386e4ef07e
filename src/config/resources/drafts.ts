/** Reads all resources of one service for one node, and sorts them by start order. */

import {silent, type Report} from '../findings/findings.ts';
import {impliedLaunchers, appKind} from '../../drivers/app/forking/type.ts';
import {isSettings, withReservationsSettled} from '../../drivers/disk/scsireserv/config/implied.ts';
import {checkEncapsulated, disabledWithContainer} from './encapsulated.ts';
import type {OpenSection, ReadOptions, ResourceDraft, ResourceKind} from './kind.ts';
import {withPlugs, reportSharedNames} from '../../drivers/container/image/config/plugs.ts';
import {checkRequirements} from './requirements.ts';
import type {ScsiReservation} from '../../drivers/disk/scsireserv/type.ts';
import {withStandbyChecked} from './standby.ts';
import type {ResourceConfig} from '../../drivers/types.ts';
import {withSourcesFirst} from '../../drivers/fs/mount/config/bind-order.ts';
import {reportTwins} from '../../drivers/app/forking/config/twins.ts';
import {withPrimaries} from './promotable.ts';
import {startRank} from '../../drivers/traits.ts';
import {heedTags} from './read-base.ts';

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
  const resources = withPlugs(withPrimaries(tagged, options.report), refused, options.report);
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
