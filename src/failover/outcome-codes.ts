/** What a driver found, as one word of a closed list. Programs and tests rely on these words. */

export type OutcomeCode =
  /** A program ran to its end, and its exit code decided. */
  | 'exited'
  | 'signalled'
  | 'timed-out'
  | 'cancelled'
  /** A program could not be started. */
  | 'not-run'
  /** The output of a program, or a stored file, is not understood. */
  | 'unreadable'
  /** Something that is needed does not exist here: a device, a folder, an interface. */
  | 'absent'
  /** It exists, but not as the configuration says. */
  | 'mismatch'
  /** It exists, but lacks a part or does not work. */
  | 'degraded'
  /** Something on this node still uses it. */
  | 'busy'
  /** Another host has it, or had it last. */
  | 'held-elsewhere'
  /** Nothing proves that another node which may have it is off, or that its work has ended. */
  | 'no-proof'
  /** A standby cannot be set up until another node has become the primary. That is no fault. */
  | 'awaits-primary'
  /** The data here is older than that of another node, or may be. */
  | 'outdated'
  /** Two copies of the data were both written. */
  | 'diverged'
  /** A server, an array or another node does not answer. */
  | 'unreachable'
  /** The program or device can not do what the configuration asks. */
  | 'unsupported'
  /** Going on would expose a secret or data, for example through the mode of a file. */
  | 'unsafe'
  /** A script of the operator said no. */
  | 'vetoed'
  | 'nothing-to-do'
  /** The driver threw an error, which is a defect. */
  | 'defect';
