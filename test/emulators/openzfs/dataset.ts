/** What the emulated pools hold, and how a command of theirs fails. */

export interface Snap {
  readonly name: string;
  readonly guid: string;
  readonly txg: number;
  /** By the clock of whoever made it, s since 1970. */
  readonly created: number;
  readonly data: string;
  readonly tags: string[];
}

export interface Dataset {
  data: string;
  encrypted: boolean;
  /** Of an encrypted one: its master key, which only a raw stream carries. */
  key: string;
  /** Encrypted with the wrapping key of its parent. */
  inheritsKey: boolean;
  snapshots: Snap[];
  bookmarks: Snap[];
  /** What a broken transfer left. */
  partial: {readonly stream: string; readonly got: string} | null;
  /** Of a clone: the snapshot it was made of. */
  origin: string | null;
  /** Set here. */
  readonly properties: Record<string, string>;
  /** Came by a stream, and count where nothing was set here. */
  readonly received: Record<string, string>;
}

export interface Said {
  readonly code: number;
  readonly out: string;
  readonly err: string;
}

/** A command that fails, with the words of the real one. */
export class Refusal extends Error {
  readonly code: number;

  constructor(text: string, code = 1) {
    super(text);
    this.code = code;
  }
}

export interface Order {
  readonly words: readonly string[];
  /** What follows the verb. */
  readonly rest: readonly string[];
  /** The last word. */
  readonly last: string;
  readonly input: string;
}

export function emptyDataset(changes: Partial<Dataset> = {}): Dataset {
  const empty = {snapshots: [], bookmarks: [], partial: null, origin: null};
  const own = {properties: {readonly: 'off'}, received: {}};
  return {
    data: '',
    encrypted: false,
    key: 'first',
    inheritsKey: false,
    ...empty,
    ...own,
    ...changes,
  };
}

/** What streams need of the host that they leave or come to. */
export interface Pools {
  readonly datasets: Map<string, Dataset>;
  /** Characters that still fit. */
  readonly room: number;
  /** The next stream from here ends after so many characters of its data; null: none does. */
  breakAt: number | null;
  /** OpenZFS 0.8: sends no properties from a bookmark. */
  readonly isOld: boolean;
  /** False: no key is loaded. */
  readonly hasKeys: boolean;
  find(name: string): Dataset;
  need(user: string, name: string, ...rights: readonly string[]): void;
  has(user: string, name: string, right: string): boolean;
  nextTxg(): number;
}
