/**
 * One row of the record of orders (docs/reference/rules.md): an order that stands, or the trace of
 * one that was lifted. Rows are saved and sent as JSON, and this file reads both.
 */

import {hashName, mix32} from '../base/common/hash.ts';
import {nodeName, serviceName, type NodeName} from '../base/common/ids.ts';
import type {FreezeInfo, OrderKind, OrderRow, StandingOrder} from './saved-state.ts';

const orderKinds: readonly OrderKind[] = ['freeze', 'stop', 'drain', 'keep', 'confirm-dead'];

export function stands(row: OrderRow): row is StandingOrder {
  return 'kind' in row;
}

/** True if the order binds this node. */
export function binds(order: StandingOrder, node: NodeName): boolean {
  return (order.node ?? node) === node && order.except?.includes(node) !== true;
}

/** What the row adds to the digest of the record. All else in a row never changes, or is local. */
export function digestOfRow(row: OrderRow): number {
  const fate = stands(row) ? [...(row.except ?? []), ...(row.names ?? [])].join(' ') : '-';
  return mix32(hashName(`${row.id} ${fate}`), row.version);
}

/**
 * Merges two copies of one row. A lift wins, and so do each exception and the later name of the
 * service. Returns `known` itself if `heard` adds nothing.
 */
export function mergeRow(known: OrderRow, heard: OrderRow): OrderRow {
  if (!stands(heard)) return stands(known) || heard.version > known.version ? heard : known;
  if (!stands(known)) return known;
  const except = [...new Set([...(known.except ?? []), ...(heard.except ?? [])])].toSorted();
  const merged = except.length === (known.except?.length ?? 0) ? known : {...known, except};
  const {names = [], service} = heard;
  const own = known.names ?? [];
  const isLater =
    names.length === own.length ? names.join() > own.join() : names.length > own.length;
  return isLater && service !== undefined ? {...merged, names, service} : merged;
}

type Fields = Readonly<Record<string, unknown>>;

/**
 * Reads a row, or returns null. `untilMsOf` gives the end of the order on this daemon's clock.
 * Fields that are not known are dropped.
 */
export function readRow(
  value: unknown,
  untilMsOf: (row: Fields, info: Fields) => number | null,
): OrderRow | null {
  if (!isFields(value)) return null;
  const {id, version, info, service, names, node, except, incarnation, endsAt} = value;
  if (typeof id !== 'string' || !isCount(version)) return null;
  if (value['kind'] === undefined) return {id, version};
  const kind = orderKinds.find((one) => one === value['kind']);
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
