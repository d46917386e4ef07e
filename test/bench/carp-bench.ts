/** What it costs to hear CARP: far more advertisements than any segment has, all of them signed. */

import {createHmac} from 'node:crypto';
import {writeFileSync} from 'node:fs';
import {join} from 'node:path';
import {fileURLToPath} from 'node:url';
import {internetChecksum} from '../../src/base/common/internet-checksum.ts';
import {startCluster} from '../cluster/harness/cluster.ts';
import {clusterObstacle} from '../cluster/harness/obstacle.ts';
import {waitFor} from '../cluster/harness/wait-for.ts';
import {row, type Row} from './measure.ts';

const perSecond = 1_000;
const groups = 250;
const seconds = 20;
const percentMax = 5;
/** The first and the last moment are cut. */
const wholeShare = 0.97;
const password = 'secret';

/** Raw datagrams of IPv4 from a file, at a rate, until it is killed. */
const sender = `use Socket;
my ($file, $source, $rate) = @ARGV;
open(my $in, '<', $file) or die; my @packets = map { chomp; pack('H*', $_) } <$in>;
socket(my $s, AF_INET, SOCK_RAW, 112) or die "socket: $!";
setsockopt($s, 0, 33, pack('C', 255)); setsockopt($s, 0, 32, inet_aton($source));
my $to = sockaddr_in(0, inet_aton('224.0.0.18'));
use Time::HiRes qw(time sleep);
my ($begun, $sent) = (time(), 0);
while (1) {
  my $due = (time() - $begun) * $rate;
  while ($sent < $due) { send($s, $packets[$sent++ % @packets], 0, $to) or die "send: $!"; }
  sleep(0.005);
}
`;

interface Heard {
  /** Of a core. */
  readonly share: number;
  readonly perSecond: number;
  readonly missigned: number;
  readonly dropped: readonly unknown[];
}

export async function carpBench(): Promise<readonly Row[]> {
  const obstacle = clusterObstacle();
  if (obstacle !== null) {
    process.stderr.write(`bench: no listener was measured: ${obstacle}\n`);
    return [];
  }
  const cluster = await startCluster({disk: 'none', links: 1});
  try {
    const packets = join(cluster.shared, 'packets');
    const program = join(cluster.shared, 'send.pl');
    const all = Array.from({length: groups}, (_, index) => advertisement(index + 1));
    writeFileSync(packets, `${all.map((one) => one.toString('hex')).join('\n')}\n`);
    writeFileSync(program, sender);
    const ears = fileURLToPath(new URL('carp-ears.ts', import.meta.url));
    const words = ['eth0', password, String(groups), String(seconds)];
    const listener = await cluster.node('node1').start([process.execPath, ears, ...words], 'ears');
    await waitFor('it listens', () => listener.output().includes('listening'));
    const speak = ['perl', program, packets, '10.50.0.2', String(perSecond)];
    await cluster.node('node2').start(speak, 'speaker');
    await listener.ended;
    const heard = JSON.parse(listener.output().trim().split('\n').at(-1)!) as Heard;
    const isWhole = heard.perSecond > perSecond * wholeShare;
    if (!isWhole || heard.missigned > 0 || heard.dropped.length > 0) {
      throw new Error(`not all was heard as it was sent: ${listener.output()}`);
    }
    const at = `${Math.round(heard.perSecond)} a second`;
    const what = 'advertisements of CARP heard, signatures compared';
    return [
      row({what, at, value: heard.share * 100, runs: 1, unit: '% of a core', atMost: percentMax}),
    ];
  } finally {
    await cluster.close();
  }
}

function advertisement(vhid: number): Buffer {
  const counter = Buffer.alloc(8, vhid);
  const signed = createHmac('sha1', password)
    .update(Buffer.from([2, 1, vhid]))
    .update(Buffer.from([10, 50, 0, 100]))
    .update(counter)
    .digest();
  const packet = Buffer.concat([Buffer.from([0x21, vhid, 0, 7, 0, 1, 0, 0]), counter, signed]);
  packet.writeUInt16BE(internetChecksum(packet), 6);
  return packet;
}
