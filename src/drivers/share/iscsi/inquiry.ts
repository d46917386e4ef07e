/**
 * A minimal iSCSI client that reads a disk's identity as real clients see it. It opens a session
 * (RFC 7143) and sends INQUIRY commands (SPC-4, 6.4). This tests the export end to end, and not
 * only its configuration.
 */

import {createConnection, type Socket} from 'node:net';
import {messageOf} from '../../../base/common/result.ts';
import type {LunIdentity} from './type.ts';

export interface LunAddress {
  readonly host: string;
  readonly port: number;
  readonly iqn: string;
  readonly lun: number;
  /** The initiator name for the login. */
  readonly initiator: string;
}

const headerBytes = 48;
const opcodes = {command: 0x01, login: 0x43, answered: 0x21, loggedIn: 0x23, data: 0x25} as const;
/**
 * The login parameters (RFC 7143, 13). All parameters that a target might want to negotiate are
 * sent up front, because this client does not implement further negotiation.
 */
const proposals = [
  'SessionType=Normal',
  'HeaderDigest=None',
  'DataDigest=None',
  'MaxConnections=1',
  'InitialR2T=Yes',
  'ImmediateData=Yes',
  'MaxRecvDataSegmentLength=8192',
  'MaxBurstLength=262144',
  'FirstBurstLength=65536',
  'DefaultTime2Wait=2',
  'DefaultTime2Retain=0',
  'MaxOutstandingR2T=1',
  'DataPDUInOrder=Yes',
  'DataSequenceInOrder=Yes',
  'ErrorRecoveryLevel=0',
];
const answerBytesMax = 255;
/** The pages with the identity of the disk (SPC-4, 7.8). */
const pages = {serial: 0x80, designators: 0x83} as const;

const closedText = 'the target closed the connection';

/** Logs in to the target and reads the disk's identity. Returns an error message if this fails. */
export async function inquire(
  address: LunAddress,
  deadlineMs: number,
): Promise<LunIdentity | string> {
  const socket = createConnection({host: address.host, port: address.port});
  const late = new Error(`the target did not answer within ${deadlineMs} ms`);
  const timer = setTimeout(() => socket.destroy(late), deadlineMs);
  try {
    return await ask(new Session(socket), address);
  } catch (error) {
    // ECONNRESET means that the target closed the connection without reading all that we sent.
    // Report it like any other closed connection.
    if ((error as NodeJS.ErrnoException).code === 'ECONNRESET') return closedText;
    return messageOf(error);
  } finally {
    clearTimeout(timer);
    socket.destroy();
  }
}

async function ask(session: Session, {iqn, lun, initiator}: LunAddress): Promise<LunIdentity> {
  await session.login(iqn, initiator);
  const standard = await session.inquiry(lun, null);
  const serial = await session.inquiry(lun, pages.serial);
  const designators = await session.inquiry(lun, pages.designators);
  const text = (from: Buffer, start: number, end: number): string =>
    from.toString('latin1', start, end).replaceAll('\0', ' ').trim();
  return {
    vendor: text(standard, 8, 16),
    product: text(standard, 16, 32),
    serial: text(serial, 4, 4 + serial.readUInt16BE(2)),
    naa: naaOf(designators),
  };
}

/**
 * Returns the 16-byte NAA identifier of the disk (designator type 3) in hexadecimal. Returns an
 * empty text if the disk has none.
 */
export function naaOf(page: Buffer): string {
  const end = Math.min(page.length, 4 + page.readUInt16BE(2));
  for (let at = 4; at + 4 <= end; at += 4 + page[at + 3]!) {
    const hex = page.toString('hex', at + 4, at + 4 + page[at + 3]!);
    if ((page[at + 1]! & 0x0f) === 3 && hex.length === 32) return hex;
  }
  return '';
}

interface Unit {
  readonly header: Buffer;
  readonly data: Buffer;
}

class Session {
  readonly #socket: Socket;
  readonly #units: AsyncIterator<Unit>;
  #sequence = 1;

  constructor(socket: Socket) {
    this.#socket = socket;
    this.#units = unitsOf(socket);
  }

  async login(iqn: string, initiator: string): Promise<void> {
    const keys = [`InitiatorName=${initiator}`, `TargetName=${iqn}`, ...proposals];
    // 0x87: after the negotiation of parameters, the session goes straight to the full feature
    // phase.
    const header = this.#header(opcodes.login, 0x87);
    header.writeUInt8(0x80, 8); // A session identifier of type "random" (RFC 7143, 11.12.5).
    this.#send(header, Buffer.from(keys.map((key) => `${key}\0`).join(''), 'latin1'));
    const {header: reply} = await this.#next();
    const status = reply.readUInt16BE(36);
    if (reply[0] !== opcodes.loggedIn || status !== 0) {
      throw new Error(`the target refused the login: status 0x${status.toString(16)}`);
    }
    if ((reply[1]! & 0x80) === 0) throw new Error('the target did not complete the login');
  }

  async inquiry(lun: number, page: number | null): Promise<Buffer> {
    const header = this.#header(opcodes.command, 0xc1);
    header.writeUInt8(lun, 9);
    header.writeUInt32BE(answerBytesMax, 20);
    header.set([0x12, page === null ? 0 : 1, page ?? 0, 0, answerBytesMax, 0], 32);
    this.#send(header, Buffer.alloc(0));
    this.#sequence += 1;
    let data = Buffer.alloc(0);
    for (;;) {
      const unit = await this.#next();
      const isData = unit.header[0] === opcodes.data;
      if (isData) data = Buffer.concat([data, unit.data]);
      else if (unit.header[0] !== opcodes.answered) continue;
      // Keep reading until the status of the command arrives. It comes either in the last data
      // packet, which then has this flag set, or in a separate packet after the data.
      if (isData && (unit.header[1]! & 1) === 0) continue;
      if (unit.header[3] !== 0 || data.length < 5)
        throw new Error('the disk does not answer INQUIRY');
      return data;
    }
  }

  #header(opcode: number, flags: number): Buffer {
    const header = Buffer.alloc(headerBytes);
    header.set([opcode, flags]);
    header.writeUInt32BE(this.#sequence, 16);
    header.writeUInt32BE(this.#sequence, 24);
    return header;
  }

  #send(header: Buffer, data: Buffer): void {
    header.writeUIntBE(data.length, 5, 3);
    this.#socket.write(Buffer.concat([header, data, Buffer.alloc(-data.length & 3)]));
  }

  async #next(): Promise<Unit> {
    const {done, value} = await this.#units.next();
    if (done === true) throw new Error(closedText);
    return value;
  }
}

async function* unitsOf(socket: Socket): AsyncGenerator<Unit> {
  let bytes = Buffer.alloc(0);
  for await (const chunk of socket) {
    bytes = Buffer.concat([bytes, chunk as Buffer]);
    for (;;) {
      if (bytes.length < headerBytes) break;
      const length = bytes.readUIntBE(5, 3);
      const from = headerBytes + 4 * bytes[4]!;
      const end = from + length + (-length & 3);
      if (bytes.length < end) break;
      yield {header: bytes.subarray(0, headerBytes), data: bytes.subarray(from, from + length)};
      bytes = bytes.subarray(end);
    }
  }
}
