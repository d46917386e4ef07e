/**
 * Converts what release 0.6 has stored on the witness. That release has no slots there. Each of its
 * nodes has these entries instead:
 * - `node/NODE` exists while the node holds a lease of etcd.
 * - `member/NODE` is permanent, and holds the node's replication records. With `keeping: true`, it
 *   forbids a takeover on an expired lease.
 * - `out/NODE` is a takeover claim that a peer has written against the node.
 *
 * A node of release 0.6 does not read slots, so it would take the end of this node's etcd lease for
 * a failure. Before this node uses its slot, it therefore *retires* its `member` entry, by setting
 * `keeping` and removing the records. A peer of release 0.6 then neither takes over on this node's
 * lease, nor starts alone on its outdated records.
 *
 * In the other direction, a peer whose entry is not retired still runs release 0.6, or runs it
 * again. Its entry is passed to the engine in place of its slot
 * (engine/replication/old-witness-entry.ts).
 */

import type {Entry, Etcd} from '../../arbitration/io/etcd.ts';
import {numberIn, parsed, type Json} from '../../arbitration/etcd-wire.ts';
import type {OldWitnessEntry} from '../../arbitration/witness.ts';
import {choice, entries, object, optional, readOrNull} from '../../base/common/fields.ts';
import {replicationRecordField} from '../../replica/record-field.ts';
import {createSeal, type Seal, type SealKey} from './witness-seal.ts';

const recordsField = entries(
  object({record: optional(replicationRecordField), starts: optional(choice([true]))}),
);

export interface OldEntriesOptions {
  readonly node: string;
  /** The time after which a peer's lease on the witness has certainly expired. */
  readonly waitMs: number;
  readonly keys: () => readonly SealKey[];
  readonly nowMs: () => number;
}

export class OldWitnessEntries {
  readonly #options: OldEntriesOptions;
  readonly #seal: Seal;
  /** When this daemon first found its entry retired. */
  #retiredMs: number | null = null;
  #isDone = false;

  constructor(options: OldEntriesOptions) {
    this.#options = options;
    this.#seal = createSeal(options.keys);
  }

  /** Retires this node's entry. It throws until the node may use its slot. */
  async retire(etcd: Etcd): Promise<void> {
    if (this.#isDone) return;
    const {node, waitMs, nowMs} = this.#options;
    const [memberName, claimName] = [`member/${node}`, `out/${node}`];
    let found = await etcd.read();
    const member = found.get(memberName);
    if (member !== undefined && !isRetired(member)) {
      const retired = {...contentOf(member), ...retirement};
      const text = this.#seal.close(etcd.root + memberName, JSON.stringify(retired));
      await etcd.change({unchanged: {[memberName]: member.revision}, write: {[memberName]: text}});
      found = await etcd.read();
      if (found.get(memberName)?.text !== text)
        throw new Error("this node's entry of release 0.6 could not be converted");
    }
    this.#retiredMs ??= nowMs();
    // A peer that has written a claim reads our entry again within one lease, or loses its own.
    // Until then it may start our services, so no write may extend their deadlines.
    if (found.has(claimName)) {
      if (nowMs() < this.#retiredMs + waitMs)
        throw new Error('a node of release 0.6 has claimed a takeover, which is about to expire');
      await etcd.change({unchanged: {}, write: {[claimName]: null}});
    }
    this.#isDone = true;
  }

  /** Returns what the last read has shown of a peer that runs release 0.6, and otherwise null. */
  entryOf({root, entries: found}: Etcd, peer: string): OldWitnessEntry | null {
    const name = `member/${peer}`;
    const member = found.get(name);
    if (member === undefined || isRetired(member)) return null;
    // An entry that was signed with a former cluster key says only that the peer has no slot.
    const content = parsed(this.#seal.open(root + name, member.text) ?? '');
    const services = Object.entries(readOrNull(recordsField, content?.['copies']) ?? {});
    return {
      revision: member.revision,
      incarnation: numberIn(content, 'life') ?? 0,
      holdsLease: found.has(`node/${peer}`),
      // Release 0.6 was the first to write `stamp`.
      ...(content !== null && content['stamp'] === undefined && {isTooOld: true}),
      services: services.map(([service, {record = null, starts}]) => ({
        name: service,
        record,
        isStarting: starts === true,
      })),
    };
  }
}

/** What a retired entry sets or removes. Release 0.6 ignores `keeping` beside `extraMs`. */
const retirement = {
  retired: true,
  keeping: true,
  extraMs: undefined,
  left: undefined,
  copies: undefined,
} as const;

/** Returns the content of an entry without verifying it, because its key may have been replaced. */
function contentOf({text}: Entry): Json | null {
  return parsed(text.slice(text.indexOf('{')));
}

function isRetired(member: Entry): boolean {
  return contentOf(member)?.['retired'] === true;
}
