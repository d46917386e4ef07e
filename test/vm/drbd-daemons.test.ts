/**
 * DRBD 8.4 of a real kernel asks our daemons what became of a copy that it has lost: what is held
 * back until then, who answers, and what DRBD makes of the answer. By conf/linux/drbd.res.
 */

import {expect, test} from 'vitest';
import {projectRoot} from '../cluster/harness/node.ts';
import {waitFor} from '../cluster/harness/wait-for.ts';
import {bmcFences} from '../cluster/kit/bmc-fences.ts';
import {makeSecret} from '../cluster/kit/pair.ts';
import {naming} from '../naming.ts';
import type {Name} from './harness/between.ts';
import {drbdConf} from './harness/drbd-conf.ts';
import {MachinePair, type PairOptions} from './harness/pair.ts';

/** Python takes its time in such a machine. */
const fence = (node: Name): readonly string[] =>
  bmcFences.fence(node).map((line) => line.replace('timeout = 15s', 'timeout = 100s'));

const files = (script: string): Readonly<Record<string, string>> => ({
  ...bmcFences.extra,
  'secret.key': makeSecret(),
  'cluster.conf': `[cluster]
name = test
nodes = node1 node2
[hb#1]
type = multicast
iface = eth0
${fence('node1').join('\n')}
${fence('node2').join('\n')}
`,
  'web.conf': `[DEFAULT]
nodes = node1 node2
monitor = 5s
timeout = 60s
[disk#1]
type = drbd
res = r0
[fs#1]
type = ext4
dev = /dev/drbd0
mnt = /srv
[app#1]
script = ${script}
start = yes
stop = yes
check = yes
`,
});

const connected = 'until drbdsetup status r0 --verbose | grep -q connection:Connected';
/** As docs/replicated-disks.md has it. */
const first = (name: Name): readonly string[] => [
  'drbdadm create-md --force r0 && drbdadm up r0',
  `${connected}; do sleep 0.3; done`,
  ...(name === 'node1'
    ? ['drbdadm primary --force r0 && mkfs.ext4 -q /dev/drbd0 && drbdadm secondary r0']
    : []),
];

const options: PairOptions = {
  disks: 1,
  setup: ({name, isFirst}) => [
    `ip addr add 10.50.9.${name.at(-1)}/24 dev eth0`,
    `ln -s ${projectRoot}/bin/ha /usr/local/bin/ha`,
    `cat >/etc/drbd.d/r0.res <<'END'\n${drbdConf(0, '/dev/vdb', '10.50.9')}\nEND`,
    ...(isFirst ? first(name) : []),
  ],
};

/** Where DRBD's packets to the other node end; beats have another address. */
const cut = 'ip neigh replace 10.50.9.2 lladdr 52:54:00:00:00:99 nud permanent dev eth0';
const mend = 'ip neigh del 10.50.9.2 dev eth0';
/** Both copies, as the node of the service has it: the other one may know it before. */
const whole = /^UpToDate\/UpToDate/;
const write = 'dd if=/dev/urandom of=/srv/data bs=4096 count=4 oflag=direct status=none';

test('what is written without the other copy waits for a proof that it is old', async () => {
  const pair = await MachinePair.boot(files, options);
  const on = (name: Name, command: string): Promise<string> => pair.machine(name).sh(command);
  const see = (name: Name, command: string, what: RegExp): Promise<boolean> =>
    waitFor(
      `${name}: ${command}: ${what}`,
      async () => {
        const seen = await on(name, command);
        if (what.test(seen)) return true;
        throw new Error(seen);
      },
      240_000,
    );
  const answers = async (name: Name): Promise<readonly string[]> =>
    [...(await on(name, 'dmesg')).matchAll(/ fence-peer r0 exit code (\d+)/g)].map(
      ([, code]) => code!,
    );
  const log = (name: Name): string => `cat ${pair.logOf(name)}`;
  try {
    await pair.untilState('node1', 'STARTED');
    await pair.untilState('node2', 'STOPPED');

    // Only the copies have lost each other: the other daemon marks its own.
    await on('node1', cut);
    await see('node1', 'drbdsetup status r0 --verbose', /peer-disk:Outdated/);
    await on('node1', write);
    expect(await answers('node1')).toEqual(['4']);
    expect(await on('node2', 'drbdadm dstate r0')).toMatch(/^Outdated/);
    const refused = await pair.machine('node1').exec(['ha', 'switch', 'web']);
    expect(refused.stderr).toEqual(naming('ha status web', 'ha start web --node NODE --force'));
    await on('node1', 'ha restart web');
    await on('node1', mend);
    await see('node1', 'drbdadm dstate r0', whole);

    // Nobody knows what became of the other node: what is written waits, over a new daemon too.
    pair.bmc('node2').lie('on');
    await on('node2', 'ip link set eth0 down');
    await see('node1', 'drbdsetup status r0 --verbose', /suspended:fencing/);
    await on('node1', `(${write}; touch /run/written) >/dev/null 2>&1 &`);
    await see(
      'node1',
      log('node1'),
      /writes are blocked .* ha confirm-dead node2 --i-have-checked/,
    );
    await on('node1', 'kill -KILL "$(pgrep -o -f "bin/ha daemon")"');
    await on('node1', `(setsid ha daemon >>${pair.logOf('node1')} 2>&1 &)`);
    await see(
      'node1',
      'ha status --json',
      /no clear answer: disk#1 unknown \(its I\/O is suspended/,
    );
    expect(await on('node1', 'ls /run')).not.toContain('written');

    // Its power switch does: that is the proof. Whom it never heard a new daemon does not shoot.
    pair.bmc('node2').tellTruth();
    await on('node1', 'ha fence node2 --yes');
    await pair.machine('node2').untilOver();
    pair.service.noteOff('node2');
    await see('node1', 'ls /run', /written/);
    expect(await answers('node1')).toEqual(['4', '7']);
    await pair.untilState('node1', 'STARTED');
    const data = await on('node1', 'sha256sum /srv/data');

    // It follows again, and takes over: DRBD asks before it promotes the copy.
    await pair.boot('node2');
    await see('node1', 'drbdadm dstate r0', whole);
    // The disk knows it first; node2 takes nothing over before node1 has said so.
    await see('node2', 'ha status --json', /"takeover": {\s*"possible": true/);
    // No "off" counts of a node of which the fence device never said "on".
    await pair.until('node2', 'the fence device says "on" of node1', ({nodes}) => {
      return nodes['node1']?.fence?.seenOn === true;
    });
    await pair.machine('node1').kill();
    pair.service.noteOff('node1');
    await pair.untilState('node2', 'STARTED');
    expect(await answers('node2')).toEqual(['7']);
    expect(await on('node2', 'sha256sum /srv/data')).toBe(data);
    expect(pair.holders()).toEqual(['node2']);
    expect(pair.doubleOwners()).toEqual([]);
  } finally {
    await pair.close();
  }
});
