/** The requests and answers of `ha apply`, and of `ha config history`, `diff` and `rollback`. */

import type {ApplyCode} from '../../base/common/error-codes.ts';
import {choice, count, flag, orNull, text, texts, type OneOf} from '../../base/common/fields.ts';

const applySteps = ['lock', 'stage', 'install', 'await', 'release'] as const;
export type ApplyStep = (typeof applySteps)[number];

/** The longest `piece`. It leaves room for the rest of the request. */
export const pieceCharsMax = 60_000;
export const whatCharsMax = 200;
export const sumsMax = 512;

/** The number of hexadecimal digits in a checksum or an id. */
const idCharsMax = 64;
const id = text(idCharsMax);

export const applyOperations = {
  /** Puts the files of the node that receives the request in force on all nodes. */
  'apply': {
    /** Chosen by the client. It connects the `apply-edits` requests with this one. */
    change: id,
    /** The number of those requests. */
    pieces: count(),
    /** What the change does, for the history. Null: the names of the files that change. */
    what: orNull(text(whatCharsMax)),
    /** The generation to go back to; 0 for the previous one. Null if this is no rollback. */
    back: orNull(count()),
    dryRun: flag,
    force: flag,
    /**
     * `yes`, or the `digest` of the report whose dangers the operator has accepted. `ask`: nothing
     * yet, and the operator can be asked. With null a loss of protection is only a warning.
     */
    agreed: orNull(id),
  },
  /** One piece of `Edits`, as JSON in base64. All of it may be too long for one request. */
  'apply-edits': {change: id, piece: text(pieceCharsMax)},
  /** Returns `GenerationView[]`, the oldest first. */
  'config-history': {},
  /**
   * Returns `Comparison[]`. Without numbers: the files of each node against the generation in
   * force. With `to` alone: what that generation has changed.
   */
  'config-diff': {from: orNull(count()), to: orNull(count())},
  /** Asks for the state of a node's files. Only used between daemons, as are the following. */
  'files-state': {
    /** A checksum of the asker's state. If it is new, the other node asks back. */
    seen: id,
    /** The checksums of the lists that the asker has. These lists are not sent again. */
    known: texts(4, idCharsMax),
    /** True if the node must look at its files before it answers. */
    isFresh: flag,
  },
  /** Asks for the generations that follow `after`, including those of the change `change`. */
  'files-history': {change: orNull(id), after: orNull(id)},
  'files-contents': {sums: texts(sumsMax, idCharsMax)},
  /** One step of the change `change`. */
  'files-step': {change: id, author: text(400), step: choice(applySteps)},
};

export type ApplyRequest = OneOf<'op', typeof applyOperations>;

export const isApplyOp = (op: string): boolean => Object.hasOwn(applyOperations, op);

/** Changes on top of a node's files. Paths are relative to the configuration directory. */
export interface Edits {
  /** Done first. */
  readonly move: readonly (readonly [from: string, to: string])[];
  readonly write: readonly (readonly [path: string, file: WrittenFile | null])[];
}

/** The content is sent as `base64` only if it is not valid UTF-8. */
export type WrittenFile = ({readonly text: string} | {readonly base64: string}) & {
  /** Default: the mode that the file has, or 0644. */
  readonly mode?: number;
};

export interface FileChange {
  readonly path: string;
  readonly change: 'added' | 'removed' | 'changed' | 'renamed';
  /** The old path of a renamed file. */
  readonly from?: string;
  /** The old and the new mode in octal. Absent if the mode stays. */
  readonly modes?: readonly [string, string];
  /** Lines that begin with `-`, `+` or a space. Null if the content may be secret. */
  readonly lines: readonly string[] | null;
}

export interface ServiceChange {
  readonly service: string;
  readonly change: 'added' | 'removed' | 'renamed' | 'needs-restart' | 'leaves-node' | 'changed';
  readonly text: string;
  /** True if the operator must confirm it. */
  readonly isDangerous: boolean;
}

export interface NodeOutcome {
  readonly node: string;
  /**
   * - `off`: it is proved off, and fetches the generation when it is back.
   * - `added`, `removed`: the change adds or removes the node, so it is not asked.
   * - `failed`: the change is decided, but not in force on this node yet.
   */
  readonly state: 'accepts' | 'refuses' | 'in-force' | 'failed' | 'off' | 'added' | 'removed';
  readonly code?: ApplyCode;
  readonly lines: readonly string[];
}

export interface ApplyReport {
  readonly result: 'applied' | 'unchanged' | 'dry-run' | 'unconfirmed' | 'refused' | 'incomplete';
  /** The number of the generation that is, or would be, in force. Null after a refusal. */
  readonly generation: number | null;
  /** A checksum of the files. */
  readonly digest: string;
  readonly files: readonly FileChange[];
  readonly services: readonly ServiceChange[];
  readonly nodes: readonly NodeOutcome[];
  /** Files that stay as they are on each node, and why. */
  readonly notCarried: readonly {readonly path: string; readonly why: string}[];
  readonly warnings: readonly string[];
  /** The protection that services lose. It is among the warnings too. Absent if there is none. */
  readonly losses?: readonly string[];
}

export interface GenerationView {
  readonly number: number;
  readonly digest: string;
  readonly author: string;
  /** The node on which it was made. */
  readonly node: string;
  /** RFC 3339. */
  readonly at: string;
  readonly what: string;
  /** `replaced`: files that only some nodes had, before a change overwrote them. */
  readonly kind: 'apply' | 'reload' | 'replaced';
}

export interface Comparison {
  /** What is compared, such as `generation 3` and `node2`. */
  readonly from: string;
  readonly to: string;
  readonly files: readonly FileChange[];
  /** Why they could not be compared. */
  readonly fault?: string;
}
