/**
 * Diagnoses a failed snapshot transfer from the error output of ZFS and ssh on both ends, and
 * suggests a remedy. The receiver's output is checked first, because the sender often reports only
 * a broken pipe.
 */

export type FaultKind =
  /** The replica has changes or snapshots of its own, so an operator must decide. */
  | 'changed'
  | 'strangers'
  /** An interrupted transfer can not be resumed. It is discarded and sent again. */
  | 'stale'
  /** The next sync resumes or repeats the transfer. */
  | 'broken'
  | 'busy'
  | 'full'
  | 'form'
  | 'rights'
  | 'way'
  | 'missing'
  | 'other';

interface Rule {
  readonly pattern: RegExp;
  readonly kind: FaultKind;
  readonly remedy: string;
}

/**
 * The known error messages with their remedies. The first matching rule wins. A remedy may use the
 * placeholders `DST` (the replica), `LAST` (the replica's latest snapshot) and `NODE` (the host
 * with the replica).
 */
const rules: readonly Rule[] = [
  {
    pattern: /has been modified\s+since most recent snapshot/,
    kind: 'changed',
    remedy:
      'the replica on NODE was changed; to discard the changes, run "zfs rollback DST@LAST" ' +
      'on NODE',
  },
  {
    pattern: /does not\s+match incremental source/,
    kind: 'changed',
    remedy: 'the snapshots on NODE changed during the transfer; the next sync tries again',
  },
  {
    pattern: /exists\s+must specify -F/,
    kind: 'strangers',
    remedy:
      'DST already exists on NODE and was not overwritten; to move it aside, run "zfs rename ' +
      'DST DST.old" on NODE',
  },
  {
    pattern: /no longer exists|no longer the same snapshot|resume token is corrupt/,
    kind: 'stale',
    remedy: 'the interrupted transfer cannot be resumed; its data will be discarded and sent again',
  },
  {
    pattern: /partially-complete state/,
    kind: 'stale',
    remedy: 'NODE has an incomplete transfer; to discard it, run "zfs receive -A DST" on NODE',
  },
  {
    pattern: /clones of previous snapshots exist|has dependent clones/,
    kind: 'busy',
    remedy:
      'a clone uses the snapshot and blocks the transfer; on NODE, find the clone with ' +
      '"zfs list -o name,origin", and remove the clone with "zfs destroy"',
  },
  {
    pattern: /inherited key must be loaded/,
    kind: 'form',
    remedy:
      'DST is encrypted like its parent on NODE: run "zfs load-key -a" there, or set ' +
      '"dst" in the service file to another dataset',
  },
  {
    pattern: /(?:source|dataset) key must be loaded/,
    kind: 'form',
    remedy: 'the source is sent decrypted, which needs its key: run "zfs load-key -a" on this node',
  },
  {
    pattern: /encryption key does not match/,
    kind: 'form',
    remedy:
      'DST on NODE has a different key from its source, so a new full copy is needed: run ' +
      '"zfs rename DST DST.old" on NODE',
  },
  {
    pattern: /IV set guid mismatch|raw .*(?:non-raw|unencrypted)/i,
    kind: 'form',
    remedy:
      'raw (encrypted) and plain transfers cannot be mixed in the replica DST on NODE: ' +
      'a new full copy is needed',
  },
  {
    pattern: /pool must be upgraded|unsupported feature|feature .*not (?:enabled|supported)/i,
    kind: 'form',
    remedy: 'the pool on NODE lacks a feature that the source pool uses: run "zpool upgrade" there',
  },
  {
    pattern: /out of space|quota exceeded/,
    kind: 'full',
    remedy: 'the pool or quota on NODE is full: free some space there',
  },
  {
    pattern: /(?:dataset|pool) is busy/,
    kind: 'busy',
    remedy: 'the dataset is in use on NODE, perhaps by another transfer; the next sync tries again',
  },
  {
    pattern: /host key verification failed|host key is known|host identification has changed/i,
    kind: 'way',
    remedy:
      'the host key of NODE is not known here, or has changed: run "ssh NODE" to check the key',
  },
  {
    pattern: /permission denied \([\w,-]+\)|too many authentication failures/i,
    kind: 'way',
    remedy: "NODE refused the ssh login: add this host's public key to authorized_keys on NODE",
  },
  {
    pattern: /permission denied|insufficient privileges/i,
    kind: 'rights',
    remedy:
      'the account on NODE lacks permissions for DST: ' +
      'run "ha dr setup-user | sh" there, or grant them with "zfs allow"',
  },
  {
    pattern: /connect to host|could not resolve|timeout, server|send disconnect/i,
    kind: 'way',
    remedy: 'NODE cannot be reached by ssh now; the next sync tries again',
  },
  {
    pattern: /connection (?:closed|reset|timed out)/i,
    kind: 'way',
    remedy: 'NODE cannot be reached by ssh now; the next sync tries again',
  },
  {
    pattern: /checksum mismatch|incomplete stream|invalid backup stream|failed to read from stream/,
    kind: 'broken',
    remedy: 'the transfer was interrupted; the next sync resumes or repeats it',
  },
  {
    pattern: /does not exist|no such pool/,
    kind: 'missing',
    remedy: 'a pool or dataset is missing: check with "zfs list" on this node and on NODE',
  },
];

export interface TransferWords {
  /** The replica's full dataset name. */
  readonly to: string;
  /** The node that has the replica. */
  readonly node: string;
  /**
   * The short name of the replica's latest snapshot. Null if the replica has no snapshot, or if the
   * name is not known.
   */
  readonly last: string | null;
  /** The stderr output of the receiver and of the sender. */
  readonly receiver: string;
  readonly sender: string;
}

export interface TransferFault {
  readonly kind: FaultKind;
  /** The error message, with a remedy if one is known. */
  readonly text: string;
}

/**
 * Explains a failed transfer by looking for a known error message in the output of both ends. The
 * receiver's message is preferred, unless it only reports a broken stream and the sender has a more
 * specific one. If no message is recognised, the last line of output is returned.
 */
export function faultOfTransfer({to, node, last, receiver, sender}: TransferWords): TransferFault {
  const known = [receiver, sender].flatMap((words) => {
    const rule = rules.find(({pattern}) => pattern.test(words));
    return rule === undefined ? [] : [{words, rule}];
  });
  const found = known.find(({rule}) => rule.kind !== 'broken') ?? known[0];
  if (found === undefined) {
    const said = oneLine(receiver, null) || oneLine(sender, null);
    return {kind: 'other', text: said || 'the command failed without an error message'};
  }
  const {words, rule} = found;
  const remedy = rule.remedy
    .replaceAll('DST', to)
    .replaceAll('NODE', node)
    .replaceAll('LAST', last ?? 'SNAPSHOT');
  const said = oneLine(words, rule.pattern).replace(/\.$/, '');
  return {kind: rule.kind, text: `${said}: ${remedy}`};
}

const charsMax = 300;

/**
 * Returns the line that matches the pattern. If the message is split over two lines, returns both.
 * Without a match, returns the last line.
 */
function oneLine(words: string, pattern: RegExp | null): string {
  const lines = words.split('\n').map((line) => line.trim());
  const full = lines.filter((line) => line !== '');
  const at = pattern === null ? -1 : full.findIndex((line) => pattern.test(line));
  const isSplit = (line: string, index: number): boolean =>
    pattern !== null && pattern.test(`${line}\n${full[index + 1] ?? ''}`);
  const both = at >= 0 ? -1 : full.findIndex(isSplit);
  const found = both >= 0 ? `${full[both]} ${full[both + 1]}` : (full.at(at) ?? '');
  return found.length > charsMax ? `${found.slice(0, charsMax - 3)}...` : found;
}
