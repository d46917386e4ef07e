/**
 * Events that the operating system reports: a device has appeared, an address has moved, a
 * replicated disk has lost its connection. An event only makes the node probe its resources again.
 * No decision depends on the event itself.
 */

/** The sources of events. Help texts list them in this order. */
export const hintSources = ['hast', 'drbd', 'carp', 'devd', 'udev', 'ip'] as const;
export type HintSource = (typeof hintSources)[number];

export interface Hint {
  readonly source: HintSource;
  /**
   * The event as its source reported it, split into words. Examples:
   * `role disk1 secondary primary`, `IFNET em0 LINK_DOWN`.
   */
  readonly words: readonly string[];
}

export const hintWordsMax = 8;
export const hintCharsMax = 200;
