/** Lets PostgreSQL on this node check the files that a change brings for it. */

import type {ServiceChange} from '../../operator/control/apply-types.ts';
import {err, ok, type Result} from '../../base/common/result.ts';
import {refusal, type ApplyPorts, type Refusal} from '../files/ports.ts';
import type {Checked} from './check-staged.ts';

const faultsShown = 10;

/** Returns what the change means for the servers that run here. */
export async function tryDatabases(
  {node, registry}: Pick<ApplyPorts, 'node' | 'registry'>,
  {config, facts}: Checked,
): Promise<Result<readonly ServiceChange[], Refusal>> {
  const asked = config.services
    .filter(({nodes}) => nodes.includes(node))
    .map(async (one) =>
      (await registry.tryFiles(one, facts)).map((tried) => ({...tried, service: one.name})),
    );
  const all = (await Promise.all(asked)).flat();
  const faults = all.flatMap((one) => one.faults).slice(0, faultsShown);
  if (faults.length > 0) return err(refusal('HA_APPLY_INVALID', ...faults));
  return ok(
    all.flatMap(({service, restart}): ServiceChange[] => {
      if (restart === null) return [];
      const reloads = {service, text: 'PostgreSQL reloads its files', isDangerous: false};
      if (restart.length === 0) return [{...reloads, change: 'changed'}];
      const text = `${reloads.text}. To activate ${restart.join(', ')}, run: ha restart ${service}`;
      return [{...reloads, change: 'needs-restart', text}];
    }),
  );
}
