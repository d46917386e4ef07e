/** What the refusal of a webhook means for the next attempt. */

import type {Answer} from './answer.ts';

/** The message itself is wrong. A wrong address or key (401 to 404) can be corrected meanwhile. */
const permanent = new Set([400, 413, 415, 422]);
const tooMany = 429;
/** The pause after a 429 that names none, ms. */
const pauseMs = 60_000;
/** A wrong header must not silence the alerts for days. */
const pauseMsMax = 3_600_000;

interface Headers {
  readonly 'retry-after'?: string | undefined;
  readonly 'date'?: string | undefined;
}

export function refusalOf(
  status: number,
  headers: Headers,
  nowMs: number,
): Pick<Answer, 'isPermanent' | 'retryAfterMs'> {
  const askedMs = askedPauseMs(headers, nowMs);
  if (askedMs > 0) return {retryAfterMs: Math.min(askedMs, pauseMsMax)};
  if (status === tooMany && Number.isNaN(askedMs)) return {retryAfterMs: pauseMs};
  return permanent.has(status) ? {isPermanent: true} : {};
}

/** Retry-After has seconds, or a date by the receiver's clock. NaN if it has neither. */
function askedPauseMs({'retry-after': asked = '', date = ''}: Headers, nowMs: number): number {
  if (/^\d+(?:\.\d+)?$/.test(asked)) return Math.ceil(Number(asked) * 1_000);
  return asked.endsWith(' GMT') ? Date.parse(asked) - (Date.parse(date) || nowMs) : Number.NaN;
}
