/** The processes of a service on one node, as `ha status SVC` shows them. */

export interface ServiceProcesses {
  readonly node: string;
  /** How many there are. `list` has only the first of them. */
  readonly count: number;
  readonly list: readonly ProcessView[];
  /** For each resource whose processes could not be listed, why. */
  readonly faults: readonly string[];
  /** Why the node has no cgroups, so that `list` may lack processes. Absent if it has them. */
  readonly noCgroups?: string;
}

export interface ProcessView {
  readonly rid: string;
  readonly pid: number;
  /** The name of the program. Its arguments are left out, because they may be secret. */
  readonly name: string;
  /** Its CPU time, with that of the children that it has waited for. */
  readonly cpuMs: number | null;
  /** Its resident memory, including what it shares with other processes. */
  readonly memoryBytes: number | null;
}
