/** Types for hast.conf(5): the parsed file, and the settings that apply to one node. */

/** Settings that may apply to all resources, to one resource, or to one resource on one node. */
export interface HastSettings {
  readonly replication?: string;
  readonly checksum?: string;
  readonly compression?: string;
  /** The timeout of a connection, in seconds. */
  readonly timeout?: number;
  /** Absolute path of a program that hastd calls when an event happens. */
  readonly exec?: string;
  readonly metaflush?: string;
  /** Name of the device below /dev/hast. */
  readonly name?: string;
  /** The underlying disk, file or volume. */
  readonly local?: string;
}

/** `on NODE { ... }` within a resource. */
export interface HastEnd extends HastSettings {
  readonly node: string;
  readonly line: number;
  /** Address of the other node, or `none`. */
  readonly remote?: string;
  /** The local address from which hastd connects. */
  readonly source?: string;
}

export interface HastSection extends HastSettings {
  readonly name: string;
  readonly resource: string;
  readonly line: number;
  readonly ends: readonly HastEnd[];
}

export interface HastConf {
  readonly defaults: HastSettings;
  readonly resources: readonly HastSection[];
}

/** One resource with the settings for one node. */
export interface HastResource {
  readonly resource: string;
  /** The line of its section. */
  readonly line: number;
  /** The name of the device below /dev/hast. The device exists only on the primary. */
  readonly device: string;
  readonly local: string;
  /** The address of the other node. Null if there is none. */
  readonly remote: string | null;
  /**
   * How hastd replicates writes. Null for the default of the installed hastd: `memsync` since
   * FreeBSD 10, and `fullsync` before.
   */
  readonly replication: string | null;
  /** The program that hastd calls when an event happens. Null if there is none. */
  readonly exec: string | null;
}
