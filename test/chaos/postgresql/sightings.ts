/** What the clients of a database have seen, and what follows from it. */

/** A commit that a server has confirmed, or its answer that it is a primary. */
export interface Sighting {
  readonly host: string;
  /** Counts the connections of one client. */
  readonly session: number;
  /** What a commit has stored. No two commits have the same. */
  readonly number: number;
  readonly askedMs: number;
  readonly answeredMs: number;
}

/** The same in all processes of this machine. */
export const nowMs = (): number => Number(process.hrtime.bigint() / 1_000n) / 1_000;

export function missingOf(commits: readonly Sighting[], stored: readonly number[]): Sighting[] {
  const there = new Set(stored);
  return commits.filter(({number}) => !there.has(number));
}

export function lostOf(commits: readonly Sighting[], stored: readonly number[]): readonly string[] {
  const lost = missingOf(commits, stored);
  return [...Map.groupBy(lost, ({host}) => host)].map(
    ([host, all]) => `lost: ${all.length} commits of ${host}, the first is ${all[0]!.number}`,
  );
}

/**
 * PostgreSQL ends all sessions before it is a standby again. So a server was a primary without a
 * break from the first such answer of a session to its last such question.
 */
export function overlapsOf(primaries: readonly Sighting[]): readonly string[] {
  const sessions = Map.groupBy(primaries, ({host, session}) => `${host} ${session}`);
  const terms = [...sessions.values()].map((all) => ({
    host: all[0]!.host,
    fromMs: all[0]!.answeredMs,
    toMs: all.at(-1)!.askedMs,
  }));
  return terms.flatMap((one, index) =>
    terms
      .slice(index + 1)
      .filter(({host, fromMs, toMs}) => host !== one.host && fromMs < one.toMs && one.fromMs < toMs)
      .map(({host}) => `two writers: ${one.host} and ${host}`),
  );
}

/** The time for which a whole machine was paused. `toMs` is Infinity while it still is. */
export interface Pause {
  readonly host: string;
  readonly fromMs: number;
  toMs: number;
}

/** After this time, a machine that has woken up must have noticed a takeover. */
const wakingMs = 5_000;

/** Leaves out the answers of a server that has just woken up, because they may be stale. */
export function withoutWaking(
  primaries: readonly Sighting[],
  pauses: readonly Pause[],
): readonly Sighting[] {
  const isWaking = ({host, answeredMs}: Sighting): boolean =>
    pauses.some(
      (one) => one.host === host && one.fromMs <= answeredMs && answeredMs <= one.toMs + wakingMs,
    );
  return primaries.filter((one) => !isWaking(one));
}

/** The longest time without a confirmed commit that has ended after that moment. */
export function gapOf(commits: readonly Sighting[], sinceMs: number): number {
  const times = commits.map(({answeredMs}) => answeredMs).sort((left, right) => left - right);
  return times.reduce(
    (most, time, index) =>
      time > sinceMs ? Math.max(most, time - (times[index - 1] ?? sinceMs)) : most,
    0,
  );
}
