/** Checks the NFS shares of a host that exports with mountd. */

import {exportLines} from '../../../../base/common/mountd-exports.ts';
import type {Report} from '../../../../config/findings/findings.ts';
import type {HostFacts} from '../../../../config/host-facts.ts';
import type {ResourceBase} from '../../../../config/declare/base.ts';

export function checkNfsHost(
  shares: readonly (ResourceBase & Parameters<typeof exportLines>[0])[],
  {platform, mountd}: HostFacts,
  report: Report,
): void {
  if (platform !== 'freebsd') return;
  for (const share of shares) {
    const lines = exportLines(share);
    if (lines.ok) continue;
    const message = `${share.rid} cannot work on FreeBSD: ${lines.error}`;
    report('HA_CONF_SYSTEM_LACKS', share.place, message, 'Change "opts" or "path".');
  }
  const [first] = shares;
  if (first === undefined || mountd === undefined) return;
  const message = `${first.rid} cannot start on this host: ${mountd.fault}`;
  report('HA_CONF_MOUNTD', first.place, message, mountd.hint);
}
