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
