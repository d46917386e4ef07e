/**
 * The control protocol: requests and responses between a client and the daemon, and between the
 * daemons of two nodes.
 *
 * Each message is one line of JSON. A request is answered by any number of `progress` and `event`
 * lines, followed by exactly one `end` line. Before a daemon runs a peer's request that changes
 * something, it asks the peer to confirm that the request is still wanted (`still-asked`).
 */

import type {NodeName} from '../../base/common/ids.ts';
import {limits} from '../../base/common/limit-table.ts';
import type {OneOf} from '../../base/common/fields.ts';
import type {operations} from './operations.ts';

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

/** A request without the fields that all requests have. */
export type Operation = OneOf<'op', typeof operations>;
export type Request = RequestBase & Operation;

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
  /** One piece of an `end` response that is too long for a single line. */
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
