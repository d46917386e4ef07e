/**
 * Classifies PostgreSQL errors by their SQLSTATE. The message text depends on `lc_messages`, so no
 * decision is based on it.
 */

export const states = {
  notUnderstood: '08P01',
  notAdmitted: '28000',
  wrongPassword: '28P01',
  tooMany: '53300',
  /** The server is starting up, recovering or shutting down (`cannot_connect_now`). */
  notNow: '57P03',
} as const;

/** Returns true if the error ends the session. A null state means that the server sent no error. */
export function endsSession(state: string | null): boolean {
  return state === null || state.startsWith('57P');
}

/**
 * Returns true for a system error (class 58, such as an I/O error) or an internal error (class XX,
 * such as corruption). A rejected login is neither.
 */
export function isDamage(state: string): boolean {
  return /^(?:58|XX)/.test(state);
}

/**
 * Returns true if a running server rejects ha's login. `3D000` means that the database is missing.
 */
export function isRefusal(state: string | null): boolean {
  const {notUnderstood, notAdmitted, wrongPassword, tooMany} = states;
  return [notUnderstood, notAdmitted, wrongPassword, tooMany, '3D000'].includes(state ?? '');
}

/**
 * Classifies the error with which the superuser's login has failed:
 * - `damaged`: the server cannot begin any session, and needs a restart or a failover. For a
 *   superuser, a lack of privilege (42501) can only be about the server's own files.
 * - `unserved`: the server lacks a resource (class 53), such as connections or memory. The clients
 *   would use it up on another node too.
 * - `rejected`: the rules do not admit ha, which says nothing about other clients.
 * - `unclear`: any other failure.
 */
export function loginVerdict(
  state: string | null,
): 'damaged' | 'unserved' | 'rejected' | 'unclear' {
  if (state === null) return 'unclear';
  if (isDamage(state) || state === '42501') return 'damaged';
  if (state.startsWith('53')) return 'unserved';
  return isRefusal(state) ? 'rejected' : 'unclear';
}

/** Returns advice for the operator on how to let ha log in again on the Unix socket. */
export function remedyFor(state: string, user: string): string {
  if (state === states.tooMany) return 'raise max_connections and max_wal_senders';
  if (!/^(?:08|28)/.test(state)) return 'ha needs the database postgres';
  return `let ${user} log in by "local all ${user} peer" at the top of pg_hba.conf, and reload`;
}
