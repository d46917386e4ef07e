/** When a service that is STARTED serves no client. The history and the metrics go by this. */

const codes: ReadonlySet<unknown> = new Set([
  'CLIENTS_CUT_OFF',
  'COMMITS_WAITING',
  'RESOURCE_BROKEN',
  'RESOURCE_UNKNOWN',
]);

export const mayBeOutage = (code: unknown): boolean => codes.has(code);

/** A mere warning is about an optional resource. The records of 0.3 have no severity. */
export function isOutage(alarm: {readonly code?: unknown; readonly severity?: unknown}): boolean {
  return mayBeOutage(alarm.code) && alarm.severity !== 'warning';
}
