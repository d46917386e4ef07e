/** Debian's Pacemaker and corosync, with a fence device for each node. */

import {randomBytes} from 'node:crypto';
import {join} from 'node:path';
import {bmcPassword, bmcUser} from '../../cluster/harness/bmc.ts';
import type {Cluster} from '../../cluster/harness/cluster.ts';
import type {ClusterNode} from '../../cluster/harness/node.ts';
import {waitFor} from '../../cluster/harness/wait-for.ts';
import {names} from './names.ts';
import {Unit, until, type Installed, type Product} from './product.ts';
import {installScript, script, serviceAddress} from './web.ts';

/** A node is lost after `token` and `consensus`, which is 1.2 x `token`: after 5 s. */
export const tokenMs = 2_270;
const patient = {deadlineMs: 90_000};

const member = (number: number): string => `  node {
    name: node${number}
    nodeid: ${number}
    ring0_addr: 10.50.0.${number}
    ring1_addr: 10.50.1.${number}
  }`;

/** As `pcs cluster setup` writes it, but no daemon may take the processors from the clients. */
export const corosyncConf = `totem {
  version: 2
  cluster_name: bench
  transport: knet
  crypto_cipher: aes256
  crypto_hash: sha256
  token: ${tokenMs}
}
nodelist {
${member(1)}
${member(2)}
}
quorum {
  provider: corosync_votequorum
  two_node: 1
}
system {
  move_to_root_cgroup: no
  sched_rr: no
  priority: 0
}
logging {
  to_stderr: yes
  to_syslog: no
  timestamp: on
}
`;

type Values = Readonly<Record<string, string>>;

function set(tag: string, id: string, values: Values): string {
  const pairs = Object.entries(values).map(
    ([name, value]) => `<nvpair id="${id}-${name}" name="${name}" value="${value}"/>`,
  );
  return `<${tag} id="${id}">${pairs.join('')}</${tag}>`;
}

const primitive = (id: string, agent: string, interval: string, values: Values): string =>
  `<primitive id="${id}" ${agent}>${set('instance_attributes', `${id}-set`, values)}<operations>
  <op id="${id}-monitor" name="monitor" interval="${interval}" timeout="20s"/>
  </operations></primitive>`;

/** The device that fences node2 waits, because both nodes would otherwise fence each other. */
const fence = (number: number): string =>
  primitive(`ipmi${number}`, 'class="stonith" type="fence_ipmilan"', '60s', {
    ip: `10.50.0.20${number}`,
    username: bmcUser,
    password: bmcPassword,
    lanplus: '1',
    // The simulated controller does not answer the question for its ciphers.
    cipher: '3',
    pcmk_host_list: `node${number}`,
    ...(number === 2 && {pcmk_delay_base: '5s'}),
  });

const address = {ip: serviceAddress, cidr_netmask: '24', nic: 'eth0'};
const properties = {
  'stonith-enabled': 'true',
  // The simulated controller only switches off. The benchmark boots the node.
  'stonith-action': 'off',
  // It would slow itself down for the load of the host, which is that of all nodes of the run.
  'load-threshold': '0%',
};

/** A device runs on the node that needs it, so no takeover waits for its start. */
const away = (number: number): string =>
  `<rsc_location id="away${number}" rsc="ipmi${number}" node="node${number}" score="-INFINITY"/>`;

export const cib = `<cib validate-with="pacemaker-3.5" epoch="1" num_updates="0" admin_epoch="0">
<configuration>
<crm_config>${set('cluster_property_set', 'cib-bootstrap-options', properties)}</crm_config>
<nodes/>
<resources>${fence(1)}${fence(2)}<group id="site">
${primitive('vip', 'class="ocf" provider="heartbeat" type="IPaddr2"', '10s', address)}
${primitive('web', 'class="lsb" type="web"', '10s', {})}
</group></resources>
<constraints>${away(1)}${away(2)}</constraints>
<rsc_defaults>${set('meta_attributes', 'defaults', {'resource-stickiness': '100'})}</rsc_defaults>
</configuration><status/></cib>
`;

/** The folders of the packages. What they store lies where a node keeps its state. */
const boot = (node: ClusterNode): string => `
mount -t tmpfs none /dev/shm
mount -t tmpfs -o mode=755 none /var/log
mkdir -p /etc/corosync /etc/init.d /run/resource-agents /var/log/pacemaker
mount --bind ${join(node.directory, 'logs')} /var/log/pacemaker
for name in corosync pacemaker; do
  mkdir -p /var/lib/ha/$name /var/lib/$name
  mount --bind /var/lib/ha/$name /var/lib/$name
done
cp /etc/ha/corosync.conf /etc/corosync
install -m 400 /etc/ha/authkey /etc/corosync
ln -s ${script} /etc/init.d/web
cd /var/lib/pacemaker
[ -e cib ] || { mkdir cib pengine; cp /etc/ha/cib.xml cib; chown -R hacluster:haclient .; }
`;

async function activeOf(nodes: readonly ClusterNode[]): Promise<ClusterNode> {
  const said = await nodes[0]!.must(['crm_mon', '-1']);
  const name = /\bweb\b.*Started (\w+)$/m.exec(said)?.[1];
  const found = nodes.find((node) => node.name === name);
  const isWhole = said.includes('Online: [ node1 node2 ]') && said.match(/Started/g)?.length === 4;
  if (found === undefined || !isWhole) throw new Error(said);
  await found.must(['crm_resource', '--wait', '--timeout=5s']);
  return found;
}

function install(cluster: Cluster): Installed {
  const {nodes} = cluster;
  const corosync = new Unit('corosync', ['corosync', '-f']);
  const daemon = new Unit('pacemakerd', ['pacemakerd']);
  const authkey = randomBytes(128).toString('hex');
  installScript(cluster);
  for (const node of nodes)
    node.configure({'corosync.conf': corosyncConf, 'cib.xml': cib, authkey});
  const setMaintenance = async (node: ClusterNode, value: string): Promise<void> => {
    await node.must(['crm_attribute', '--name', 'maintenance-mode', '--update', value]);
    await node.must(['crm_resource', '--wait'], patient);
  };
  return {
    start: async (node) => {
      await node.must(['sh', '-ec', boot(node)]);
      await corosync.start(node);
      await waitFor('corosync is ready', () => corosync.output(node).includes('ready to provide'));
      await daemon.start(node);
    },
    active: () => activeOf(nodes),
    move: async (from, to) => {
      await from.must(['crm_resource', '--resource', 'site', '--move', '--node', to.name]);
      await from.must(['crm_resource', '--wait'], patient);
      await from.must(['crm_resource', '--resource', 'site', '--clear']);
    },
    stop: async (node) => {
      await daemon.end(node, 'SIGTERM');
      await corosync.end(node, 'SIGTERM');
    },
    restart: async (node) => {
      await setMaintenance(node, 'true');
      await daemon.restart(node, 'SIGTERM');
      const online = new RegExp(String.raw`Online: \[.* ${node.name} [^]*web.*Started`);
      await until('it is back', async () => online.test(await node.must(['crm_mon', '-1'])));
      await setMaintenance(node, 'false');
    },
    crash: (node) => daemon.restart(node, 'SIGKILL'),
  };
}

export const pacemaker: Product = {
  name: names.pacemaker,
  hardware: {disk: 'none', bmcs: true},
  // At least one round of the token in an idle ring.
  beatMs: 1_000,
  install,
};
