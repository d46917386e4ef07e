/**
 * How the guard ends a resource without its driver (docs/safety.md). A kill target is plain data,
 * made while the resource runs, so that the last steps need neither the daemon nor the
 * configuration.
 */

export interface KillTarget {
  readonly addresses?: readonly HeldAddress[];
  /**
   * Orders to another manager, such as systemd. Each has an absolute path or a name in our fixed
   * PATH, and must exit with 0.
   */
  readonly commands?: readonly (readonly string[])[];
  /** Killed with SIGKILL. */
  readonly processes?: readonly ProcessSet[];
  /** True if nothing of the resource is left after these steps. */
  readonly isWhole: boolean;
  /** It is whole only while these are in its cgroups. A restart from outside replaces them. */
  readonly mains?: readonly ProcessId[];
  /**
   * How the resource is suspended. Only a whole kill target has it, and without it that can not be
   * done.
   * - `freeze`: its processes are frozen, and its addresses removed. The commands are for the kill.
   * - `end`: by the steps above. Its ordinary start brings it back at once, and harms no client.
   */
  readonly suspend?: 'freeze' | 'end';
}

export interface HeldAddress {
  /** IPv4 or IPv6, without a prefix. It is removed from every interface that has it. */
  readonly address: string;
}

export type ProcessSet =
  /** The processes of a cgroup and of those below it. `group` is its directory. */
  | {readonly group: string}
  /**
   * Without cgroups: the processes that have all of `marks` (`NAME=VALUE`) in their environment,
   * and those in the session of `leader`.
   */
  | {readonly marks: readonly string[]; readonly leader: Leader | null};

/** The first process of a program. All its other processes are in the same session. */
export interface Leader {
  readonly pid: number;
  /** Start time in ticks since boot. */
  readonly started: number;
  /** The path of the executable that the process was running when it was last checked. */
  readonly exe: string;
}

/** A later process may get the same pid, but not the same start time. */
export type ProcessId = Pick<Leader, 'pid' | 'started'>;

/** The kill target of a resource that the guard can not end. */
export const noKillTarget: KillTarget = {isWhole: false};

/** The kill target of a resource that leaves nothing behind that could write or answer. */
export const emptyKillTarget: KillTarget = {isWhole: true, suspend: 'freeze'};

/** The kill target of a resource that consists of several parts. */
export function joinKillTargets(parts: readonly KillTarget[]): KillTarget {
  const mains = parts.flatMap((part) => part.mains ?? []);
  return {
    addresses: parts.flatMap(({addresses = []}) => addresses),
    commands: parts.flatMap(({commands = []}) => commands),
    processes: parts.flatMap(({processes = []}) => processes),
    isWhole: parts.every(({isWhole}) => isWhole),
    ...(mains.length > 0 && {mains}),
    ...suspensionOf(parts),
  };
}

/** Both ways remove addresses. But a part that is to be frozen must not be killed with another. */
function suspensionOf(parts: readonly KillTarget[]): Pick<KillTarget, 'suspend'> {
  if (parts.some(({suspend}) => suspend === undefined)) return {};
  const busy = parts.filter(({commands = [], processes = []}) => commands[0] ?? processes[0]);
  const ways = new Set((busy.length > 0 ? busy : parts).map(({suspend}) => suspend));
  if (!ways.has('end')) return {suspend: 'freeze'};
  return busy.length > 0 && ways.has('freeze') ? {} : {suspend: 'end'};
}
