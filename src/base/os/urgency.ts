/**
 * Lets the daemon and the guard run in time on a busy machine. It is no field of `system`, because
 * the daemon needs it before it loads anything else.
 */

import {takePrecedence} from './linux/cpu-priority.ts';
import {hardenGuard, hurryDaemon} from './linux/urgency.ts';
import {takeTopPriority} from './niceness.ts';
import {platform} from './platform.ts';

interface Urgency {
  /** `load` must start no program. */
  hurryDaemon<Loaded>(load: () => Promise<Loaded>): Promise<Loaded>;
  /** True if the daemon's session now gets more of the CPU than others. */
  takePrecedence(): boolean;
  /** Afterwards the guard must start programs only through `asOrdinary`. */
  hardenGuard(): Promise<void>;
}

const byNiceness: Urgency = {
  hurryDaemon: (load) => load(),
  takePrecedence: () => false,
  hardenGuard: async () => takeTopPriority(),
};

export const urgency: Urgency =
  platform === 'linux' ? {hurryDaemon, takePrecedence, hardenGuard} : byNiceness;
