/** What a daemon is given at its start. */

import type {ClusterConfig} from '../config/types.ts';
import type {Log} from './log/log.ts';
import type {Boundary} from './process/boundary.ts';
import type {DaemonOptions} from './process/options.ts';
import type {DaemonIdentity} from './requests/daemon-view.ts';
import type {BothClocks} from './saved-state/facts-format.ts';
import type {Prepared} from './start/prepare.ts';
import type {ServiceManager} from './start/service-manager.ts';

export interface DaemonSetup {
  readonly options: DaemonOptions;
  readonly prepared: Prepared;
  readonly log: Log;
  /** Gives the log the format of this configuration. */
  readonly formatLog: (config: ClusterConfig) => void;
  readonly manager: ServiceManager;
  readonly identity: DaemonIdentity;
  readonly clocks: () => BothClocks;
  readonly boundary: Pick<Boundary, 'faultCount'>;
  /** Called when the daemon has shut down and the process can exit. */
  readonly onEnd: (code: number) => void;
}
