/**
 * Parses and formats durations such as `500ms 10s 5m 1h30m 2d 1w`. The caller passes the unit to
 * assume for a bare number, because this default differs between file formats.
 */

const unitMs: Readonly<Record<string, number>> = {
  ms: 1,
  s: 1_000,
  m: 60_000,
  h: 3_600_000,
  d: 86_400_000,
  w: 7 * 86_400_000,
};

/** Ten years. A longer duration is probably a typing error. */
export const durationMsMax = 10 * 365 * unitMs['d']!;

/** Returns milliseconds, or null if the text is not a duration from 0 to ten years. */
export function parseDuration(text: string, bareUnit: 'ms' | 's' | 'm' = 's'): number | null {
  // A blank may stand before or after a unit, as in `1 h 30 m`.
  const trimmed = text.trim().replaceAll(/(?<=\d) (?=[a-z])|(?<=[a-z]) (?=\d)/g, '');
  if (/^\d+(\.\d+)?$/.test(trimmed)) return bounded(Number(trimmed) * unitMs[bareUnit]!);
  if (!/^(\d+(\.\d+)?(ms|s|m|h|d|w))+$/.test(trimmed)) return null;
  let totalMs = 0;
  for (const [, count, unit] of trimmed.matchAll(/(\d+(?:\.\d+)?)(ms|s|m|h|d|w)/g)) {
    totalMs += Number(count) * unitMs[unit!]!;
  }
  return bounded(totalMs);
}

/** Writes a duration with units, so that parseDuration can read it: `90500` becomes `1m30.5s`. */
export function formatDuration(durationMs: number): string {
  const wholeMs = Math.round(Math.abs(durationMs));
  const sign = durationMs < 0 && wholeMs > 0 ? '-' : '';
  if (wholeMs < 1_000) return `${sign}${wholeMs}ms`;
  let restMs = wholeMs;
  let text = '';
  for (const unit of ['d', 'h', 'm'] as const) {
    const count = Math.floor(restMs / unitMs[unit]!);
    if (count > 0) text += `${count}${unit}`;
    restMs -= count * unitMs[unit]!;
  }
  if (restMs > 0) text += `${Number((restMs / 1_000).toFixed(3))}s`;
  return sign + text;
}

/**
 * Formats an age for display: `1.3 s`, `4 min`, `3 h`, `2 d`. Larger ages are rounded more
 * coarsely.
 */
export function formatAge(ageMs: number): string {
  if (ageMs < 10_000) return `${(Math.max(0, ageMs) / 1_000).toFixed(1)} s`;
  if (ageMs < 120_000) return `${Math.round(ageMs / 1_000)} s`;
  if (ageMs < 7_200_000) return `${Math.round(ageMs / 60_000)} min`;
  if (ageMs < 172_800_000) return `${Math.round(ageMs / 3_600_000)} h`;
  return `${Math.round(ageMs / 86_400_000)} d`;
}

function bounded(totalMs: number): number | null {
  return Number.isFinite(totalMs) && totalMs <= durationMsMax ? Math.round(totalMs) : null;
}
