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

/**
 * Sends a request with the stored token, and forgets that token if the node refuses it. Otherwise a
 * forgotten tab would repeat it until the node bars all clients with the same address.
 */
export async function send(
  path: string,
  init: Omit<RequestInit, 'headers'> & {readonly headers?: Readonly<Record<string, string>>},
): Promise<Response> {
  const sent = token.get();
  const headers = {...init.headers, ...(sent !== '' && {authorization: `Bearer ${sent}`})};
  const response = await fetch(path, {...init, headers});
  if (response.status === 401 && token.get() === sent) token.set('');
  return response;
}

export async function ask(path: string, signal = AbortSignal.timeout(answerMsMax)): Promise<Reply> {
  return reply(send(path, {signal}));
}

/**
 * Sends a command to the server. Unlike `ask`, it sets no timeout, because the server responds only
 * after the command has finished.
 */
export async function order(path: string, body: object): Promise<Reply> {
  const headers = {'content-type': 'application/json'};
  return reply(send(path, {method: 'POST', headers, body: JSON.stringify(body)}));
}

async function reply(sent: Promise<Response>): Promise<Reply> {
  try {
    const response = await sent;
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
