/**
 * Lets the daemon and the guard run in time on a busy machine. It is no field of `system`, because
 * the daemon needs it before it loads anything else.
 */

import {takePrecedence} from './linux/cpu-priority.ts';
import {hardenGuard, hurryDaemon, releaseMemory, trimRegularly} from './linux/urgency.ts';
import {hurryProcess, takeTopPriority} from './niceness.ts';
import {platform} from './platform.ts';

interface Urgency {
  /** A program that `load` starts inherits the priority. */
  hurryDaemon<Loaded>(load: () => Promise<Loaded>): Promise<Loaded>;
  /** True if the daemon's session now gets more of the CPU than others. */
  takePrecedence(): boolean;
  /** Lets a child that has just begun, and what it starts, come before ordinary work. */
  hurryCheck(pid: number): void;
  /** Afterwards the guard must start programs only through `asOrdinary`. */
  hardenGuard(): Promise<void>;
  /** Gives back the memory that only the start needed. The process stands still meanwhile. */
  releaseMemory(): Promise<void>;
  /** From now on, gives back the memory that the C library has freed but would otherwise keep. */
  trimRegularly(): Promise<void>;
}

const byNiceness: Urgency = {
  hurryDaemon: (load) => load(),
  takePrecedence: () => false,
  hurryCheck: hurryProcess,
  hardenGuard: async () => takeTopPriority(),
  releaseMemory: async () => globalThis.gc?.(),
  trimRegularly: async () => undefined,
};

function hurryCheck(pid: number): void {
  hurryProcess(pid);
  takePrecedence(`/proc/${pid}`, pid);
}

export const urgency: Urgency =
  platform === 'linux'
    ? {hurryDaemon, takePrecedence, hurryCheck, hardenGuard, releaseMemory, trimRegularly}
    : byNiceness;
