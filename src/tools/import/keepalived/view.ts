/**
 * The parsed keepalived.conf from each node's point of view, and helpers to look up values in it.
 */

import type {Notes} from '../notes.ts';
import type {Key} from '../plan.ts';
import type {Statement} from './blocks.ts';

export interface NodeView {
  readonly node: string;
  readonly statements: readonly Statement[];
}

export interface KeepalivedSource {
  /** One view for each node, in the order of the nodes. */
  readonly views: readonly NodeView[];
  readonly ownNode: string;
  /**
   * True if keepalived.conf has conditional lines (`@node1 ...`). Such a file is shared by all
   * nodes and contains every node's settings.
   */
  readonly isForAll: boolean;
  /** The node to which each address in `unicast_peer` belongs, if it is known. */
  readonly nodeOfAddress: ReadonlyMap<string, string>;
  /** The texts of the scripts that the file names, by path, as they are on this host. */
  readonly scripts: ReadonlyMap<string, string>;
  /** The paths in commands that could not be read. */
  readonly unread: ReadonlySet<string>;
  /** The local users of this host. */
  readonly users: ReadonlySet<string>;
  readonly notes: Notes;
}

/** What becomes one service. */
export interface Unit {
  readonly name: string;
  readonly group: Statement | null;
  readonly instances: readonly Statement[];
}

export function globalsOf({statements}: NodeView): readonly Statement[] {
  return named(statements, 'global_defs').flatMap(({body}) => body ?? []);
}

/** The nearest whole number that a key of ours accepts. */
export function within(value: number, least: number, most: number): number {
  return Math.min(most, Math.max(least, Math.round(value)));
}

export function ownView({views, ownNode}: KeepalivedSource): NodeView {
  return views.find(({node}) => node === ownNode) ?? views[0]!;
}

export function named(
  statements: readonly Statement[] | null,
  ...words: readonly string[]
): readonly Statement[] {
  return (statements ?? []).filter((one) => words.includes(one.words[0] ?? ''));
}

/**
 * Returns the first argument of a keyword. Null if the keyword is absent. If it appears several
 * times, the last one counts.
 */
export function valueOf(statements: readonly Statement[] | null, word: string): string | null {
  return named(statements, word).at(-1)?.words[1] ?? null;
}

/** True if the keyword is present, and not disabled with `off`, `no` or `false`. */
export function isOn(statements: readonly Statement[] | null, word: string): boolean {
  const found = named(statements, word).at(-1);
  return found !== undefined && !/^(?:off|no|false)$/i.test(found.words[1] ?? '');
}

export function numberOf(statements: readonly Statement[] | null, word: string): number | null {
  const value = Number(valueOf(statements, word) ?? Number.NaN);
  return Number.isFinite(value) ? value : null;
}

/** Returns all words of a block, even if several are on one line. */
export function entriesOf(statements: readonly Statement[]): readonly string[] {
  return statements.flatMap(({body}) => (body ?? []).flatMap(({words}) => words));
}

/**
 * Looks up a block such as `vrrp_instance VI_1` in one node's view of the configuration. Returns
 * null if that node does not have the block.
 */
export function blockOn(view: NodeView, {words}: Statement): Statement | null {
  return named(view.statements, words[0]!).find((one) => one.words[1] === words[1]) ?? null;
}

/**
 * Returns the configuration keys for a setting that may differ between nodes: a single `KEY` if all
 * nodes have the same value, otherwise one `KEY@NODE` per node.
 */
export function keysFor(
  key: string,
  views: readonly NodeView[],
  valueOn: (view: NodeView) => string | null,
): readonly Key[] {
  const values = views.map((view) => [view.node, valueOn(view)] as const);
  const first = values[0]?.[1] ?? null;
  if (first !== null && values.every(([, value]) => value === first)) return [[key, first]];
  return values.flatMap(([node, value]) =>
    value === null ? [] : [[`${key}@${node}`, value] as const],
  );
}
