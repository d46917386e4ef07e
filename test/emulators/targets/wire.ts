/**
 * The iSCSI side of an emulated target, as far as an INQUIRY goes (RFC 7143; SPC-4, 6.4): who may
 * log in and what is seen then is asked of the emulator each time.
 */

import {once} from 'node:events';
import {createServer, type AddressInfo, type Server, type Socket} from 'node:net';
import type {LunIdentity} from '../../../src/drivers/share/iscsi/type.ts';

/** Disks by their numbers; null: that initiator is not let in. */
export type FindUnits = (iqn: string, initiator: string) => ReadonlyMap<number, LunIdentity> | null;

export class Wire {
  readonly #server: Server;

  private constructor(server: Server) {
    this.#server = server;
  }

  static async listen(find: FindUnits, port = 0): Promise<Wire> {
    const server = createServer((socket) => {
      socket.on('error', () => undefined); // Who asks hangs up when it knows enough.
      serve(socket, find);
    });
    server.listen(port, '127.0.0.1');
    await once(server, 'listening');
    return new Wire(server);
  }

  get port(): number {
    return (this.#server.address() as AddressInfo).port;
  }

  close(): void {
    this.#server.close();
  }
}

function serve(socket: Socket, find: FindUnits): void {
  let bytes = Buffer.alloc(0);
  let units: ReadonlyMap<number, LunIdentity> | null = null;
  socket.on('data', (chunk: Buffer) => {
    bytes = Buffer.concat([bytes, chunk]);
    while (bytes.length >= 48) {
      const length = bytes.readUIntBE(5, 3);
      const end = 48 + length + (-length & 3);
      if (bytes.length < end) return;
      const [header, data] = [bytes.subarray(0, 48), bytes.subarray(48, 48 + length)];
      bytes = bytes.subarray(end);
      if ((header[0]! & 0x3f) === 0x03) {
        const keys = new Map(
          data
            .toString('latin1')
            .split('\0')
            .map((line) => line.split('=') as [string, string]),
        );
        units = find(keys.get('TargetName')!, keys.get('InitiatorName')!);
        reply(socket, header, {opcode: 0x23, flags: 0x87, status: units === null ? 0x0202 : 0});
      } else {
        const unit = units?.get(header[9]!);
        const page = (header[33]! & 1) === 0 ? null : header[34]!;
        if (unit === undefined) reply(socket, header, {opcode: 0x21, flags: 0x80, scsi: 2});
        else reply(socket, header, {opcode: 0x25, flags: 0x81, data: inquiryData(unit, page)});
      }
    }
  });
}

function reply(
  socket: Socket,
  asked: Buffer,
  answer: {opcode: number; flags: number; status?: number; scsi?: number; data?: Buffer},
): void {
  const {opcode, flags, status = 0, scsi = 0, data = Buffer.alloc(0)} = answer;
  const header = Buffer.alloc(48);
  header.set([opcode, flags, 0, scsi]);
  header.writeUIntBE(data.length, 5, 3);
  asked.copy(header, 16, 16, 20);
  if (opcode === 0x23) header.writeUInt16BE(status, 36);
  socket.write(Buffer.concat([header, data, Buffer.alloc(-data.length & 3)]));
}

function inquiryData({naa, serial, vendor, product}: LunIdentity, page: number | null): Buffer {
  if (page === null) {
    const text = `${vendor.padEnd(8)}${product.padEnd(16)}0001`;
    return Buffer.concat([Buffer.from([0, 0, 5, 2, 31, 0, 0, 0]), Buffer.from(text)]);
  }
  const body =
    page === 0x80
      ? Buffer.from(serial)
      : Buffer.concat([Buffer.from([0x01, 0x03, 0, 16]), Buffer.from(naa, 'hex')]);
  return Buffer.concat([Buffer.from([0, page, 0, body.length]), body]);
}
