/**
 * The interface between the iSCSI share driver and the supported iSCSI servers: how to read a
 * server's state, and which commands change it. Each server implements it in a separate file.
 */

import type {IscsiShare, LunIdentity} from './type.ts';

export interface Unit {
  readonly lun: number;
  /**
   * The device path as it was given to the iSCSI server. It is not resolved, so the same device can
   * appear under different paths.
   */
  readonly device: string;
  /**
   * The NAA identifier of the disk: 32 hexadecimal digits in lower case. Null if only a client can
   * read it.
   */
  readonly naa: string | null;
  readonly isOnline: boolean;
}

export interface Target {
  readonly iqn: string;
  readonly units: readonly Unit[];
  /** The clients that can log in: addresses and names, or `ALL`. */
  readonly clients: readonly string[];
}

/** The state of an iSCSI server. Each server's module extends this with its own fields. */
export interface Seen {
  readonly targets: readonly Target[];
}

export interface Portal {
  readonly host: string;
  readonly port: number;
}

export interface Command {
  readonly argv: readonly string[];
  /** The command's standard input. Other users can not read it, so it is used for secrets. */
  readonly input?: string;
  /**
   * True if an argument contains a secret, so the command must not be logged. Some programs accept
   * a secret only as an argument.
   */
  readonly isSecret?: true;
  /** True if a failure of the command is ignored, because there may be nothing to do. */
  readonly mayFail?: true;
  /** The command to run if `argv` fails. */
  readonly orElse?: readonly string[];
}

/** The functions with which an iSCSI server's module queries this host. */
export interface Look {
  /**
   * Runs a query and returns its output. Some commands fail when there is nothing to list: if the
   * error message matches the regular expression passed as `nothing`, the result is an empty
   * string. Any other failure throws.
   */
  ask(argv: readonly string[], nothing?: RegExp): Promise<string>;
  /** A prefix for all paths on this host. Tests set it. */
  readonly root: string;
}

/**
 * The login data for a new target. `guest` is the temporary initiator name with which ha checks the
 * disk's identity, before the real clients get access.
 */
export interface Guests {
  readonly guest: string;
  /** The secret with which clients log in. Null if they need none. */
  readonly secret: string | null;
}

export interface TargetServer<Own extends Seen = Seen> {
  /**
   * The identity fields that can not be configured on this iSCSI server, because the server
   * generates their values. The identity check skips them.
   */
  readonly isSilentOn?: readonly (keyof LunIdentity)[];
  /**
   * The identity fields that this server can report as empty, if the disk was set up by a program
   * other than ha. The identity check skips such a field if it is empty.
   */
  readonly mayLack?: readonly (keyof LunIdentity)[];
  /**
   * Names a feature that this disk needs and the server lacks. The text completes the message "this
   * host's iSCSI server does not support ...". Null if nothing is lacking.
   */
  lacks(share: IscsiShare, seen: Own): string | null;
  look(at: Look, share: IscsiShare): Promise<Own>;
  /** The address at which this host can reach the disk. */
  portal(at: Look, share: IscsiShare): Promise<Portal>;
  /**
   * Returns the commands that create the target. Until the commands from `open` have run, only one
   * temporary initiator can log in, without a secret. `guest` is its name.
   */
  setUp(share: IscsiShare, seen: Own, guest: string): readonly Command[];
  /** Gives access to the clients, and removes `guest`. */
  open(share: IscsiShare, seen: Own, guests: Guests): readonly Command[];
  /** Removes all parts of the target, even if it is incomplete. */
  drop(share: IscsiShare, seen: Own): readonly Command[];
}

/**
 * Parses a portal address such as `192.0.2.1`, `192.0.2.1:3260` or `[2001:db8::1]:3260`. The
 * wildcard addresses `0.0.0.0` and `::` are replaced by the loopback address.
 */
export function portalOf(text: string): Portal {
  const [, inner, plain = '', port = '3260'] = /^(?:\[(.+)\]|([^:]+))(?::(\d+))?$/.exec(text) ?? [];
  const host = inner ?? plain;
  const own: Readonly<Record<string, string>> = {'0.0.0.0': '127.0.0.1', '::': '::1'};
  return {host: own[host] ?? host, port: Number(port)};
}

/** The prefix of the initiator names with which ha logs in to check the identity of a disk. */
export const guestStem = 'iqn.2026-01.org.understudy:';
export const guestPattern = /^iqn\.2026-01\.org\.understudy:[\da-f]{16}$/;

export const isName = (client: string): boolean => /^(?:iqn|eui)\./i.test(client);

/**
 * Returns an error text if a client is configured by IP address, otherwise null. Used for iSCSI
 * servers that identify clients only by initiator name.
 */
export function onlyNames({clients}: IscsiShare): string | null {
  const odd = clients.find((client) => client !== 'ALL' && !isName(client));
  return odd === undefined ? null : `identifying a client by its address (clients: ${odd})`;
}
