/** Trials of what the configuration names: the drivers' own probes, and the arrays. */

import type {ClusterConfig} from '../../config/types.ts';
import {loadDrivers} from '../../drivers/load.ts';
import {createRegistry} from '../../drivers/registry.ts';
import type {NodeName} from '../../base/common/ids.ts';
import {askReplica} from './replicas.ts';
import {type Subject, contextOf, verdict, type Trial, type Verdict} from './trial.ts';

/** The probes of these types only read, and run no script of the user. */
const probed = /^(?:ip|fs|app\.systemd|(?:disk|share)\..+)$/;
/** With these codes the driver has understood the answer: the resource itself has a fault. */
const understood = new Set(['mismatch', 'busy', 'degraded', 'diverged', 'held-elsewhere']);

async function probe({node, service, resource}: Subject): Promise<Verdict> {
  await loadDrivers([resource]);
  const driver = createRegistry({node}).driverFor(resource);
  const {state, code = '', unfit, detail} = await driver.probe(resource, contextOf(service));
  const isRead = state !== 'unknown' || understood.has(code) || unfit === true;
  return verdict(isRead, `${state}: ${detail}`);
}

function trialOf(subject: Subject, isFreebsd: boolean): Trial {
  const {service, resource} = subject;
  const isProbed = probed.test(resource.type) || (resource.type === 'ip.carp' && isFreebsd);
  return {
    name: `${service.name} ${resource.rid}`,
    expected: `an answer from which the driver ${resource.type} can tell the state`,
    async attempt(calls) {
      const replica = askReplica(subject, calls);
      if (replica !== null) return replica;
      if (isProbed && !resource.encap) return probe(subject);
      return ['not-tried', `the check of this ${resource.type} may do more than read`];
    },
  };
}

/** `root` is a prefix for the paths in /sys, for tests. */
export function configuredTrials(
  config: ClusterConfig,
  node: NodeName,
  isFreebsd: boolean,
  root = '',
): readonly Trial[] {
  return config.services
    .filter(({nodes, drpnodes}) => nodes.includes(node) || drpnodes.includes(node))
    .flatMap((service) =>
      service.resources
        .filter(({disabled}) => !disabled)
        .map((resource) => trialOf({config, node, root, service, resource}, isFreebsd)),
    );
}
