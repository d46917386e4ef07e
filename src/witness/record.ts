/**
 * The state of a witness, stored in `witness.json`: its certificate authority, its etcd password,
 * and the clusters that it serves. A backup needs only this file, because everything else is
 * generated from it.
 */

import {isIPv6} from 'node:net';
import {anyText, count, fits, list, object, only, parseJson} from '../base/common/fields.ts';
import {isName} from '../base/common/ids.ts';
import {err, ok, type Result} from '../base/common/result.ts';
import type {Certified} from '../base/host/certificates.ts';

export interface Member {
  /**
   * The cluster's name, chosen by the operator of the witness. It is also used as the cluster's
   * user name and key prefix in etcd.
   */
  readonly name: string;
  /** The common name in the cluster's client certificate. It changes with each renewal. */
  readonly pass: string;
  readonly password: string;
  /** When the certificate was issued, ms since 1970. */
  readonly sinceMs: number;
}

export interface WitnessRecord {
  readonly version: 1;
  /** The name or address to which the clusters connect. */
  readonly address: string;
  /** The password of etcd's `root` user. */
  readonly password: string;
  readonly authority: Certified;
  readonly clusters: readonly Member[];
  /**
   * The revocation list, newest last. It holds the common names (`pass`) of all certificates that
   * were replaced or whose cluster was removed.
   */
  readonly ended: readonly string[];
}

export const witnessPort = 7_719;
/** Maximum number of clusters. The etcd limits in conf/witness are sized for this many clusters. */
export const clustersMax = 100;
/**
 * Maximum number of certificates that a witness issues. Each of them can end up on the revocation
 * list, and is never taken off it, because certificates stay valid until 2049. This limit keeps the
 * list below 1 MiB.
 */
export const passesMax = 10_000;
/** The user that manages etcd. No cluster may have this name. */
export const manager = 'root';

export const prefixOf = (name: string): string => `/${name}`;

/** Returns the cluster of a certificate, whose common name is `NAME.RANDOM`. */
export function clusterOfPass(pass: string): string | null {
  return /^(.+)\.[^.]+$/.exec(pass)?.[1] ?? null;
}

/** Validates a cluster name. Returns an error message, or null if the name is valid. */
export function nameFault(name: string): string | null {
  if (!isName(name)) return `expected a name of letters, digits, ".", "_" and "-", found "${name}"`;
  return name === manager ? `the name "${manager}" is reserved: choose another name` : null;
}

/** True for a name or an address without a port. */
export function isAddress(text: string): boolean {
  return isRecordedAddress(text) && (!text.includes(':') || isIPv6(text));
}

/** Like `isAddress`, but also accepts a port, because earlier versions stored such addresses. */
function isRecordedAddress(text: string): boolean {
  return /^[\w.:-]{1,253}$/.test(text) && !/^[-.]|[-.]$/.test(text);
}

export const recordText = (record: WitnessRecord): string => `${JSON.stringify(record, null, 1)}\n`;

export function readRecord(text: string): Result<WitnessRecord, string> {
  const value = parseJson(text);
  if (value === undefined) {
    return err('not valid JSON: the file is damaged, or is not a witness.json');
  }
  return isRecord(value) ? ok(value) : err('not a valid witness.json: fields are missing or wrong');
}

/**
 * Returns a copy of the record with `member` as the entry for the cluster `name`. If `member` is
 * null, the cluster is removed. The cluster's previous certificate, if any, is revoked.
 */
export function withMember(
  record: WitnessRecord,
  name: string,
  member: Member | null,
): WitnessRecord {
  const others = record.clusters.filter((one) => one.name !== name);
  const former = record.clusters.filter((one) => one.name === name).map(({pass}) => pass);
  return {
    ...record,
    clusters: member === null ? others : [...others, member],
    ended: [...record.ended, ...former],
  };
}

/** True if the witness may issue another certificate. */
export function mayIssue({clusters, ended}: WitnessRecord): boolean {
  return clusters.length + ended.length < passesMax;
}

const member = object({
  name: only(anyText, 'a name', (name) => nameFault(name) === null),
  pass: anyText,
  password: anyText,
  sinceMs: count(Number.MIN_SAFE_INTEGER),
});
const isRecord = fits<WitnessRecord>(
  object({
    version: count(1, 1),
    address: only(anyText, 'an address', isRecordedAddress),
    password: anyText,
    authority: object({cert: anyText, key: anyText}),
    clusters: list(member, clustersMax),
    ended: list(anyText),
  }),
);
