/** The codes that say that a service may serve no client. The status and the history go by them. */

/** No node is heard to run it: it is known not to serve, or that is not known. */
export const absences = ['DOWN', 'NOT_KNOWN'] as const;

export const isOfAbsence = (code: unknown): boolean => absences.some((one) => one === code);

/** These are about a service that is STARTED. */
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
