/**
 * The elections of FreeBSD's CARP between hosts of one segment, as sys/netinet/ip_carp.c has them:
 * who advertises how often, when a backup takes over, who yields. Time is handed in, so that
 * nothing runs between two questions.
 */

export type State = 'INIT' | 'BACKUP' | 'MASTER';

export interface Member {
  state: State;
  advbase: number;
  advskew: number;
  /** net.inet.carp.demotion of its host. */
  demotion: number;
  /** net.inet.carp.preempt of its host. It is off by default. */
  preempt: boolean;
  /** Without carrier, or without power: it neither hears nor speaks. */
  isCut: boolean;
  /** The address to which it advertises, since FreeBSD 14. Absent for multicast. */
  peer?: string | undefined;
  /** When a master speaks next, and when a backup gives the master up, ms. */
  dueMs: number;
}

export interface Segment {
  nowMs: number;
  members: Record<string, Member>;
  /** Transitions as devd tells of them. */
  events: string[];
  /** Gets each advertisement, for hosts that are not among `members`. */
  send?: (intervalMs: number) => void;
}

/** CARP_MAXSKEW. */
const skewMax = 240;

/** carp_send_ad_locked(), with DEMOTE_ADVSKEW */
const intervalMs = ({advbase, advskew, demotion}: Member): number =>
  advbase * 1_000 + (Math.min(skewMax, advskew + demotion) * 1_000) / 256;
/** carp_setrun() */
const patienceMs = ({advbase, advskew}: Member): number =>
  3 * advbase * 1_000 + (advskew * 1_000) / 256;

/** carp_set_state() */
export function enter(segment: Segment, name: string, state: State): void {
  const member = segment.members[name]!;
  if (member.state !== state) segment.events.push(`${name} ${state}`);
  member.state = state;
  // A new master speaks at once.
  member.dueMs = segment.nowMs + (state === 'BACKUP' ? patienceMs(member) : 0);
}

/** The timers of carp_setrun(). That of a backup calls carp_master_down(). */
export function advance(segment: Segment, toMs: number): void {
  for (;;) {
    const [next] = Object.entries(segment.members)
      .filter(([, {state, dueMs}]) => state !== 'INIT' && dueMs <= toMs)
      .sort(([, left], [, right]) => left.dueMs - right.dueMs);
    if (next === undefined) break;
    const [name, member] = next;
    segment.nowMs = Math.max(segment.nowMs, member.dueMs);
    if (member.state === 'BACKUP') enter(segment, name, 'MASTER');
    else speak(segment, name);
  }
  segment.nowMs = Math.max(segment.nowMs, toMs);
}

function speak(segment: Segment, name: string): void {
  const speaker = segment.members[name]!;
  speaker.dueMs = segment.nowMs + intervalMs(speaker);
  if (speaker.isCut) return;
  segment.send?.(intervalMs(speaker));
  for (const [other, member] of Object.entries(segment.members)) {
    if (other === name || member.isCut || member.state === 'INIT') continue;
    hear(segment, other, intervalMs(speaker));
  }
}

/** carp_input_c() */
export function hear(segment: Segment, name: string, heardMs: number): void {
  const member = segment.members[name]!;
  if (member.state === 'MASTER') {
    // Of two that are equal both yield.
    if (intervalMs(member) >= heardMs) enter(segment, name, 'BACKUP');
    return;
  }
  const isBetter = member.preempt && intervalMs(member) < heardMs;
  if (isBetter || patienceMs(member) < heardMs) enter(segment, name, 'MASTER');
  else member.dueMs = segment.nowMs + patienceMs(member);
}
