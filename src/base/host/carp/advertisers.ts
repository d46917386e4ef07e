/**
 * Detects CARP groups that have more than one master. Only a master sends advertisements, so if the
 * advertisements of two hosts keep alternating, both are masters. A single late advertisement from
 * the old master during a handover is not counted.
 */

import type {Advertisement} from './packet.ts';

export interface Advertiser {
  readonly from: string;
  readonly advbase: number;
  readonly advskew: number;
  /** True if the packet's signature is correct. Null if we do not know the group's password. */
  readonly isSigned: boolean | null;
}

interface Known extends Advertiser {
  /** The number of advertisements from other senders since the last one from this sender. */
  readonly others: number;
  /**
   * Counts how often this host's advertisements have resumed after one from another host. For
   * example, after advertisements from the hosts A, B, A, the count for A is 1.
   */
  readonly turns: number;
}

/**
 * How often two hosts must have alternated their advertisements before both count as masters. Once
 * is not enough: in a normal handover, the old master may send one last advertisement after the new
 * master has started.
 */
const turnsMin = 2;
/**
 * A sender is forgotten if other hosts have sent more than this many advertisements since its last
 * one. So a second master is still detected if it sends only an eighth as often as the first.
 */
const othersMax = 8;
/**
 * The maximum number of hosts that are remembered per group, because forged packets may name any
 * number of senders.
 */
const sourcesMax = 16;

export class Advertisers {
  readonly #groups = new Map<number, Map<string, Known>>();

  note({vhid, from, advbase, advskew}: Advertisement, isSigned: boolean | null): void {
    const group = this.#groups.get(vhid) ?? new Map<string, Known>();
    this.#groups.set(vhid, group);
    for (const other of group.values()) {
      if (other.from === from) continue;
      if (other.others >= othersMax) group.delete(other.from);
      else group.set(other.from, {...other, others: other.others + 1});
    }
    const before = group.get(from);
    if (before === undefined && group.size >= sourcesMax) return;
    const turns = (before?.turns ?? 0) + ((before?.others ?? 0) > 0 ? 1 : 0);
    group.set(from, {from, advbase, advskew, isSigned, others: 0, turns});
  }

  /** The host that sent the last advertisement for a group. */
  lastOf(vhid: number): Advertiser | null {
    const group = [...(this.#groups.get(vhid)?.values() ?? [])];
    return group.find(({others}) => others === 0) ?? null;
  }

  /**
   * The hosts that send advertisements for one group at the same time. Empty if there are fewer
   * than two.
   */
  mastersOf(vhid: number): readonly Advertiser[] {
    const found = [...(this.#groups.get(vhid)?.values() ?? [])].filter(
      ({turns}) => turns >= turnsMin,
    );
    return found.length > 1 ? found : [];
  }
}
