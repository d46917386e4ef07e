/** What the drivers of all kinds of copies share when they are asked whether they are ready. */

import type {DriverContext} from '../../failover/types.ts';
import type {LastRun} from '../../base/common/copy-readiness.ts';
import type {DriverHost} from './call.ts';

type Host = Pick<DriverHost, 'node' | 'lastRun'>;
type Asked = Pick<DriverContext, 'service'>;

export function lastRunOf({lastRun}: Pick<Host, 'lastRun'>, {service}: Asked): LastRun | null {
  return lastRun?.((service.current ?? service).name) ?? null;
}

/** A copy that follows every write gets this long to connect after a start or a boot, ms. */
const connectMs = 20_000;

/** True if the service has been up for so long that such a copy should be connected. */
export function isDueToFollow(run: LastRun | null): boolean {
  return (run?.upMs ?? 0) >= connectMs;
}
