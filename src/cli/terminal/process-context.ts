/**
 * The process context of a command: arguments, environment, terminal and clock. Each command gets
 * this as a parameter, so that tests can replace it. No command reads the environment directly.
 */

import type {MissingCalls} from '../../base/os/parts/machine.ts';
import type {Machine} from '../../operator/forecast/guard-known.ts';
import type {ViewMemory} from './seen-view.ts';

export interface Output {
  write(text: string): void;
  readonly isTerminal: boolean;
  /** Columns and rows of the terminal, or 80 and 24 if there is no terminal. */
  readonly columns: number;
  readonly rows: number;
}

export interface World {
  /**
   * The name of the called program, without its directory: `ha`, `service`, `p26.opensvc.com` ...
   */
  readonly programName: string;
  readonly args: readonly string[];
  readonly env: Readonly<Record<string, string | undefined>>;
  /** `linux`, `freebsd` ... */
  readonly platform: string;
  readonly stdout: Output;
  readonly stderr: Output;
  /** True if the input is a terminal, so that the user can be prompted. */
  readonly canAsk: boolean;
  /** Asks the user a question. Returns the typed line, or null at the end of the input. */
  ask(question: string): Promise<string | null>;
  /**
   * Runs a program that uses this terminal, such as an editor. Returns null after success,
   * otherwise why it failed.
   */
  runAtTerminal(words: readonly string[]): Promise<string | null>;
  /**
   * Passes each key press to the listener, for `ha monitor`. The returned function removes the
   * listener.
   */
  onKey(listener: (key: string) => void): () => void;
  /**
   * Calls the listener at Ctrl-C and when the terminal closes. The returned function removes the
   * listener.
   */
  onInterrupt(listener: () => void): () => void;
  /** Returns who runs the command, for example `root@pts/1`. The journal records it. */
  actor(): Promise<string>;
  /**
   * What a daemon that this user starts here would lack. If absent, nothing. With the pid of a
   * guard its cgroups are tried instead of ours, because its unit may be denied more.
   */
  readonly machine?: (guardPid?: number) => Promise<Machine>;
  /** The functions of the C library that this host lacks. If absent, none. */
  readonly missingCalls?: () => Promise<readonly MissingCalls[]>;
  /** Whether this is a virtual machine. Null or absent if that is unknown. */
  readonly isVirtual?: () => Promise<boolean | null>;
  /** Wall clock, ms since 1970. */
  wallMs(): number;
  /**
   * A cache of status responses, shared by several commands. If absent, each command asks the
   * daemon.
   */
  readonly heard?: ViewMemory;
}
