/** The result of a conversion: the new files, and what the user must know. */

import type {Bundle} from '../../config/edit/bundle.ts';

/** How the place of some resources of the old cluster may change. */
export interface Difference {
  readonly resources: readonly string[];
  /**
   * `elsewhere`: on as many nodes, but on others. `fewer`: not where or when they ran before.
   * `failure`: in the same place, but the failure of a resource of `through` has another effect.
   */
  readonly effect: 'elsewhere' | 'fewer' | 'any' | 'failure';
  /** Set for a rule of the whole cluster. Its text names no resources. */
  readonly isGeneral?: true;
  /** Only these nodes are concerned. */
  readonly nodes?: readonly string[];
  /** Only if the place of one of these resources changes. */
  readonly through?: readonly string[];
}

export interface ImportNote {
  /**
   * `changed`: the setting works differently in understudy. `missing`: understudy has no
   * equivalent. `needless`: understudy does not need the setting.
   */
  readonly kind: 'changed' | 'missing' | 'needless';
  readonly text: string;
  /** A command for the user to type. It contains no secret, and is printed as one line. */
  readonly command?: string;
  /** What the text says about placement, in a form that can be checked against the old cluster. */
  readonly difference?: Difference;
}

export interface Imported {
  readonly cluster: string;
  /** The files of the services. Their names are relative to the configuration directory. */
  readonly services: readonly Bundle[];
  /** Other files for the configuration directory, which the daemon reads as they are. */
  readonly copies?: readonly {
    readonly name: string;
    readonly text: string;
    readonly isSecret?: boolean;
  }[];
  /** What to do once all nodes have the files. */
  readonly afterwards?: string;
  readonly notes: readonly ImportNote[];
  /**
   * The text of the new files for display on a terminal, with possible passwords left out. Absent
   * if the new files are plain copies of the old ones.
   */
  readonly shown?: readonly {readonly name: string; readonly text: string}[];
}

export const changed = (text: string): ImportNote => ({kind: 'changed', text});
export const missing = (text: string): ImportNote => ({kind: 'missing', text});
