/** Requests to the node that served this page. The token is stored only in this browser tab. */

const tokenKey = 'understudy-token';
/** The timeout for a request to the node. */
const answerMsMax = 5_000;

export const token = {
  get: (): string => sessionStorage.getItem(tokenKey) ?? '',
  set: (text: string): void => sessionStorage.setItem(tokenKey, text.trim()),
};

export interface Reply {
  /** The HTTP status, or 0 if there was no response. */
  readonly status: number;
  readonly body: unknown;
}

export function headers(): Record<string, string> {
  const known = token.get();
  return known === '' ? {} : {authorization: `Bearer ${known}`};
}

export async function ask(path: string, signal = AbortSignal.timeout(answerMsMax)): Promise<Reply> {
  return reply(() => fetch(path, {headers: headers(), signal}));
}

/**
 * Sends a command to the server. Unlike `ask`, it sets no timeout, because the server responds only
 * after the command has finished.
 */
export async function order(path: string, body: object): Promise<Reply> {
  const json = {'content-type': 'application/json'};
  const init = {method: 'POST', headers: {...headers(), ...json}, body: JSON.stringify(body)};
  return reply(() => fetch(path, init));
}

async function reply(send: () => Promise<Response>): Promise<Reply> {
  try {
    const response = await send();
    return {status: response.status, body: await response.json()};
  } catch {
    return {status: 0, body: null};
  }
}

export const noResponse = 'The node did not respond.';

/** The error message of the server. */
export function errorOf({status, body}: Reply): string {
  const {error} = (body ?? {}) as {readonly error?: unknown};
  if (typeof error === 'string') return error;
  return status === 0 ? noResponse : `HTTP status ${status}`;
}
