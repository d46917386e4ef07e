/** The cgroups of this process. Each method reads small files, and changes nothing. */

/** How the processes of services are tracked, and without cgroups why. */
export type Tracking =
  | {readonly way: 'cgroup2' | 'cgroup1'; readonly group: string}
  | {
      readonly way: 'marks';
      readonly reason: 'unsupported' | 'not-mounted' | 'read-only' | 'not-permitted';
      readonly detail: string;
    };

export interface OwnCgroups {
  /** With `pid`: as that process finds it, with a directory that leads through its mounts. */
  tracking(pid?: number): Tracking;
  /** A text with the paths of its groups. Empty if they are unknown. */
  paths(): string;
  /** Names its process namespace. Empty if that is unknown. */
  namespace(): string;
}
