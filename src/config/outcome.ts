/** The result of reading the configuration. */

import type {Inequality} from './times/inequalities.ts';
import type {Finding} from './findings/place.ts';
import type {ClusterConfig} from './types.ts';

/**
 * The result of reading the configuration directory. `config` is null if one of the findings is an
 * error.
 */
export interface ConfigOutcome {
  readonly config: ClusterConfig | null;
  readonly findings: readonly Finding[];
  /**
   * All timing rules with their numbers, even if the configuration is refused. `slackMs` says by
   * how much a rule holds or fails.
   */
  readonly inequalities: readonly Inequality[];
}
