/**
 * The allow list for the commands that a sending node runs on the receiver over ssh. Only the
 * commands that replication needs are allowed. So a peer's ssh key gives no shell, only access to
 * the replicas that this peer sends.
 */

import {chosenProperties, inheriting} from './commands.ts';
import {plainProperty} from './copy-names.ts';

/**
 * Splits a command line into words. The line must be in the format of `commandLine`. Returns null
 * if the line has any other form.
 */
export function parseWords(line: string): readonly string[] | null {
  const words: string[] = [];
  const pattern = /(?:^| )((?:[\w@%+=:,./-]|'[^']*'|\\')+)/y;
  while (pattern.lastIndex < line.length) {
    const [, word] = pattern.exec(line) ?? [];
    if (word === undefined) return null;
    words.push(word.replaceAll(/'([^']*)'|\\'/g, (quote, text?: string) => text ?? quote.slice(1)));
  }
  return words;
}

interface Verb {
  /** Allowed flags. If a flag has a value, the value must match the pattern. */
  readonly flags: Readonly<Record<string, RegExp | null>>;
  /** Patterns for the arguments between the flags and the target, one per argument. */
  readonly middle: readonly RegExp[];
  /**
   * What the command may act on:
   * - `dataset`: a replica or one of its descendants.
   * - `above`: a replica, one of its descendants, or one of its ancestors.
   * - A regular expression: those snapshots of a replica whose names match the expression.
   */
  readonly target: 'dataset' | 'above' | RegExp;
}

const any = /^[\w,:=.-]+$/;
const look: Verb = {
  flags: {'-H': null, '-p': null, '-r': null, '-d': /^1$/, '-t': any, '-o': any},
  middle: [],
  target: 'dataset',
};
const ours = String.raw`(?:ha\.[\w.:-]+|sync\.\w+\.(?:sent|tosend))`;
const own = new RegExp(`^${ours}$`);
/**
 * Matches a comma-separated list of snapshots that replication has created. Only these may be
 * destroyed. The range syntax (`a%b`) is not allowed, because a range could include other
 * snapshots.
 */
const ownSnapshots = new RegExp(`^${ours}(?:,${ours})*$`);
const anySnapshot = /^[\w.: -]+$/;
const held: Verb = {flags: {'-r': null}, middle: [own], target: own};

/** The allowed `zfs` subcommands. Never add `receive -F`, `mount`, or `destroy` of a dataset. */
const verbs: Readonly<Record<string, Verb>> = {
  list: look,
  get: {...look, middle: [any]},
  hold: held,
  release: held,
  destroy: {flags: {'-r': null}, middle: [], target: ownSnapshots},
  // `rollback -r` destroys all newer snapshots. Snapshots with a hold are safe from it.
  rollback: {flags: {'-r': null}, middle: [], target: anySnapshot},
  create: {flags: {'-p': null, '-o': /^canmount=off$/}, middle: [], target: 'above'},
  set: {flags: {}, middle: [/^(?:readonly=on|ha:(?:copy|final)=.+)$/], target: 'dataset'},
  receive: {
    flags: {
      '-u': null,
      '-s': null,
      '-A': null,
      '-o': /^(?:readonly=on|ha:copy=.+|ha:plain=on)$/,
      '-x': /^(?:mountpoint|sharenfs|sharesmb|encryption|ha:run|ha:final)$/,
    },
    middle: [],
    target: 'dataset',
  },
};

/**
 * Returns why the command is refused, or null if it may run. `roots` are the replicas' datasets.
 */
export function refusalOf(words: readonly string[], roots: readonly string[]): string | null {
  const [program, name = '', ...rest] = words;
  const verb = Object.hasOwn(verbs, name) ? verbs[name] : undefined;
  if (program !== 'zfs' || verb === undefined)
    return 'this command is not allowed, because replication does not need it';
  const target = rest.pop() ?? '';
  // The only thing that a sender learns about the parents of a replica.
  const isOfEncryption = name === 'get' && rest.join(' ') === '-H -o value encryption';
  const astray = strayOf(target, isOfEncryption ? 'above' : verb.target, roots);
  if (astray !== null) return astray;
  // ZFS refuses `-x encryption` for a raw stream. So only data that came in clear gets the mark.
  if (marksAsPlain(words) && !words.join('\n').includes(inheriting.join('\n'))) {
    return `${plainProperty} is allowed only with -x encryption`;
  }
  if (name === 'receive' && !rest.includes('-A') && !rest.includes('-u')) {
    return 'receive without -u is not allowed, because it would mount the dataset';
  }
  while (rest[0]?.startsWith('-') === true) {
    const flag = rest.shift()!;
    const value = Object.hasOwn(verb.flags, flag) ? verb.flags[flag] : undefined;
    if (value === undefined) return `${name} ${flag} is not allowed`;
    if (value !== null && !value.test(rest.shift() ?? ''))
      return `${name} ${flag} is not allowed with this value`;
  }
  const fits =
    rest.length === verb.middle.length && verb.middle.every((one, at) => one.test(rest[at]!));
  return fits ? null : `${name} ${rest.join(' ')} is not allowed`;
}

/**
 * True if the command would let this host send a dataset decrypted. The caller allows that only for
 * a dataset that does not exist yet.
 */
export function marksAsPlain(words: readonly string[]): boolean {
  return words.includes(`${plainProperty}=on`);
}

function strayOf(target: string, meant: Verb['target'], roots: readonly string[]): string | null {
  const [dataset = '', snapshot = null, ...more] = target.split('@');
  const isWithin = roots.some((root) => `${dataset}/`.startsWith(`${root}/`));
  const isAbove = meant === 'above' && roots.some((root) => root.startsWith(`${dataset}/`));
  if (dataset === '' || !(isWithin || isAbove)) return `only ${roots.join(' or ')} is allowed`;
  if (typeof meant === 'string') return snapshot === null ? null : 'only datasets are allowed';
  if (snapshot === null) return 'only snapshots are allowed';
  return more.length === 0 && meant.test(snapshot)
    ? null
    : 'only snapshots made for replication are allowed';
}

/**
 * True for a `zfs receive` command that lacks the options in `chosenProperties`, so that the
 * replica would get the source's mount point. That is risky, because the next boot would mount the
 * replica at that path. The caller allows such a command only if the receiver's ZFS is too old to
 * exclude properties.
 */
export function takesAllProperties(words: readonly string[]): boolean {
  const isReceive = words[1] === 'receive' && !words.includes('-A');
  return isReceive && !words.join('\n').includes(chosenProperties.join('\n'));
}
