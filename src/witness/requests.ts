/**
 * The requests that a cluster may send to the witness: those of `arbitration/io/etcd.ts`, about its
 * own keys. The requests about etcd's leases come only from nodes of release 0.6, which need them
 * until they are upgraded.
 *
 * The permissions of etcd are not enough. Leases have no owner there, and before 3.4.42 and 3.5.28
 * a transaction inside a transaction is not checked at all. So whatever is not listed here is
 * refused, and etcd gets a text that is written anew from what was checked.
 */

import {isDeepStrictEqual} from 'node:util';
import {z} from 'zod';
import {unlistedRequest} from '../arbitration/etcd-answer.ts';
import {parsed, trialWriteBody} from '../arbitration/etcd-wire.ts';
import {err, ok, type Result} from '../base/common/result.ts';
import {prefixOf} from './record.ts';
import {bytesOf, trialBytes, type Entry} from './share.ts';

/** A key and its new value, both in base64. */
export interface Put {
  readonly key: string;
  readonly value: string;
}

export interface Permitted {
  readonly path: string;
  readonly body: object;
  /** The leases that it makes, renews, ends, or attaches a key to. */
  readonly leases: readonly string[];
  /** The lifetime of the lease that it makes, or 0. */
  readonly ttlMs: number;
  readonly writes: readonly (Entry & Put)[];
}

export type RequestReader = (path: string, text: string) => Result<Permitted, string>;

export const logInPath = '/v3/auth/authenticate';
/** The longest `ttl` of `[arbitrator#1]`. */
const ttlSecondsMax = 600;
const stepsMax = 4;

/** Only one spelling of each value is valid, so that etcd can not read another one than we do. */
const leaseId = z.string().regex(/^[1-9]\d{0,18}$/);
const count = z.string().regex(/^\d{1,19}$/);
const base64 = z.string().refine((text) => Buffer.from(text, 'base64').toString('base64') === text);

const decoded = (text: string): string => Buffer.from(text, 'base64').toString('latin1');

function formsOfKeys(name: string) {
  const isOwn = (text: string): boolean => decoded(text).startsWith(`${prefixOf(name)}/`);
  const denied = `permission denied outside of ${prefixOf(name)}/`;
  const key = base64.max(1_024).refine(isOwn, denied);
  const end = base64.refine(
    (text) => isOwn(text) || decoded(text) === `${prefixOf(name)}0`,
    denied,
  );
  const limit = z.literal('64').default('64');
  const range = z.strictObject({key, range_end: end.optional(), limit});
  const condition = z.strictObject({
    target: z.enum(['MOD', 'CREATE', 'VERSION', 'LEASE']),
    key,
    result: z.enum(['EQUAL', 'GREATER', 'LESS']),
    mod_revision: count.optional(),
    create_revision: count.optional(),
    version: count.optional(),
    lease: count.optional(),
  });
  const step = z
    .strictObject({
      request_range: range.optional(),
      request_put: z.strictObject({key, value: base64, lease: leaseId.optional()}).optional(),
      request_delete_range: z.strictObject({key}).optional(),
    })
    .refine((one) => Object.keys(one).length === 1);
  const read = z.strictObject({request_range: range});
  const txn = z.strictObject({
    compare: z.array(condition).max(stepsMax).default([]),
    success: z.array(step).max(stepsMax).default([]),
    failure: z.array(read).max(1).default([]),
  });
  return {range, txn};
}

type Effects = Pick<Permitted, 'body'> & Partial<Permitted>;

function effectsOfTxn(body: z.output<ReturnType<typeof formsOfKeys>['txn']>): Effects {
  const puts = body.success.flatMap((step) => step.request_put ?? []);
  // The test of a write must fail if the write of a slot would.
  const isTrial = isDeepStrictEqual(body, trialWriteBody(puts[0]?.key ?? ''));
  return {
    body,
    leases: puts.flatMap(({lease}) => lease ?? []),
    writes: puts.map(({key, value}) => ({
      key,
      value,
      bytes: isTrial ? trialBytes : bytesOf(key, value),
    })),
  };
}

const ofLease = z.strictObject({ID: leaseId}).transform((body) => ({body, leases: [body.ID]}));
const grant = z
  .strictObject({ID: leaseId, TTL: z.int().min(1).max(ttlSecondsMax)})
  .transform((body) => ({body, leases: [body.ID], ttlMs: body.TTL * 1_000}));

/** Returns the reader for the requests of the cluster `name`. */
export function requestReader(name: string): RequestReader {
  const {range, txn} = formsOfKeys(name);
  const logIn = z.strictObject({name: z.literal(name), password: z.string().max(256)});
  const forms = new Map<string, z.ZodType<Effects>>([
    [logInPath, logIn.transform((body) => ({body}))],
    ['/v3/kv/range', range.transform((body) => ({body}))],
    ['/v3/kv/txn', txn.transform(effectsOfTxn)],
    ['/v3/lease/grant', grant],
    ['/v3/lease/keepalive', ofLease],
    ['/v3/lease/revoke', ofLease],
  ]);
  return (path, text) => {
    const read = forms.get(path)?.safeParse(parsed(text));
    if (read?.success === true) return ok({path, leases: [], ttlMs: 0, writes: [], ...read.data});
    const issue = read?.error.issues[0];
    const why = issue === undefined ? '' : `: ${issue.path.join('.') || 'body'}: ${issue.message}`;
    return err(`${unlistedRequest}${why.slice(0, 200)}`);
  };
}
