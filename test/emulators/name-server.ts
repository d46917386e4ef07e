/**
 * A name server on loopback (RFC 1035) that answers as its table says, and can refuse, fail and
 * keep silent. What real servers answer is in test/conformance/network.test.ts.
 */

import {createSocket, type Socket} from 'node:dgram';
import {once} from 'node:events';
import {parseAddress} from '../../src/base/common/ip-address.ts';

/** Addresses of a name, or what is wrong with it. What is not in the table is no name. */
export interface NameRow {
  readonly a?: readonly string[] | Failure;
  readonly aaaa?: readonly string[] | Failure;
}
type Failure = 'SERVFAIL' | 'REFUSED' | 'silence';

const codes = {SERVFAIL: 2, NXDOMAIN: 3, REFUSED: 5} as const;
const types: Readonly<Record<number, 'a' | 'aaaa'>> = {1: 'a', 28: 'aaaa'};

export class NameServer {
  /** By name, as it was asked for. */
  readonly table = new Map<string, NameRow>();
  readonly asked: string[] = [];
  readonly #socket: Socket;

  private constructor(socket: Socket) {
    this.#socket = socket;
    socket.on('message', (query, {port, address}) => {
      const answer = this.#answer(query);
      if (answer !== null) socket.send(answer, port, address);
    });
  }

  static async open(): Promise<NameServer> {
    const socket = createSocket('udp4');
    socket.bind(0, '127.0.0.1');
    await once(socket, 'listening');
    return new NameServer(socket);
  }

  get address(): string {
    return `127.0.0.1:${this.#socket.address().port}`;
  }

  async close(): Promise<void> {
    this.#socket.close();
    await once(this.#socket, 'close');
  }

  #answer(query: Buffer): Buffer | null {
    const {name, end} = nameIn(query);
    const type = types[query.readUInt16BE(end)];
    this.asked.push(`${type} ${name}`);
    const row = this.table.get(name);
    const found = type === undefined ? [] : (row?.[type] ?? []);
    if (found === 'silence') return null;
    if (typeof found === 'string') return reply(query, end, {code: codes[found], records: []});
    const records = found.map((text) => record(parseAddress(text)!.bytes));
    return reply(query, end, {code: row === undefined ? codes.NXDOMAIN : 0, records});
  }
}

function nameIn(query: Buffer): {readonly name: string; readonly end: number} {
  const labels: string[] = [];
  let at = 12;
  for (; query[at] !== 0; at += query[at]! + 1) {
    labels.push(query.toString('latin1', at + 1, at + 1 + query[at]!));
  }
  return {name: labels.join('.').toLowerCase(), end: at + 1};
}

/** The name by a pointer to the question, one hour, IN. */
function record(bytes: readonly number[]): Buffer {
  const type = bytes.length === 4 ? 1 : 28;
  return Buffer.from([0xc0, 12, 0, type, 0, 1, 0, 0, 14, 16, 0, bytes.length, ...bytes]);
}

function reply(
  query: Buffer,
  questionEnd: number,
  {code, records}: {readonly code: number; readonly records: readonly Buffer[]},
): Buffer {
  const header = Buffer.alloc(12);
  query.copy(header, 0, 0, 2);
  header.writeUInt16BE(0x8180 | code, 2);
  header.writeUInt16BE(1, 4);
  header.writeUInt16BE(records.length, 6);
  return Buffer.concat([header, query.subarray(12, questionEnd + 4), ...records]);
}
