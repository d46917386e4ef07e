/** Two machines as the guide to HAST, CARP and devd leaves them, and a client of their pool. */

import type {Cluster} from '../cluster/harness/cluster.ts';
import {must} from '../cluster/harness/command.ts';
import {waitFor} from '../cluster/harness/wait-for.ts';
import {Client} from '../recipes/kit/client.ts';
import type {Machine} from '../recipes/kit/machine.ts';

export const disks = ['disk1', 'disk2', 'disk3'];
export const patienceMs = 180_000;

/** One line for each disk and verb, as the guide types them. */
export const hastctl = (...verbs: readonly string[]): string =>
  verbs.flatMap((verb) => disks.map((disk) => `hastctl ${verb} ${disk}`)).join('\n');

const group = 'inet 10.10.10.180 netmask 255.255.255.0 vhid 1 pass mypassword';

const rcConf = (number: number): string => `zfs_enable="YES"
ifconfig_re0="inet 10.10.10.${180 + number}  netmask 255.255.255.0"
ifconfig_re1="inet 192.168.100.${99 + number}  netmask 255.255.255.0"
defaultrouter="10.10.10.1"
sshd_enable="YES"
hostname="hast${number}.freebsd.loc"
cloned_interfaces="carp0"
ifconfig_carp0="${group} advskew ${100 * (number - 1)}"
hastd_enable=YES`;

const hosts = `::1   localhost localhost.freebsd.loc
127.0.0.1  localhost localhost.freebsd.loc
192.168.100.100  hast1.freebsd.loc hast1
192.168.100.101  hast2.freebsd.loc hast2
10.10.10.181           storage1.hast.test storage1
10.10.10.182           storage2.hast.test storage2
10.10.10.180        storage.hast.test  storage`;

const resource = (name: string, index: number): string => `resource ${name} {
        on hast1 {
                local /dev/ad${index + 1}
                remote hast2
        }
        on  hast2 {
                local /dev/ad${index + 1}
                remote hast1
        }
}`;

const rule = (type: string, word: string): string => `notify 30 {
 match "system" "IFNET";
 match "subsystem" "carp0";
 match "type" "${type}";
 action "/usr/local/bin/failover ${word}";
};`;

/** The commands of the guide's script, without its pauses and its log. */
const failover = `#!/bin/sh
case "$1" in
 master)
  for disk in ${disks.join(' ')}; do hastctl role primary \${disk}; done
  out=\`zpool import -f zhast 2>&1\`
 ;;
 slave)
  out=\`zpool export -f zhast 2>&1\`
  for disk in ${disks.join(' ')}; do hastctl role secondary \${disk} 2>&1; done
 ;;
esac`;

const file = (path: string, text: string): string => `cat >${path} <<'END'\n${text}\nEND\n`;

/**
 * It runs on both machines, as the guide's sshd does, and stores each number in the pool. A stop
 * ends it if it holds the file at that moment, so a loop starts it again. The client writes at its
 * own pace, so one flush serves all that wait: else a slow machine would never catch up.
 */
const server = `const {constants, readFile, writeFile} = require('node:fs');
const how = {flag: constants.O_WRONLY | constants.O_APPEND, flush: true};
const answer = (reply, error, text) => reply.writeHead(error ? 500 : 200).end(error?.code ?? text);
const waiting = [];
function store() {
  const count = waiting.length;
  writeFile('/zhast/numbers', waiting.map(({line}) => line).join(''), how, (error) => {
    for (const {reply} of waiting.splice(0, count)) answer(reply, error);
    if (waiting.length > 0) store();
  });
}
require('node:http').createServer(({url}, reply) => {
  if (url === '/') readFile('/zhast/numbers', (error, text) => answer(reply, error, text));
  else if (waiting.push({line: url.slice(1) + '\\n', reply}) === 1) store();
}).listen(8080);`;

export const startServer = [
  file('/run/server.cjs', server),
  `serve='while :; do ${process.execPath} /run/server.cjs; sleep 1; done'`,
  'setsid sh -c "$serve" >/run/server.log 2>&1 </dev/null &',
];

// The kit writes /etc/hosts at each boot.
export const boot = [file('/etc/hosts', hosts), ...startServer];

export function untilComplete(machine: Machine): Promise<boolean> {
  const isComplete = async (): Promise<boolean> =>
    (await machine.type('hastctl status')).match(/complete/g)?.length === disks.length;
  return waitFor(`all of ${machine.name}'s HAST disks are in sync`, isComplete, patienceMs);
}

export async function followGuide(hast1: Machine, hast2: Machine): Promise<void> {
  for (const [index, machine] of [hast1, hast2].entries()) {
    await machine.type(
      file('/etc/rc.conf', rcConf(index + 1)) +
        file('/etc/hast.conf', disks.map(resource).join('\n\n')) +
        // As at a boot. It also starts hastd.
        'rc',
    );
    const isElected = async (): Promise<boolean> =>
      (await hast1.type('ifconfig carp0')).includes('MASTER');
    await waitFor('hast1 is the CARP master', isElected, patienceMs);
  }
  await hast1.type(hastctl('role init', 'create', 'role primary'));
  await hast2.type(hastctl('role init', 'create', 'role secondary'));
  await untilComplete(hast1);
  await hast1.type(`zpool create zhast raidz1 ${disks.map((one) => `/dev/hast/${one}`).join(' ')}
    touch /zhast/numbers`);
  const rules = `${rule('LINK_UP', 'master')}\n\n${rule('LINK_DOWN', 'slave')}`;
  for (const machine of [hast1, hast2]) {
    await machine.type(
      file('/etc/devd.conf', rules) +
        file('/usr/local/bin/failover', failover) +
        'chmod 755 /usr/local/bin/failover; service devd restart',
    );
  }
}

export async function plugClient(cluster: Pick<Cluster, 'network'>): Promise<Client> {
  const ask = (path: string): string[] => ['curl', '-sSf', `http://10.10.10.180:8080/${path}`];
  const client = await Client.plug(cluster, {write: (one) => ask(String(one)), read: ask('')});
  const inside = ['ip', '-n', cluster.network.namespaceOf('client')];
  await must([...inside, 'addr', 'add', '10.10.10.77/24', 'dev', 'eth0']);
  await client.start();
  await client.served();
  return client;
}
