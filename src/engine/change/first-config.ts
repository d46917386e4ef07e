/** Chooses the configuration with which a daemon starts if its files were changed meanwhile. */

import type {ClusterConfig} from '../../config/types.ts';
import type {DurableFacts} from '../../state/saved-state.ts';

interface Start {
  readonly files: Pick<ClusterConfig, 'digest'>;
  /** The configuration that was last in force on this node. */
  readonly accepted: Pick<ClusterConfig, 'digest'>;
  readonly facts: DurableFacts;
  readonly bootId: string;
}

/**
 * - `same`: the files are in force.
 * - `propose`: a service may run here, and the other nodes judge it by the accepted configuration.
 *   So that stays in force, and the files are proposed.
 * - `try`: nothing runs here, and the old links and disks may be gone. The daemon uses the files,
 *   starts nothing until the other nodes have them too, and goes back if they use the old ones.
 */
export function firstConfig({files, accepted, facts, bootId}: Start): 'same' | 'propose' | 'try' {
  if (files.digest === accepted.digest || files.digest === facts.node.configDigest) return 'same';
  const mayRun = [...facts.services.values()].some(
    (one) => one.bootId === bootId && (one.lastAction === 'started' || one.underWay !== null),
  );
  return mayRun ? 'propose' : 'try';
}
