/** Asks systemd about the units that the configured resources use. */

import {run} from '../../base/host/run.ts';
import type {UnitFact} from '../check/host-facts.ts';
import {readUnitFacts, unitProperties} from '../../drivers/app/systemd/config/check-host.ts';

/**
 * Returns what systemd reports about the units. Returns undefined if systemd does not run here or
 * does not answer. The units are then not checked.
 */
export async function unitFacts(
  units: readonly string[],
  {deadlineMs, systemctl = 'systemctl'}: {deadlineMs: number; systemctl?: string},
): Promise<ReadonlyMap<string, UnitFact> | undefined> {
  const property = `--property=${unitProperties.join(',')}`;
  const argv = [systemctl, 'show', '--no-pager', property, '--', ...units];
  const environment = {SYSTEMD_PAGER: '', SYSTEMD_COLORS: '0'};
  const result = await run({argv, deadlineMs, environment});
  if (result.kind !== 'exited' || result.code !== 0) return undefined;
  return readUnitFacts(units, result.stdout);
}
