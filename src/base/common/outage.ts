/** The codes that say that a service may serve no client. The status and the history go by them. */

/** No node is heard to run it: it is known not to serve, or that is not known. */
export const absences = ['DOWN', 'NOT_KNOWN'] as const;

export const isOfAbsence = (code: unknown): boolean => absences.some((one) => one === code);

/** These are about a service that is STARTED. */
export const outageCodes = [
  'CLIENTS_CUT_OFF',
  'COMMITS_WAITING',
  'NOT_SERVING',
  'RESOURCE_BROKEN',
  'RESOURCE_UNKNOWN',
] as const;

export const mayBeOutage = (code: unknown): boolean => outageCodes.some((one) => one === code);

/**
 * True if the health routes must send clients away from a node because of a resource's fault.
 *
 * The fault `unserved` is an outage, but the service stays on its node, so a load balancer has no
 * better one to choose. A failing route would make it drop the clients that are still served. With
 * exhausted connections that would also clear the fault, and the route would flap.
 */
export function failsHealthRoute(fault: {
  readonly kind: string;
  readonly severity: string;
}): boolean {
  return fault.severity === 'critical' && fault.kind !== 'unserved';
}

/** A mere warning is about an optional resource. The records of 0.3 have no severity. */
export function isOutage(alarm: {readonly code?: unknown; readonly severity?: unknown}): boolean {
  return mayBeOutage(alarm.code) && alarm.severity !== 'warning';
}
