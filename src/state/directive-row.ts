/**
 * Handles one row in the replicated set of cluster-wide directives (directive-record.ts). A
 * directive is an operator's instruction that all nodes store, such as a freeze, a stop or a drain.
 * A row is either an active directive or the tombstone of a lifted one. Rows are both saved and
 * sent as JSON, and this file parses them in either case.
 */

import {hashName, mix32} from '../base/common/hash.ts';
import {nodeName, serviceName, type NodeName} from '../base/common/ids.ts';
import type {FreezeInfo, DirectiveKind, DirectiveRow, Directive} from './saved-state.ts';

const directiveKinds: readonly DirectiveKind[] = [
  'freeze',
  'stop',
  'drain',
  'keep',
  'confirm-dead',
];

/** Returns true if the row is an active directive, and not a tombstone. */
export function isActiveDirective(row: DirectiveRow): row is Directive {
  return 'kind' in row;
}

/** Returns true if the directive applies to the given node. */
export function appliesToNode(directive: Directive, node: NodeName): boolean {
  return (directive.node ?? node) === node && directive.except?.includes(node) !== true;
}

/**
 * Returns the row's contribution to the digest of the whole set. The fields that it does not cover
 * either never change or are local to a node.
 */
export function digestOfRow(row: DirectiveRow): number {
  const fate = isActiveDirective(row)
    ? [...(row.except ?? []), ...(row.names ?? [])].join(' ')
    : '-';
  return mix32(hashName(`${row.id} ${fate}`), row.version);
}

/**
 * Merges a received version of a row (`heard`) into ours (`known`). A tombstone wins over an active
 * directive. Returns `known` itself if `heard` adds nothing.
 */
export function mergeRow(known: DirectiveRow, heard: DirectiveRow): DirectiveRow {
  if (!isActiveDirective(heard))
    return isActiveDirective(known) || heard.version > known.version ? heard : known;
  if (!isActiveDirective(known)) return known;
  // Both are active. `except` lists the nodes on which the directive was lifted, so take the union.
  const except = [...new Set([...(known.except ?? []), ...(heard.except ?? [])])].toSorted();
  const merged = except.length === (known.except?.length ?? 0) ? known : {...known, except};
  // `names` is the history of the service's renames. The longer history wins, and a tie is broken
  // alphabetically so that all nodes choose the same one.
  const {names = [], service} = heard;
  const own = known.names ?? [];
  const isLater =
    names.length === own.length ? names.join() > own.join() : names.length > own.length;
  return isLater && service !== undefined ? {...merged, names, service} : merged;
}

type Fields = Readonly<Record<string, unknown>>;

/**
 * Parses a row, or returns null if it is invalid. Unknown fields are dropped. `untilMsOf` converts
 * the directive's expiry time to this daemon's clock.
 */
export function readRow(
  value: unknown,
  untilMsOf: (row: Fields, info: Fields) => number | null,
): DirectiveRow | null {
  if (!isFields(value)) return null;
  const {id, version, info, service, names, node, except, incarnation, endsAt} = value;
  if (typeof id !== 'string' || !isCount(version)) return null;
  if (value['kind'] === undefined) return {id, version};
  const kind = directiveKinds.find((one) => one === value['kind']);
  if (kind === undefined || !isFields(info)) return null;
  return {
    id,
    version,
    kind,
    ...(typeof service === 'string' && {service: serviceName(service)}),
    ...(Array.isArray(names) && {names: names.map((one) => serviceName(String(one)))}),
    ...(typeof node === 'string' && {node: nodeName(node)}),
    ...(Array.isArray(except) && {except: except.map((one) => nodeName(String(one)))}),
    ...(isCount(incarnation) && {incarnation}),
    ...(value['force'] === true && {force: true}),
    info: readInfo(info, untilMsOf(value, info)),
    ...(typeof endsAt === 'string' && {endsAt}),
    ...(value['isOwed'] === true && {isOwed: true}),
  };
}

/** Parses who issued a directive, why, and for how long. */
function readInfo({by, why, since, until}: Fields, untilMs: number | null): FreezeInfo {
  const text = (one: unknown): string => (typeof one === 'string' ? one : '');
  const end = typeof until === 'string' ? until : null;
  return {by: text(by), why: text(why), since: text(since), untilMs, until: end};
}

function isFields(value: unknown): value is Fields {
  return typeof value === 'object' && value !== null;
}

function isCount(value: unknown): value is number {
  return typeof value === 'number' && Number.isSafeInteger(value) && value >= 0;
}
