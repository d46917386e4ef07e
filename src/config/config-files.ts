/**
 * The input of the parser: the texts of the configuration files, and facts about this host, such as
 * its devices and scripts.
 */

import type {HostFacts} from './host-facts.ts';

/** The files as the caller read them. The parser itself does no I/O. */
export interface ConfigFiles {
  /**
   * Maps the name of each file to its content. Names are relative to the configuration directory.
   * `SERVICE.d/` stands for the folder of launchers, and `SERVICE.d/NAME` for one launcher. The
   * text of a folder is a checksum of its files.
   */
  readonly texts: ReadonlyMap<string, string>;
  /**
   * Facts about files and devices of this host. If a fact is absent, the checks that need it are
   * skipped.
   */
  readonly facts: HostFacts;
  /** The configuration directory, for messages and for absolute paths of launchers. */
  readonly directory: string;
}
