/** A TCP connection as a short text, which can be compared, kept in a set and sent. */

/**
 * In hexadecimal: the address of this side, the address of the client, and their ports in the same
 * order. An address has 4 or 16 bytes. A listener has zeros for the client.
 */
export type Connection = string;

const portsChars = 8;

export function isConnection(value: unknown): value is Connection {
  return typeof value === 'string' && /^(?:[\da-f]{24}|[\da-f]{72})$/.test(value);
}

export function hexOf(bytes: readonly number[]): string {
  return bytes.map((byte) => byte.toString(16).padStart(2, '0')).join('');
}

/** The address of this side, in hexadecimal. */
export function ownAddress(connection: Connection): string {
  return connection.slice(0, (connection.length - portsChars) / 2);
}

/** The port of this side, in hexadecimal. */
export function ownPort(connection: Connection): string {
  return connection.slice(-portsChars, -portsChars / 2);
}
