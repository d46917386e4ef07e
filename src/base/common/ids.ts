/**
 * Types for names that must not be confused. The compiler reports an error if, for example, the
 * name of a service is used as the name of a node.
 */

import {limits} from './limit-table.ts';

declare const brand: unique symbol;
type Branded<Base, Name extends string> = Base & {readonly [brand]: Name};

/**
 * The name of a node, as `uname -n` prints it: 1 to 64 characters of `[A-Za-z0-9._-]`. The first
 * one is a letter or digit.
 */
export type NodeName = Branded<string, 'NodeName'>;
/** The name of a service. It follows the same rules as the name of a node. */
export type ServiceName = Branded<string, 'ServiceName'>;
/** The name of a heartbeat link over a network, such as `hb#1`. */
export type LinkId = Branded<string, 'LinkId'>;
/** The name of a heartbeat over a shared disk, such as `hb#2`. */
export type DiskId = Branded<string, 'DiskId'>;
/** The name of a resource in its service, such as `app#1` or `script`. */
export type ResourceId = Branded<string, 'ResourceId'>;

/** Maximum length of the name of a node or service. */
export const nameCharsMax = limits.cluster.nameChars.most;

const namePattern = /^[A-Za-z0-9][A-Za-z0-9._-]{0,63}$/;

/** True if the text is a valid name of a node or service. */
export function isName(text: string): boolean {
  return namePattern.test(text) && !text.includes('..');
}

/** Compares names so that numbers are sorted by their value: `web2` comes before `web10`. */
export function compareNames(left: string, right: string): number {
  const parts = /\d+|\D+/g;
  const [ours, theirs] = [left.match(parts) ?? [], right.match(parts) ?? []];
  for (const [index, part] of ours.entries()) {
    const other = theirs[index];
    if (other === undefined) return 1;
    const byNumber = Number(part) - Number(other);
    if (byNumber !== 0 && !Number.isNaN(byNumber)) return byNumber;
    if (Number.isNaN(byNumber) && part !== other) return part < other ? -1 : 1;
  }
  if (ours.length < theirs.length) return -1;
  return left === right ? 0 : left < right ? 1 : -1;
}

/**
 * True if `host` names the node `node`. One name may be a shortened form of the other: `db` and
 * `db.paris` are the same host, but `db.paris` and `db.berlin` are not.
 */
export function isSameHost(node: string, host: string): boolean {
  const [one, other] = [`${node.toLowerCase()}.`, `${host.toLowerCase()}.`];
  return one.startsWith(other) || other.startsWith(one);
}

export const nodeName = (text: string): NodeName => text as NodeName;
export const serviceName = (text: string): ServiceName => text as ServiceName;
export const linkId = (text: string): LinkId => text as LinkId;
export const diskId = (text: string): DiskId => text as DiskId;
export const resourceId = (text: string): ResourceId => text as ResourceId;
