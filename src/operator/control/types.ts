/**
 * The control protocol: requests and responses between a client and the daemon, and between the
 * daemons of two nodes.
 *
 * Each message is one line of JSON. A request is answered by any number of `progress` and `event`
 * lines, followed by exactly one `end` line. Before a daemon runs a peer's request that changes
 * something, it asks the peer to confirm that the request is still wanted (`still-asked`).
 */

import type {ApplyRequest} from './apply-types.ts';
import type {PatchRequest} from './parse-patch.ts';
import type {Command} from '../../engine/state/types.ts';
import type {DrillOrder} from '../../base/common/drill.ts';
import type {Hint} from '../../base/common/hint.ts';
import type {FolderStep} from '../../base/common/folder-step.ts';
import type {NodeName, ResourceId, ServiceName} from '../../base/common/ids.ts';
import {limits} from '../../base/common/limit-table.ts';
import type {JobRun} from '../../base/common/schedule/types.ts';
import type {SyncVerb} from '../../base/common/sync-verbs.ts';
import type {TrialOrder} from '../../base/common/trial.ts';

/** The version of the protocol. A request with another version is refused with an error message. */
export const protocolVersion = 1;
/** The longest line of an answer. A longer answer is compressed and sent in several lines. */
export const lineBytesMax = 2 * 1_024 * 1_024;
/** The longest answer before compression. The largest status has about ten million characters. */
export const answerCharsMax = limits.running.answerChars.most;
/**
 * Size limits for a compressed answer: `packedCharsMax` for the whole answer, and `partCharsMax`
 * for each `part` line. The daemon disconnects a client that has too much unread output. These
 * limits keep a single answer below that threshold.
 */
export const packedCharsMax = 5 * 1_024 * 1_024;
export const partCharsMax = 1_024 * 1_024;
/** The longest request line. Requests are small. */
export const requestBytesMax = limits.running.requestBytes.most;

interface RequestBase {
  readonly v: typeof protocolVersion;
  /** The client chooses the id, and each line of the answer repeats it. */
  readonly id: number;
  /**
   * The node that must answer, if the client names one. The local daemon then forwards the request
   * to that node. Null: the local daemon answers, or finds the right node itself.
   */
  readonly node: NodeName | null;
  /**
   * The user who sent the request, such as `root@pts/1`. It is recorded in the journal. If the
   * request comes from another node, this is the name of that node.
   */
  readonly actor: string;
}

export type Request =
  | (RequestBase & {
      readonly op: 'view';
      /**
       * Limits the status to what the client needs:
       * - a service name: that service, with all details;
       * - null: all services, without details;
       * - absent: everything. Daemons of version 0.1 accept only this form.
       */
      readonly about?: string | null;
      /**
       * True if the answer must also have the alarms of the other services. Only used if `about` is
       * the name of a service.
       */
      readonly allAlarms?: boolean;
      /** True if the daemon first fetches the other nodes' readiness checks of that service. */
      readonly withChecks?: boolean;
    })
  /** Returns the readiness checks of the node that answers, by service. Only between daemons. */
  | (RequestBase & {readonly op: 'ready-checks'; readonly services: readonly ServiceName[]})
  /** Returns the processes of a service on the node that answers (`ServiceProcesses`). */
  | (RequestBase & {readonly op: 'processes'; readonly service: ServiceName})
  /** Returns the UUIDs of a service's storage (`StorageIds`). Only between daemons. */
  | (RequestBase & {readonly op: 'storage-ids'; readonly service: ServiceName})
  /** Returns the clients' connections and then their changes, as events. Only between daemons. */
  | (RequestBase & {readonly op: 'connections'})
  /** Returns the hardware addresses of the node that answers. Only between daemons. */
  | (RequestBase & {readonly op: 'hardware'})
  /** Reports what a command would do, without doing it. */
  | (RequestBase & {
      readonly op: 'plan';
      readonly command: Command;
      /**
       * The services that a move would hand to the node that receives this request, in start order.
       * Only used in the dry run of a move, to ask the target node how it would start them.
       * `command` is then a `start` command for the last service in the list.
       */
      readonly handed?: readonly ServiceName[];
    })
  /**
   * Runs a command. The `end` line, which ends the response, is sent when the command has finished.
   * If `wait` is false, that line is sent immediately, with exit code 75 ("still running").
   */
  | (RequestBase & {readonly op: 'command'; readonly command: Command; readonly wait: boolean})
  /**
   * Returns journal records, the oldest first: those stored after `sinceSeq`, then new ones if
   * `follow` is true.
   */
  | (RequestBase & {
      readonly op: 'events';
      readonly service: ServiceName | null;
      readonly sinceSeq: number;
      readonly limit: number;
      readonly follow: boolean;
    })
  /** Runs a task on the node where its service runs. The response ends with the result. */
  | (RequestBase & {
      readonly op: 'run-task';
      readonly service: ServiceName;
      readonly rid: ResourceId;
      /**
       * If false, do not wait for completion: respond immediately with exit code 75, or with an
       * error if the request is refused. Default: true.
       */
      readonly wait?: boolean;
      readonly dryRun?: boolean;
    })
  /** Tells the other nodes that a task has run. Only used between daemons. */
  | (RequestBase & {
      readonly op: 'task-ran';
      readonly service: ServiceName;
      readonly rid: ResourceId;
      readonly run: JobRun;
    })
  /**
   * Runs an action, such as a transfer, on `sync#` resources. The special resource `sync#i0` stands
   * for the service's configuration files.
   */
  | (RequestBase & {
      readonly op: 'sync';
      readonly service: ServiceName;
      readonly verb: SyncVerb;
      /**
       * The resources in the syntax of `--rid`. Null selects every resource that supports the verb.
       */
      readonly rid: string | null;
      /**
       * Overrides safety checks. If true, a service's configuration files are sent even if the
       * service runs on another node, or if the receiver's files are newer. The verbs `revert`,
       * `restore` and, for ZFS, `resync` delete data, so they always require `force`.
       */
      readonly force: boolean;
      readonly dryRun: boolean;
      /**
       * If false, do not wait for completion: respond immediately with exit code 75, or with an
       * error if the request is refused. Default: true.
       */
      readonly wait?: boolean;
    })
  /** Runs `ha dr test` for a service's replicas on the node that receives the request. */
  | (RequestBase &
      TrialOrder & {
        readonly op: 'trial';
        readonly service: ServiceName;
        /**
         * If false, do not wait for completion: respond immediately with exit code 75, or with an
         * error if the request is refused. Default: true.
         */
        readonly wait?: boolean;
      })
  /** Offers a service's configuration files to this node. Only used between daemons. */
  | (RequestBase & {
      readonly op: 'sync-offer';
      readonly service: ServiceName;
      /** The checksum of the files, including their names, modes and contents. */
      readonly sum: string;
      /** When the files were last changed, in ms since 1970 on the sender's clock. */
      readonly changedMs: number;
      /**
       * The checksum that the sender's files had when they were last synchronized, or null if
       * unknown. If the receiver's files still have this checksum, nobody has edited them on the
       * receiver since then. So they are safe to overwrite.
       */
      readonly base: string | null;
      readonly force: boolean;
      readonly dryRun: boolean;
    })
  /** Asks whether this node can receive a transfer now. Only used between daemons. */
  | (RequestBase & {
      readonly op: 'copy-ready';
      readonly service: ServiceName;
      readonly rid: ResourceId;
    })
  /** A step of a copy with rsync. Only used between daemons. */
  | (RequestBase & {
      readonly op: 'copy-folder';
      readonly service: ServiceName;
      readonly rid: ResourceId;
      readonly step: FolderStep;
    })
  /** Tells the receiver that a transfer is complete. */
  | (RequestBase & {
      readonly op: 'copy-done';
      readonly service: ServiceName;
      readonly rid: ResourceId;
      /**
       * The age of the transferred data in ms, at the time this request is sent. An age is sent
       * instead of a timestamp, because the nodes' clocks may differ. Absent if the data is
       * current.
       */
      readonly ageMs?: number;
    })
  /**
   * Returns the ages of the replicas over the last days (`LagTrace`), for one service or for all.
   */
  | (RequestBase & {readonly op: 'copy-lags'; readonly service: ServiceName | null})
  /**
   * Node A asks node B for the checksums of B's service files, one per service. `seen` is a digest
   * of A's own checksums and alarms. If `seen` does not match what B last fetched from A, something
   * has changed on A, so B schedules a new comparison of the files.
   */
  | (RequestBase & {readonly op: 'config-sums'; readonly seen: string})
  /** Returns the files of one service. Only used between daemons. */
  | (RequestBase & {readonly op: 'config-files'; readonly service: ServiceName})
  /**
   * Asks for the keys and values in a service's files, or in the cluster's files if `service` is
   * null. Secrets are masked in a way that still allows comparing them.
   */
  | (RequestBase & {readonly op: 'config-entries'; readonly service: ServiceName | null})
  /**
   * Returns the lines of a service's log whose numbers are higher than `after`. If `after` is null,
   * returns only the number of the last line. Only used between daemons.
   */
  | (RequestBase & {
      readonly op: 'log-part';
      readonly service: ServiceName;
      readonly after: number | null;
      /** How long to wait for the first line, ms. */
      readonly waitMs: number;
    })
  /**
   * Asks a node for its public SSH keys (`SshKeys`). The asking node needs these keys to let that
   * node log in.
   */
  | (RequestBase & {readonly op: 'ssh-keys'})
  /**
   * Sent on behalf of DRBD when DRBD has lost the connection to its peer. Asks the daemon for
   * permission to keep writing to the local disk without replicating to that peer.
   */
  | (RequestBase & {
      readonly op: 'fence-copy';
      /** The name of the resource in drbd.conf. */
      readonly disk: string;
      /** The hosts with the other replica, as DRBD names them. Empty if DRBD names none. */
      readonly peers: readonly string[];
    })
  /**
   * Tells a node to mark its replica as outdated, because the sending node continues to write
   * without it.
   */
  | (RequestBase & {readonly op: 'outdate-copy'; readonly disk: string})
  /** Reports an operating system event. The affected resources are probed at once. */
  | (RequestBase & {readonly op: 'hint'; readonly hint: Hint})
  /** Runs a drill: injects a temporary fault on the node that receives the request. */
  | (RequestBase & DrillOrder & {readonly op: 'drill'})
  /**
   * Reads or writes the notes that say which alerts a node has sent (`src/operator/alerts/notes.ts`). The
   * alert process stores its notes in the local daemon, where other nodes can read them. If `notes`
   * is given, it replaces the stored notes. The response contains the stored notes.
   */
  | (RequestBase & {readonly op: 'alert-notes'; readonly notes?: readonly string[]})
  | (RequestBase & ApplyRequest)
  | (RequestBase & PatchRequest)
  | (RequestBase & {readonly op: 'reload'})
  /**
   * Confirms that the earlier request with the id `request` is still wanted. A daemon sends this
   * when the daemon that received that request asks for confirmation, with a response line of the
   * kind `still-asked`. Only used between daemons.
   */
  | (RequestBase & {readonly op: 'still-asked'; readonly request: number})
  /** Tells the daemon to stop sending responses to an earlier request, whose id is `request`. */
  | (RequestBase & {readonly op: 'forget'; readonly request: number})
  | (RequestBase & {readonly op: 'hello'});

export type ReplyLine =
  | {
      readonly id: number;
      readonly kind: 'progress';
      readonly text: string;
      /**
       * The fraction of the work that is done, from 0 to 1, or null if the total is unknown. If
       * this field is present, the client shows `text` in place of the previous progress message.
       * Without this field, `text` is an ordinary line that stays on the screen.
       */
      readonly share?: number | null;
    }
  | {readonly id: number; readonly kind: 'event'; readonly record: unknown}
  /**
   * Before a command is carried out, asks the sender whether it still wants the command. Only used
   * between daemons.
   */
  | {readonly id: number; readonly kind: 'still-asked'}
  /** One piece of an `end` response that is too long for a single line. Older clients ignore it. */
  | {readonly id: number; readonly kind: 'part'; readonly text: string}
  | {
      readonly id: number;
      readonly kind: 'end';
      /** The exit code for the client's command. */
      readonly exit: number;
      readonly text: string;
      /** The status, the plan or other data. Null if there is none. */
      readonly data: unknown;
      /**
       * A response that is too long for one line is compressed and sent as several `part` lines.
       * This `end` line is then only a placeholder, and `parts` is the number of those lines. The
       * client joins and decompresses them to get the real `end` line.
       */
      readonly parts?: number;
    };

/** Keys in the format of `authorized_keys` and `known_hosts`: type and key, without a comment. */
export interface SshKeys {
  /** The public keys of the user account that runs the transfers. */
  readonly user: readonly string[];
  readonly host: readonly string[];
}

/** The maximum length of one line in an `alert-notes` request. */
export const noteCharsMax = 250;
/** The maximum length of `detail` when a node reports a task run to its peers. */
export const runDetailCharsMax = 200;
/**
 * The maximum length of the service name in a `view` request. It deliberately exceeds the longest
 * valid name: a user who types an overlong name gets a specific error, not "invalid request".
 */
export const aboutCharsMax = 200;
