import {once} from 'node:events';
import {createServer, type AddressInfo, type Socket} from 'node:net';
import {expect, test} from 'vitest';
import {inquire} from '../../../src/drivers/share/iscsi/inquiry.ts';

test.each([
  ['ends', (socket: Socket) => socket.end()],
  ['resets', (socket: Socket) => socket.resetAndDestroy()],
])('a target that %s the connection closed it', async (_how, close) => {
  const target = createServer((socket) => {
    socket.on('error', () => undefined).once('data', () => close(socket));
  }).listen(0, '127.0.0.1');
  await once(target, 'listening');
  const {port} = target.address() as AddressInfo;
  const address = {host: '127.0.0.1', port, iqn: 'iqn.2026-11.net.example:a', lun: 1};
  const seen = await inquire({...address, initiator: 'iqn.2026-11.net.example:b'}, 5_000);
  target.close();
  expect(seen).toMatchSnapshot();
});
