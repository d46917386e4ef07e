/** A place for lines that are typed: a cluster of two nodes with a service, and no daemon. */

import {mkdirSync, writeFileSync} from 'node:fs';
import {Place} from '../cli/cli.ts';
import {webService, withDisk} from '../config/support.ts';
import {secret} from '../daemon/harness.ts';

export function typedSite(): Place {
  const place = new Place();
  const conf = place.env['HA_CONF']!;
  mkdirSync(conf, {mode: 0o700});
  writeFileSync(`${conf}/secret.key`, secret, {mode: 0o600});
  writeFileSync(`${conf}/cluster.conf`, withDisk);
  // Only the forecast for a program that is never replaced has a remedy.
  writeFileSync(`${conf}/web.conf`, `${webService}timeout_fails = no\n`);
  return place;
}
