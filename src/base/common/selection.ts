/** The options that select resources of a service. Null if an option was not given. */

export interface Selection {
  /** `fs#1,ip,disk.loop`: resources, families or types, separated by commas. */
  readonly rid: string | null;
  /** `a+b,c` selects resources that have both tags `a` and `b`, and those with the tag `c`. */
  readonly tags: string | null;
  /** `g1,fs:g2` selects the subset `g1` in all families, and the subset `g2` in the family `fs`. */
  readonly subset: string | null;
  /** The last resource, family or type that is started. */
  readonly upto: string | null;
  /** The last resource, family or type that is stopped. */
  readonly downto: string | null;
}

export const selectionKeys = ['rid', 'tags', 'subset', 'upto', 'downto'] as const;

/** Maximum length of one option. */
export const selectorCharsMax = 2_000;
