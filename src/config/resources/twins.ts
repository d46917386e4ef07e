/** Only one section may run the launchers of a service. */

import type {Report} from '../findings/findings.ts';
import type {ResourceConfig} from '../../drivers/types.ts';

export function reportTwins(resources: readonly ResourceConfig[], report: Report): void {
  const withLaunchers = resources.filter((one) => one.type === 'app' && one.launchers !== null);
  const [first, ...others] = withLaunchers;
  for (const {rid, place} of others) {
    const message =
      `${first!.rid} and ${rid} would both run the scripts in the folder SERVICE.d, ` +
      'but only one section is allowed to run them';
    report(
      'HA_CONF_LAUNCHERS_TWICE',
      place,
      message,
      `Give ${rid} its own script with the key "script", or remove ${first!.rid}.`,
    );
  }
}
