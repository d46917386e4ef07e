/**
 * A Patroni cluster as Debian's packages set it up is migrated as docs/migration.md describes. It
 * has the real units, the file from pg_createconfig_patroni, and an etcd with TLS and a user.
 */

import {expect} from 'vitest';
import {waitFor} from '../cluster/harness/wait-for.ts';
import {readyMs, untilReady} from '../recipes/kit/ready.ts';
import {debian13Test, installEtcd, installPatroni, type Debian13} from './debian13.ts';

const conf = '/etc/patroni/17-main.yml';
const data = '/var/lib/postgresql/17/main';
const patronictl = `patronictl -c ${conf}`;
const etcdUrl = 'https://10.50.0.3:2379';
const etcdPassword = 'etcd-secret';

/** Debian has a unit for the only cluster of a machine, and a template for several clusters. */
const unitOf = ({name}: Debian13): string => (name === 'node1' ? 'patroni@17-main' : 'patroni');

/** The client's certificate has no common name, because etcd's JSON gateway refuses one. */
const makeCertificates = `new() { name=$1; shift; openssl req -x509 -noenc -newkey ec \\
  -pkeyopt ec_paramgen_curve:P-256 -keyout $name.key -out $name.crt "$@"; }
signed='-CA ca.crt -CAkey ca.key -addext basicConstraints=CA:FALSE'
new ca -subj /CN=ca -addext keyUsage=keyCertSign
new server -subj /O=etcd $signed -addext subjectAltName=IP:10.50.0.3,IP:127.0.0.1
new client -subj /O=patroni $signed`;

const startEtcd = `chown -R etcd /etc/tls
cat >/etc/default/etcd <<END
ETCD_LISTEN_CLIENT_URLS=${etcdUrl}
ETCD_ADVERTISE_CLIENT_URLS=${etcdUrl}
ETCD_CERT_FILE=/etc/tls/server.crt
ETCD_KEY_FILE=/etc/tls/server.key
ETCD_TRUSTED_CA_FILE=/etc/tls/ca.crt
ETCD_CLIENT_CERT_AUTH=true
END
systemctl restart etcd`;

const addEtcdUsers = `cd /etc/tls
ctl() { etcdctl --endpoints ${etcdUrl} --cacert ca.crt --cert client.crt --key client.key "$@"; }
ctl user add root:root-secret; ctl user grant-role root root
ctl user add patroni:${etcdPassword}; ctl role add patroni; ctl user grant-role patroni patroni
ctl role grant-permission patroni --prefix readwrite /postgresql-common/
ctl auth enable`;

const configurePatroni = (machine: Debian13): string => `chown -R postgres /etc/tls
cat >/etc/patroni/dcs.yml <<END
etcd3:
  hosts: 10.50.0.3:2379
  protocol: https
  cacert: \\/etc\\/tls\\/ca.crt
  cert: \\/etc\\/tls\\/client.crt
  key: \\/etc\\/tls\\/client.key
  username: patroni
  password: ${etcdPassword}
END
pg_createconfig_patroni --hostip=10.50.0.${machine.node.number} --network=10.50.0.0/24 17 main
sed -i 's/loop_wait: 10/loop_wait: 2/' ${conf}
${unitOf(machine) === 'patroni' ? `ln -s ${conf} /etc/patroni/config.yml` : ''}
systemctl enable --now ${unitOf(machine)}`;

const installPostgresql = `mkdir -p /etc/postgresql-common/createcluster.d
echo 'create_main_cluster = false' >/etc/postgresql-common/createcluster.d/patroni.conf
apt install postgresql`;

const sql = async (machine: Debian13, text: string): Promise<string> =>
  (await machine.type(`cd /; runuser -u postgres -- psql -XtAc "${text}"`)).trim();
const until = (machine: Debian13, line: string): Promise<boolean> =>
  waitFor(`${machine.name}: ${line}`, () => machine.type(line).then(() => true), readyMs);
const stateOf = (machine: Debian13): Promise<string> =>
  machine.type(`systemctl is-enabled ${unitOf(machine)} || :
    systemctl is-active ${unitOf(machine)} || :`);

async function copy(directory: string, from: Debian13, to: Debian13): Promise<void> {
  const packed = await from.type(`tar -cz ${directory} | base64 -w0`);
  await to.type(`echo ${packed} | base64 -d | tar -xz -C /`);
}

/** These settings differ by design. */
const settings = `select name, setting from pg_settings where name not in ('config_file',
  'hba_file', 'primary_conninfo', 'primary_slot_name', 'synchronous_standby_names',
  'wal_retrieve_retry_interval') order by 1`;

async function untilPatroniRuns(primary: Debian13, standby: Debian13): Promise<void> {
  await until(primary, `${patronictl} list | grep '${primary.name} .*Leader .*running'`);
  await until(primary, `${patronictl} list | grep '${standby.name} .*streaming'`);
}

async function setUp([one, two, etcd]: readonly [Debian13, Debian13, Debian13]) {
  await Promise.all([
    ...[one, two].map((machine) => machine.type(`${installPostgresql}; ${installPatroni}`)),
    etcd.type(installEtcd),
  ]);
  await one.type(`mkdir /etc/tls; cd /etc/tls; ${makeCertificates}`);
  for (const machine of [two, etcd]) await copy('/etc/tls', one, machine);
  await etcd.type(startEtcd);
  await one.type(addEtcdUsers);
  await one.type(configurePatroni(one));
  await until(one, `${patronictl} list | grep 'Leader .*running'`);
  await sql(one, 'create table numbers as select 1 as number; checkpoint');
  await two.type(configurePatroni(two));
  await untilPatroniRuns(one, two);
}

async function startWatching(machines: readonly Debian13[]): Promise<void> {
  for (const machine of machines) await machine.type('ha check; systemctl enable --now ha');
  await until(machines[0]!, 'ha import patroni --handover --dry-run');
}

/** The handover fails after it has stopped the standby's Patroni, and the operator gives up. */
async function abandonHandover(primary: Debian13, standby: Debian13): Promise<void> {
  const startTimes = () =>
    Promise.all([primary, standby].map((one) => sql(one, 'select pg_postmaster_start_time()')));
  const before = await startTimes();
  const refusal = `/run/systemd/system/${unitOf(primary)}.service.d`;
  await primary.type(`mkdir ${refusal}; printf '[Unit]\\nRefuseManualStop=yes' >${refusal}/no.conf
    systemctl daemon-reload; ha import patroni --handover --yes && exit 1
    rm -r ${refusal}; systemctl daemon-reload`);
  for (const one of [primary, standby]) await until(one, 'ha status --json | grep WATCHING');
  expect(await stateOf(primary)).toBe('disabled\nactive\n');
  expect(await stateOf(standby)).toBe('disabled\ninactive\n');
  // The primary's other unit has no configuration file, so it does not belong to this cluster.
  expect(await primary.type('systemctl is-enabled patroni || :')).toBe('enabled\n');
  for (const machine of [primary, standby])
    await machine.type(`systemctl disable --now ha; systemctl enable --now ${unitOf(machine)}`);
  await primary.type(`${patronictl} resume --wait`);
  await untilPatroniRuns(primary, standby);
  for (const one of [primary, standby]) expect(await stateOf(one)).toBe('enabled\nactive\n');
  await until(primary, `! ${patronictl} list | grep 'Maintenance mode'`);
  expect(await startTimes()).toEqual(before);
}

async function goBack(primary: Debian13, standby: Debian13): Promise<void> {
  await primary.type('ha config remove 17-main --hand-back --yes');
  for (const machine of [primary, standby]) await machine.type('systemctl disable --now ha');
  for (const machine of [primary, standby])
    await machine.type(`cd /; runuser -u postgres -- /usr/lib/postgresql/17/bin/pg_ctl start \\
      -D ${data} -l ${data}.log -o --config-file=/etc/postgresql/17/main/postgresql.conf
      systemctl enable --now ${unitOf(machine)}`);
  await untilPatroniRuns(primary, standby);
  await primary.type(`${patronictl} resume --wait`);
  await sql(primary, 'insert into numbers values (3)');
  await waitFor('all rows', async () => (await sql(standby, 'table numbers')) === '1\n2\n3');
}

debian13Test(
  "Debian's Patroni is kept, handed over, and brought back",
  {disk: 'none', nodes: ['node1', 'node2', 'etcd']},
  async (machines) => {
    const [one, two, etcd] = machines as [Debian13, Debian13, Debian13];
    await setUp([one, two, etcd]);
    const before = await sql(one, settings);
    const said = await one.type('ha import patroni; ha init --yes');
    expect(said).not.toContain(etcdPassword);
    await copy('/etc/ha', one, two);
    await startWatching([one, two]);
    await abandonHandover(one, two);

    await startWatching([one, two]);
    await two.type('ha import patroni --handover --yes');
    expect((await untilReady([one, two], '17-main')).name).toBe(one.name);
    expect(await sql(one, settings)).toBe(before);
    for (const machine of [one, two]) {
      await machine.type(`systemctl start ${unitOf(machine)}`);
      expect(await stateOf(machine)).toBe('disabled\ninactive\n');
    }

    // The lease in Patroni's etcd permits a failover.
    await sql(one, 'insert into numbers values (2)');
    await one.node.powerOff();
    const isPromoted = async () => (await sql(two, 'select pg_is_in_recovery()')) === 'f';
    await waitFor('the promotion', isPromoted, readyMs);
    await one.node.powerOn();
    expect((await untilReady([one, two], '17-main')).name).toBe(two.name);
    expect(await stateOf(one)).toBe('disabled\ninactive\n');
    await goBack(two, one);
  },
);
