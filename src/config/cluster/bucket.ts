/** `[hb#N]` with `type = bucket`: a heartbeat disk whose slots are objects of an S3 store. */

import {diskId, nodeName} from '../../base/common/ids.ts';
import type {Report} from '../findings/findings.ts';
import {slotBlocksMax} from '../findings/limits.ts';
import {diskKeys} from '../keys.ts';
import {key} from '../read/key.ts';
import type {Section} from '../section/section.ts';
import type {DiskConfig} from '../types.ts';
import {diskConfig} from './disk-lease.ts';
import type {DiskDraft} from './drafts.ts';

export const bucketKeys = {
  type: diskKeys.type,
  url: key.word(
    'The URL of the bucket, including a directory that only this cluster uses: ' +
      '`https://STORE/BUCKET/FOLDER` or `https://BUCKET.STORE/FOLDER`.',
    {agree: true},
  ),
  region: key.word('The region for which requests are signed.', {
    otherwise: 'the region in an AWS URL, otherwise `us-east-1`',
  }),
  credentials_file: key.path(
    'A file with mode 0600 that contains the access key ID and the secret key.',
    {},
  ),
  credentials_command: key.command(
    'A command that prints the credentials, as an alternative to `credentials_file`.',
    {pathOnly: true},
  ),
  ca_file: key.path("The CA certificates with which the store's certificate is verified.", {
    otherwise: "the system's CA certificates",
  }),
  io: key.duration('The longest time that one request may take (D).', {
    range: ['50ms', '1m'],
    otherwise: '1s',
    agree: true,
  }),
  renew: key.duration(
    'The interval between two lease renewals (R). Each renewal is a write, for which the ' +
      'provider may charge.',
    {range: ['50ms', '5m'], otherwise: '5 x io', agree: true},
  ),
  lease: diskKeys.lease,
  dead: diskKeys.dead,
} as const;

const ioMsDefault = 1_000;

/** Null if it can be used. It never quotes the text, which may have a password in it. */
export function bucketUrlFault(url: string): string | null {
  if (/^https?:\/\/(?:[\w.-]+|\[[\da-f:]+\])(?::\d{1,5})?(?:\/[\w-][\w.-]*)*\/?$/i.test(url))
    return Number(/:(\d+)(?:\/|$)/.exec(url)?.[1] ?? 0) < 65_536 ? null : 'has no valid port';
  if (/[@?]/.test(url)) return 'must have no credentials and no "?" in it';
  return /^https?:/i.test(url)
    ? 'may have only letters, digits, ".", "-" and "_" in its names'
    : 'must begin with https:// and the name of the store';
}

interface Scope {
  readonly nodes: readonly string[];
  readonly report: Report;
  readonly clockErrorRatio: number;
}

export function readBucket(
  name: string,
  values: Section<typeof bucketKeys>,
  {nodes, report, clockErrorRatio}: Scope,
): readonly DiskDraft[] {
  const {place} = values;
  const example = 'Write url = https://STORE/BUCKET/FOLDER.';
  if (!values.has('url'))
    report('HA_CONF_MISSING_KEY', place, `[${name}] lacks the key "url"`, example);
  if (values.has('credentials_file') === values.has('credentials_command')) {
    const message = `[${name}] needs either "credentials_file" or "credentials_command"`;
    report('HA_CONF_MISSING_KEY', place, message, 'Write credentials_file = /etc/ha/bucket.key.');
    return [];
  }
  const url = values.get('url');
  const fault = url === null ? null : bucketUrlFault(url);
  if (fault !== null)
    report('HA_CONF_BAD_VALUE', values.placeOf('url'), `the URL ${fault}`, example);
  const [credentialsFile, credentialsCommand] = [
    values.get('credentials_file'),
    values.get('credentials_command'),
  ];
  if (url === null || fault !== null || (credentialsFile ?? credentialsCommand) === null) return [];
  const each = <Value>(valueOf: (rank: number) => Value) =>
    new Map(nodes.map((node, rank) => [nodeName(node), valueOf(rank)]));
  const ioMs = values.get('io') ?? ioMsDefault;
  const device = each(() => url.replace(/\/$/, ''));
  const disk = diskConfig(
    {id: diskId(name), device, slotBlock: each((rank) => rank * slotBlocksMax), place},
    {
      ioMs,
      renewMs: values.get('renew') ?? 5 * ioMs,
      leaseMs: values.get('lease'),
      deadMs: values.get('dead'),
      slotBlocks: slotBlocksMax,
    },
    clockErrorRatio,
  );
  const region = values.get('region') ?? regionIn(url);
  const bucket = {region, credentialsFile, credentialsCommand, caFile: values.get('ca_file')};
  return [{config: {...disk, bucket}, places: each(() => values.placeOf('url'))}];
}

export function regionIn(url: string): string {
  const [, region] =
    /\bs3(?:\.dualstack)?[.-]([a-z]{2}(?:-[a-z]+)+-\d+)\.amazonaws\.com\b/.exec(url) ?? [];
  return region ?? 'us-east-1';
}

/** The files that a bucket needs, and the program that prints its credentials. */
export function bucketFiles({
  bucket,
}: DiskConfig): Record<'secrets' | 'scripts', readonly string[]> {
  const secrets = [bucket?.credentialsFile ?? [], bucket?.caFile ?? []].flat();
  return {secrets, scripts: bucket?.credentialsCommand?.slice(0, 1) ?? []};
}
