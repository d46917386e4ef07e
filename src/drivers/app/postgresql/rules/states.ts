/** What an SQLSTATE says of a server. Its words follow `lc_messages`, so they decide nothing. */

export const states = {
  notUnderstood: '08P01',
  notAdmitted: '28000',
  wrongPassword: '28P01',
  tooMany: '53300',
  /** It starts, recovers or shuts down. */
  notNow: '57P03',
} as const;

/** True if the session has ended with this error, or with no word of the server. */
export function endsSession(state: string | null): boolean {
  return state === null || state.startsWith('57P');
}

/** True for an error of the system below the server, or for damage. A refusal is neither. */
export function isDamage(state: string): boolean {
  return /^(?:58|XX)/.test(state);
}

/** True if a server that runs does not let ha in. `3D000`: the database is missing. */
export function isRefusal(state: string | null): boolean {
  const {notUnderstood, notAdmitted, wrongPassword, tooMany} = states;
  return [notUnderstood, notAdmitted, wrongPassword, tooMany, '3D000'].includes(state ?? '');
}

/** What lets ha in again on the socket. */
export function remedyFor(state: string, user: string): string {
  if (state === states.tooMany) return 'raise max_connections and max_wal_senders';
  if (!/^(?:08|28)/.test(state)) return 'ha needs the database postgres';
  return `let ${user} log in by "local all ${user} peer" at the top of pg_hba.conf, and reload`;
}
