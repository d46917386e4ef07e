/**
 * Parses the output of `drbdsetup status --verbose`. DRBD 8.4 has no other format. For DRBD 9 this
 * format is used if the JSON output can not be read.
 */

import {
  peersOrCut,
  type DrbdCopy,
  type DrbdPeer,
  type DrbdReading,
  type DrbdVolume,
  type PeerPart,
} from './reading.ts';

interface Line {
  readonly depth: 'resource' | 'object' | 'copy';
  readonly first: string;
  readonly fields: Fields;
}

/** Reads the state of one resource. Null if the text does not contain this resource. */
export function parseStatus(text: string, name: string): DrbdReading | null {
  const lines = linesOf(text);
  const begin = lines.findIndex(({depth, first}) => depth === 'resource' && first === name);
  if (begin === -1) return null;
  const volumes: DrbdVolume[] = [];
  const peers: OpenPeer[] = [];
  for (const {depth, first, fields} of lines.slice(begin + 1)) {
    if (depth === 'resource') break;
    if (depth === 'copy') {
      const peer = peers.at(-1);
      if (peer === undefined) continue;
      // A peer counts as a client (a host without a disk) only if it is diskless for every volume.
      // The volumes are read one by one, so `isClient` says whether that holds for all earlier
      // volumes.
      const isClient = peer.copies.length === 0 || peer.part === 'client';
      peer.part = isClient && fields.get('peer-client') === 'yes' ? 'client' : 'node';
      peer.copies.push(copyOf(fields));
      continue;
    }
    if (fields.has('disk')) volumes.push(volumeOf(fields));
    else peers.push(peerOf(first, fields));
  }
  const {fields} = lines[begin]!;
  const suspended = fields.get('suspended') ?? 'no';
  return {role: fields.get('role') ?? null, suspended, volumes, peers: peersOrCut(peers)};
}

type OpenPeer = Omit<DrbdPeer, 'part'> & {part: PeerPart; readonly copies: DrbdCopy[]};

type Fields = ReadonlyMap<string, string>;

/**
 * Splits the output into logical lines. drbdsetup wraps long lines, and marks a continuation line
 * by a deeper indentation.
 */
function linesOf(text: string): readonly Line[] {
  const whole: {indent: number; words: string[]}[] = [];
  for (const line of text.split('\n')) {
    const words = line.trim().split(/\s+/);
    const indent = line.length - line.trimStart().length;
    const last = whole.at(-1);
    if (words[0] === '') continue;
    const goesOn = last !== undefined && (indent > 4 || (indent === 4 && last.indent === 0));
    if (goesOn) last.words.push(...words);
    else whole.push({indent, words});
  }
  return whole.map(({indent, words}) => ({
    depth: indent === 0 ? 'resource' : indent === 4 ? 'copy' : 'object',
    first: words[0]!,
    fields: fieldsOf(words),
  }));
}

function fieldsOf(words: readonly string[]): Fields {
  return new Map(
    words.flatMap((word): [string, string][] => {
      const at = word.indexOf(':');
      return at < 1 ? [] : [[word.slice(0, at), word.slice(at + 1)]];
    }),
  );
}

function volumeOf(fields: Fields): DrbdVolume {
  const disk = fields.get('disk') ?? null;
  return {volume: numberOf(fields), disk, hasQuorum: fields.get('quorum') !== 'no'};
}

function peerOf(name: string, fields: Fields): OpenPeer {
  const connection = fields.get('connection') ?? null;
  return {part: 'node', name, connection, role: fields.get('role') ?? null, copies: []};
}

function copyOf(fields: Fields): DrbdCopy {
  return {
    volume: numberOf(fields),
    replication: fields.get('replication') ?? null,
    disk: fields.get('peer-disk') ?? null,
    donePercent: fields.get('done') ?? null,
  };
}

function numberOf(fields: Fields): number {
  return Number(fields.get('volume') ?? 0);
}
