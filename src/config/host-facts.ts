/**
 * Facts collected on this host about the files, devices and programs that the configuration names.
 */

import type {FenceSeconds} from '../base/common/fence-seconds.ts';
import type {ForeignWriter} from '../base/common/foreign-writer.ts';
import type {Lack} from '../base/common/lack.ts';
import type {OcfMetadata} from './read/ocf-metadata.ts';

/** What this host reports about a fence agent or command. */
export interface FenceProgramFact {
  /** Why the agent or command can not run. Empty if it can. */
  readonly fault: string;
  /** The parameters in the agent's metadata. Null if the agent was not asked or did not answer. */
  readonly parameters: readonly string[] | null;
  /**
   * The reason why this agent can not prove that a node is off, as its metadata shows. Empty if the
   * agent can prove it. Absent if the metadata was not requested.
   */
  readonly unfit?: string;
  /** The agent's default timeouts. Absent if they are unknown. */
  readonly seconds?: FenceSeconds;
  /** Set if the agent calls ipmitool, and this host lacks it. */
  readonly lacksIpmitool?: true;
}

/** A problem with a file from which a resource reads an environment variable. */
export interface StoredFact {
  readonly isMissing: boolean;
  readonly text: string;
}

export type DeviceFact = {
  readonly blockBytes: number;
  readonly bytes: number;
  /** Set for a file on NFS, if this system can not read it past its cache. */
  readonly isCached?: true;
} | null;

/** A rule of devd.conf(5) for events of CARP. */
export interface DevdRule {
  readonly file: string;
  readonly line: number;
  readonly action: string;
  /** The texts of the files that the action names, by path. */
  readonly scripts: ReadonlyMap<string, string>;
}

export interface HostFacts {
  readonly nodeName: string;
  /** The platform as Node.js names it: `linux`, `freebsd`. Absent means `linux`. */
  readonly platform?: string;
  /** The operating system, and what it can not do. Absent if this was not checked. */
  readonly system?: {readonly title: string; readonly lacks: readonly Lack[]};
  /** Mode bits and size of secret.key; null: the file is missing. */
  readonly secret: {
    readonly mode: number;
    readonly bytes: number;
    readonly isLink: boolean;
    /** Why the file can not be read. Absent if it was read, or if this was not checked. */
    readonly fault?: string;
    /** True if the key is a known example or was typed by hand. Absent if this was not checked. */
    readonly isSample?: boolean;
    /**
     * True if the content is not a valid key file, which holds one or two keys. Absent if this was
     * not checked.
     */
    readonly isMalformed?: boolean;
  } | null;
  /**
   * Configuration files and scripts that another user can change, by path. Each value says who can
   * change the file, and has a command that fixes the permissions. Absent if this was not checked.
   */
  readonly writers?: ReadonlyMap<string, ForeignWriter>;
  /**
   * Maps each device to its logical block size and total size in bytes, or to null if the device
   * can not be opened.
   */
  readonly devices: ReadonlyMap<string, DeviceFact>;
  /**
   * This node's watchdog device. Its `kind` is `other` if the path exists but is not a character
   * device. Absent if this was not checked.
   */
  readonly watchdog?: {
    readonly kind: 'device' | 'other' | 'missing';
    /** Why this operating system has no watchdog. */
    readonly lack?: string;
    /** True on a virtual machine; null: not known. */
    readonly isVirtual: boolean | null;
    /** The watchdog driver's name. Absent if it can not be read without opening the device. */
    readonly identity?: string;
    /**
     * What /sys reports about the watchdog driver. Absent if this can not be read without opening
     * the device.
     */
    readonly driver?: {
      readonly options: number | null;
      readonly nowayout: boolean | null;
      readonly action: string | null;
      /** Shortest and longest timeout that the driver accepts; 0: no limit. */
      readonly limitsMs: readonly [number, number];
    };
  };
  /**
   * Maps the path of each witness credential file to its mode bits, or to null if the file can not
   * be read. Absent if this was not checked.
   */
  readonly credentials?: ReadonlyMap<string, {readonly mode: number} | null>;
  /** Interfaces of this host; null: not known. */
  readonly interfaces: readonly string[] | null;
  /** One address of each working interface, IPv4 if it has one. Absent if this was not checked. */
  readonly addresses?: ReadonlyMap<string, string>;
  /**
   * Maps the path of each script to its fault, such as `missing` or `not executable`. A script
   * without a fault maps to the empty string.
   */
  readonly scripts: ReadonlyMap<string, string>;
  /**
   * Maps each program that a resource uses to the reason why the program can not run, or to an
   * empty string if it can. The map is absent if the programs were not checked.
   */
  readonly programs?: ReadonlyMap<string, string>;
  /**
   * Maps the `launchKey` of each command to the reason why the command can not start. The reason is
   * an empty string if the command can start. The map is absent if the commands were not checked.
   */
  readonly launches?: ReadonlyMap<string, string>;
  /**
   * Problems with the files from which resources read environment variables. The keys of the map
   * come from the function `storedKey`. Absent if the files were not checked.
   */
  readonly stored?: ReadonlyMap<string, StoredFact>;
  /** Resource agents by `PROVIDER/NAME`. Absent: not checked. */
  readonly agents?: ReadonlyMap<string, AgentFact>;
  /** What the paths and host names of things resolve to. Absent: not checked. */
  readonly aliases?: ReadonlyMap<string, readonly string[]>;
  /** The host name. Absent: the same as the node name. */
  readonly hostName?: string;
  /**
   * The configuration files of other programs, by path. The value is the text of the file, or the
   * reason why the file can not be read. Absent if this was not checked.
   */
  readonly texts?: ReadonlyMap<string, string | {readonly failure: string}>;
  /** Why the mountd of FreeBSD can not export for us. Absent if it can, or was not asked. */
  readonly mountd?: {readonly fault: string; readonly hint: string};
  /** Why this host can not hold clients back. Absent if it can, or was not asked. */
  readonly holdObstacle?: string;
  /** By interface: who would remove its service addresses. Absent if that was not looked at. */
  readonly addressRemovers?: ReadonlyMap<string, {readonly manager: string; readonly hint: string}>;
  /** The rules of devd for CARP. Absent if no resource uses HAST. */
  readonly devdRules?: readonly DevdRule[];
  /** The output of drbdadm for each DRBD resource. Absent if drbdadm was not called. */
  readonly drbd?: ReadonlyMap<string, string>;
  /** The files of each PostgreSQL server, by its data directory. Absent: not checked. */
  readonly databases?: ReadonlyMap<string, DatabaseFact>;
  /** The state of each systemd unit, by name. Absent if systemd was not queried. */
  readonly units?: ReadonlyMap<string, UnitFact>;
  /** Fence agents and commands. Absent: not checked. */
  readonly fencePrograms?: ReadonlyMap<string, FenceProgramFact>;
  /** Mode bits of password files; null: the file is missing. Absent: not checked. */
  readonly passwordFiles?: ReadonlyMap<string, number | null>;
  /** Mode bits of cluster.conf. Absent: not checked. */
  readonly clusterFileMode?: number;
}

export interface DatabaseFact {
  /** The settings in its files. Of several with one name the last counts. */
  readonly entries: readonly Readonly<{name: string; value: string; file: string; line: number}>[];
  /** The settings that would change when ha adopts the server. Absent if there are none. */
  readonly changes?: readonly Readonly<
    {name: string; isAccepted: boolean} & Record<'before' | 'after' | 'file', string | null>
  >[];
  /** Why PostgreSQL refuses these files. Null if it does not, or was not asked. */
  readonly loading: string | null;
  /** The texts of the files that the service names. One that can not be read is absent. */
  readonly carried?: Readonly<Partial<Record<'settings' | 'hba' | 'ident', string>>>;
  /** Its pg_hba.conf. */
  readonly admission: {readonly file: string; readonly text: string} | null;
  /** The major version of the data. Null if there is none. */
  readonly major: number | null;
  readonly programsMajor: number | null;
  /** True if its last start was by ha. */
  readonly hasRun: boolean;
  /** True if Debian's start.conf keeps it from a start at boot. */
  readonly isManual: boolean;
  readonly tablespaces: readonly Readonly<{link: string; target: string; exists: boolean}>[];
  /** The faults of the database's directories. Absent if they were not tried. */
  readonly places?: readonly DatabaseFault[];
  /** What is wrong with the file of the password. */
  readonly password: {readonly text: string; readonly isMissing: boolean} | null;
}

/** A problem with the set-up of a database, and its remedy. */
export interface DatabaseFault {
  readonly message: string;
  readonly hint: string;
  /** Set if the service cannot work with this fault. */
  readonly isFatal?: true;
}

/** One unit, as `systemctl show` reports it. */
export interface UnitFact {
  /**
   * Whether systemd could load the unit: `loaded`, `not-found`, `masked`, `error`, `bad-setting`.
   */
  readonly load: string;
  /**
   * Whether the unit starts at boot: `enabled`, `static`, `disabled`, `masked` and others. Empty if
   * the unit has no file.
   */
  readonly file: string;
  /** The value of `Type=` in a systemd service. */
  readonly type: string;
  readonly remains: boolean;
  /** TimeoutStartSec= and TimeoutStopSec=; null: no timeout, or not known. */
  readonly startMs: number | null;
  readonly stopMs: number | null;
}

/** What the host reports about one agent. */
export interface AgentFact {
  /** Why the agent can not run. Empty if it can. */
  readonly fault: string;
  /** The metadata of the agent. Null if the agent was not asked, or gave none. */
  readonly metadata: OcfMetadata | null;
  /** Why the agent gave no metadata. Empty if there was no error. */
  readonly metadataFault: string;
  /** The programs of Pacemaker that its text calls. Absent if it was not read. */
  readonly pacemakerCalls?: readonly string[];
}
