/** The only commands that are ever sent to change a remote copy group. */

export type CopyCommandKind =
  | 'sync'
  | 'stop'
  | 'reverse'
  | 'failover'
  | 'promote'
  | 'start'
  | 'revert'
  | 'revert-both'
  | 'recover'
  | 'restore';

export interface CopyCommand {
  readonly kind: CopyCommandKind;
  /** `local`: the array of this node. `remote`: the array at the other end of the group. */
  readonly at: 'local' | 'remote';
  /** The command and its arguments, in the syntax of the array's CLI. */
  readonly words: readonly string[];
}

const wordsOf: Readonly<Record<CopyCommandKind, string>> = {
  'sync': 'syncrcopy -w',
  'stop': 'stoprcopygroup -f',
  'reverse': 'setrcopygroup reverse -f -waittask',
  'failover': 'setrcopygroup failover -f -waittask',
  'promote': 'setrcopygroup reverse -f -local -current -waittask',
  'start': 'startrcopygroup',
  'revert': 'setrcopygroup reverse -f -waittask -stopgroups -local -current',
  'revert-both': 'setrcopygroup reverse -f -current -stopgroups -waittask',
  'recover': 'setrcopygroup recover -f -waittask',
  'restore': 'setrcopygroup restore -f -waittask',
};

export function copyCommand(
  kind: CopyCommandKind,
  at: 'local' | 'remote',
  group: string,
): CopyCommand {
  return {kind, at, words: [...wordsOf[kind].split(' '), group]};
}
