/**
 * A client with plain sockets at the other end of a cable. A chain after the holds counts what has
 * passed, so nothing waits for a packet that was dropped.
 */

import {execFileSync, execSync, spawn} from 'node:child_process';
import {createSocket} from 'node:dgram';
import {once} from 'node:events';
import {createServer} from 'node:net';

/** For each line with an address it sends one packet of each kind, and last one to port 9. */
const client = `
  import {createSocket} from 'node:dgram';
  import {once} from 'node:events';
  import {connect} from 'node:net';
  import {createInterface} from 'node:readline';
  const open = (port, host) => connect(port, host).on('error', () => undefined);
  const spare = {};
  for (const host of ['10.9.0.1', 'fd09::1']) for (const port of [2049, 80]) {
    spare[host + port] = Array.from({length: 25}, () => open(port, host));
    await Promise.all(spare[host + port].map((one) => once(one, 'connect')));
  }
  console.log('ready');
  for await (const host of createInterface({input: process.stdin})) {
    const udp = createSocket(host.includes(':') ? 'udp6' : 'udp4');
    const send = (port) => new Promise((sent) => udp.send('x', port, host, sent));
    for (const port of [2049, 80]) {
      const [fresh, old] = [open(port, host), spare[host + port].pop()];
      await new Promise((sent) => old.write('x', sent));
      await send(port);
      await new Promise(setImmediate);
      fresh.destroy();
      await once(old.resetAndDestroy(), 'close');
    }
    await send(9);
    udp.close();
  }`;

const kinds = [2049, 80].flatMap((port) => [
  [`new:${port}`, `tcp dport ${port} tcp flags == syn`],
  [`open:${port}`, `tcp dport ${port} tcp flags & psh == psh`],
  [`udp:${port}`, `iif d0 udp dport ${port}`],
]);
const counted = [...kinds, ['local', 'iif lo udp dport 2049']];

/** Returns a function that names the kinds of packets which do not reach an address now. */
export async function layCable(): Promise<(address: string) => Promise<string>> {
  execSync('ip -n owner addr add 10.9.0.2/16 dev e0; ip -n owner addr add fd09::2/64 dev e0 nodad');
  const input = [
    'add table inet seen',
    'add chain inet seen in {type filter hook input priority 0;}',
    ...counted.map((_, at) => `add counter inet seen c${at}`),
    ...counted.map(([, match], at) => `add rule inet seen in ${match} counter name c${at}`),
  ].join('\n');
  execFileSync('nft', ['-f', '-'], {input});
  for (const port of [2049, 80]) {
    await once(
      createServer((socket) => socket.on('error', () => undefined)).listen(port),
      'listening',
    );
  }
  const last = createSocket('udp6').bind(9);
  const words = ['netns', 'exec', 'owner', process.execPath, '--input-type=module', '-e', client];
  const child = spawn('ip', words, {stdio: ['pipe', 'pipe', 'inherit']});
  await once(child.stdout, 'data');
  takeCounts();
  return async (address) => {
    const own = createSocket(address.includes(':') ? 'udp6' : 'udp4');
    await new Promise((sent) => own.send('x', 2049, address, sent));
    own.close();
    child.stdin.write(`${address}\n`);
    await once(last, 'message');
    const counts = takeCounts();
    return counted.flatMap(([name], at) => (counts[at] === 0 ? [name] : [])).join(' ');
  };
}

function takeCounts(): readonly number[] {
  const text = execSync('nft reset counters table inet seen', {encoding: 'utf8'});
  return [...text.matchAll(/packets (\d+)/g)].map(([, count]) => Number(count));
}
