/** A position in the configuration files, and a finding that refers to it. */

/** Where a value was written, for messages. `line` counts from 1. 0 means the whole file. */
export interface Place {
  readonly file: string;
  readonly line: number;
}

/**
 * An error, a warning or a note about the configuration. Only an error makes the daemon refuse the
 * configuration.
 */
export interface Finding extends Place {
  readonly severity: 'error' | 'warning' | 'note';
  /** The code `HA_CONF_...`. It never changes, and docs/reference/errors.md lists it. */
  readonly code: string;
  /** What is wrong, in one sentence. */
  readonly message: string;
  /** The remedy: what to write or type. */
  readonly hint: string;
}
