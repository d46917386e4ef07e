/** What has happened in a whole run. One in which the guard never acted proves nothing about it. */

import type {JournalRecord} from '../../src/journal/types.ts';
import type {Hands} from './hands.ts';

const reasonIs =
  (...reasons: readonly string[]) =>
  ({kind, cause}: JournalRecord): boolean =>
    kind === 'daemon' && reasons.includes(cause.reason);

/** What is counted in the journals. One that was full has missed some. */
const counted: Readonly<Record<string, (record: JournalRecord) => boolean>> = {
  'takeovers': ({kind, data}) =>
    kind === 'verdict' && data['decision'] === 'take' && /^P[2-4]$/.test(String(data['proof'])),
  'of them on a short lease': ({kind, data}) =>
    kind === 'verdict' && data['decision'] === 'take' && JSON.stringify(data).includes('"short":{'),
  'suspensions': reasonIs('guard-suspended'),
  'resumptions': ({kind, cause}) => kind === 'transition' && cause.reason === 'guard-resumed',
  'stops begun by the guard': reasonIs('guard-stopping'),
  'stops completed by the guard': reasonIs('guard-stopped'),
  'kills at the deadline': reasonIs('guard-ended'),
  'resets by the guard': reasonIs('guard-reset'),
  'services that the guard could not end': reasonIs('guard-left'),
  'guards replaced': reasonIs('guard-replaced'),
};

export class Totals {
  rounds = 0;
  /** The seeds that have failed, and those that were replayed because a stall excused a run. */
  readonly failed: number[] = [];
  readonly excused: number[] = [];
  readonly #counts = new Map<string, number>();

  get hasFailed(): boolean {
    return this.failed.length > 0;
  }

  /** The journal of a node that is off after a finding is left out. */
  async addCluster({pair, names, resets, writes}: Hands): Promise<void> {
    const journals = await Promise.all(names.map((name) => pair.journal(name).catch(() => [])));
    this.add('acknowledged writes', writes.acknowledged);
    for (const [name, isOne] of Object.entries(counted)) {
      this.add(name, journals.flat().filter(isOne).length);
    }
    this.add('nodes found reset or fenced', resets);
  }

  text(): string {
    const rows = [
      ['rounds', this.rounds],
      ...this.#counts,
      [`findings ${this.failed.join(' ')}`, this.failed.length],
      [`excused and replayed ${this.excused.join(' ')}`, this.excused.length],
    ];
    return rows.map(([name, count]) => `${String(count).padStart(8)}  ${name}\n`).join('');
  }

  add(name: string, count: number): void {
    this.#counts.set(name, (this.#counts.get(name) ?? 0) + count);
  }
}
