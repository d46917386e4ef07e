/** What `ha check` says of leases: what prevents the short one, and the cost of a bucket. */

import {someOf} from '../../base/common/plural.ts';
import {allowsShortLease} from '../../config/times/guard-hold.ts';
import {leasesOf} from '../../config/times/inequalities.ts';
import {shortObstacle} from '../../config/times/short-lease.ts';
import type {ClusterConfig} from '../../config/types.ts';
import type {NodeName} from '../../base/common/ids.ts';
import {blank, type Line} from '../../operator/status/lines.ts';
import type {BucketReport} from '../config/bucket-check.ts';
import {labelled} from './check-lines.ts';

export function shortLeaseLines(
  config: ClusterConfig,
  weak: ReadonlySet<NodeName>,
): readonly Line[] {
  if (config.lease === 'long' || leasesOf(config).length === 0) return [];
  const text = limitText(config, weak);
  return text === null ? [] : [blank, ...labelled('note', 'plain', text)];
}

function limitText(config: ClusterConfig, weak: ReadonlySet<NodeName>): string | null {
  const obstacle = shortObstacle(config);
  if (obstacle !== null) return `The nodes cannot use the short lease, because ${obstacle}.`;
  const long = config.services.filter((one) => !allowsShortLease(config, one, weak));
  if (long.length === 0) return null;
  const names = someOf(long.map(({name}) => name));
  return `${names} cannot be suspended, so its node uses the long lease for all services.`;
}

export function bucketLines(reports: readonly BucketReport[]): readonly Line[] {
  const millions = (count: number): string => `${(count / 1e6).toFixed(1)} million`;
  return reports.flatMap((report) => {
    const {id, fault, heedsIfMatch, writesPerMonth, readsPerMonth} = report;
    const counts = `${millions(writesPerMonth)} writes and ${millions(readsPerMonth)} reads`;
    const late = heedsIfMatch
      ? ''
      : ' The store ignores If-Match, so it cannot grant a lease for one minute after a write ' +
        'that got no response.';
    const works = `The bucket of ${id} works. The cluster makes about ${counts} a month.${late}`;
    const trouble = `The bucket of ${id} does not work: ${fault}.`;
    const fails = `${trouble} The forecast below assumes that it does.`;
    const versions =
      `The bucket of ${id} has versioning enabled, so it keeps every write: about ` +
      `${millions(writesPerMonth)} old versions a month, which the store may charge for. ` +
      'Suspend versioning, or add a lifecycle rule that deletes noncurrent versions after one day.';
    return [
      blank,
      ...(fault === null ? labelled('note', 'plain', works) : labelled('fails', 'bad', fails)),
      ...(report.keepsVersions === true ? labelled('warning', 'warn', versions) : []),
    ];
  });
}
