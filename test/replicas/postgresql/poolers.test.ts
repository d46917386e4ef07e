/** The recipe for PgBouncer with a real pooler and pgbench, and the faults around a pause. */

import {afterAll, expect} from 'vitest';
import {exitCodes} from '../../../src/base/common/exit-codes.ts';
import {cutPower, sql, untilWell} from '../../chaos/postgresql/database.ts';
import type {Database, Roles} from '../../chaos/postgresql/database.ts';
import {pageSection, recipeSection} from '../../chaos/postgresql/set-up.ts';
import {waitFor} from '../../cluster/harness/wait-for.ts';
import {naming} from '../../naming.ts';
import type {Machine} from '../../recipes/kit/machine.ts';
import {typeBlocks} from '../../recipes/kit/type-blocks.ts';
import {adminPassword, page, Pgbouncer} from './pgbouncer.ts';
import {daemonLogOf, storiesOn, untilStatus} from './story.ts';

const plainStory = storiesOn(recipeSection('Set up'));
const poolerAddress = '10.50.0.77';
const setTimeoutTo = (time: string): string =>
  `ha config set db --kw app#1.pooler_timeout=${time}; ha apply`;
const pauseAndResume = ['PAUSE app', 'RESUME app'];

/** Each story gets a new pooler. The last one stays, because the status is OK only with one. */
let current: Pgbouncer | null = null;
afterAll(() => current?.close());

type Body = (scene: Database & Roles, pooler: Pgbouncer) => Promise<void>;

function story(title: string, body: Body, edit?: (files: string) => string) {
  plainStory(title, async (scene) => {
    await current?.close();
    current = await Pgbouncer.start(scene.cluster, edit);
    await typeBlocks(scene.machines, pageSection(page, 'List the poolers'));
    await body({...scene, ...(await untilWell(scene))}, current);
    expect(await current.isPaused()).toBe(false);
    for (const machine of scene.machines) expect(daemonLogOf(machine)).not.toContain(adminPassword);
  });
}

const said = (machine: Machine, command: string): Promise<string> =>
  machine.type(`${command} 2>&1 </dev/null || echo "exit $?"`);

const untilPaused = (pooler: Pgbouncer, isPaused: boolean): Promise<unknown> =>
  waitFor(`the pooler is paused: ${isPaused}`, async () => (await pooler.isPaused()) === isPaused);

const untilWarnsOfPooler = (machine: Machine): Promise<unknown> =>
  untilStatus(machine, ({alarms}) =>
    alarms.some((one) => one.code === 'IMPAIRED' && JSON.stringify(one).includes(poolerAddress)),
  );

async function setReachable({node}: Machine, isReachable: boolean): Promise<void> {
  const chain = 'chain out { type filter hook output priority 0; tcp dport 6432 drop; }';
  const input = isReachable ? 'delete table inet pooler' : `table inet pooler { ${chain}; }`;
  await node.must(['nft', '-f', '-'], {input});
}

/** Begins a switchover that a long query blocks, and returns once the pooler is paused. */
async function beginBlockedSwitch({primary}: Roles, pooler: Pgbouncer) {
  const client = await pooler.longQuery();
  await primary.type(setTimeoutTo('1m'));
  await primary.type(`ha switch db --no-wait || [ $? = ${exitCodes.running} ]`);
  await untilPaused(pooler, true);
  return client;
}

const hasDuty = async (machine: Machine): Promise<boolean> =>
  (await machine.type('cat /run/ha-postgresql/*/poolers 2>&1 || :')).includes('"hasDuty":true');

const endLongQuery = (primary: Machine): Promise<string> =>
  sql(primary, "select pg_cancel_backend(pid) from pg_stat_activity where wait_event = 'PgSleep'");

story('a switchover, a restart, a drain and a patch fail no client', async (scene, pooler) => {
  const endBench = await pooler.bench();
  await typeBlocks(scene.machines, pageSection(page, 'Rehearse'));
  const {primary} = await untilWell(scene);
  expect(primary).toBe(scene.standby);
  await primary.type('ha drain; ha undrain');
  await untilWell(scene);
  expect(pooler.commands()).toEqual([...pauseAndResume, ...pauseAndResume, ...pauseAndResume]);
  await primary.type('ha patch --run true');
  expect(await endBench()).toBe(0);
  expect(new Set(pooler.commands())).toEqual(new Set(pauseAndResume));
});

story('a long transaction makes the operator choose', async (scene, pooler) => {
  const {primary, standby} = scene;
  await primary.type(setTimeoutTo('2s'));
  const endBench = await pooler.bench();
  const client = await pooler.longQuery();
  const refused = [poolerAddress, `exit ${exitCodes.unsafe}`];
  expect(await said(primary, 'ha switch db')).toEqual(naming('--yes', ...refused));
  await pooler.untilBenchWrites();
  expect(await said(primary, 'ha restart db')).toEqual(naming('--force', ...refused));
  await pooler.untilBenchWrites();
  expect([(await untilWell(scene)).primary, client.child.exitCode]).toEqual([primary, null]);
  await primary.type('ha switch db --yes');
  await client.ended;
  expect((await untilWell(scene)).primary).toBe(standby);
  const next = await pooler.longQuery();
  await standby.type('ha restart db --force');
  await next.ended;
  expect(await endBench()).toBe(0);
});

story('a pause of the whole pooler is reported, and left alone', async (scene, pooler) => {
  await pooler.admin('pause');
  expect(await scene.primary.type('ha switch db 2>&1')).not.toContain('refuses');
  const isOld = (await pooler.admin('show version')).includes(' 1.18.');
  const waiting = isOld ? pooler.query('select 1') : null;
  await untilStatus(scene.standby, ({alarms}) => JSON.stringify(alarms).includes('Run RESUME on'));
  await pooler.admin('resume');
  expect(await (waiting ?? pooler.query('select 1'))).toBe('1\n');
});

story('an unreachable pooler is a warning, and is resumed later', async (scene, pooler) => {
  const {primary, standby, machines} = scene;
  await beginBlockedSwitch(scene, pooler);
  for (const machine of machines) await setReachable(machine, false);
  await primary.type(`ha switch db --to ${primary.name}`);
  await untilWarnsOfPooler(primary);
  expect(await said(primary, 'ha check --json')).toEqual(naming('HA_CONF_POOLER', poolerAddress));
  expect(await primary.type('ha switch db 2>&1')).toEqual(naming(poolerAddress));
  await scene.clients.served(standby.node);
  expect(await pooler.isPaused()).toBe(true);
  for (const machine of machines) await setReachable(machine, true);
  await untilPaused(pooler, false);
});

story('a wrong password is a warning, and does not prevent a switchover', async (scene, pooler) => {
  const {primary, standby, machines} = scene;
  const write = (password: string) => `echo ${password} >/etc/ha/pooler.password; ha apply`;
  await primary.type(write('mistyped'));
  for (const machine of machines) await untilWarnsOfPooler(machine);
  const found = await said(primary, 'ha check --json');
  expect(found).toEqual(naming('HA_CONF_POOLER', '/etc/ha/pooler.password'));
  await primary.type('ha switch db');
  await scene.clients.served(standby.node);
  expect(pooler.commands()).toEqual([]);
  expect([found, ...machines.map(daemonLogOf)].join()).not.toContain('mistyped');
  await primary.type(write(adminPassword));
});

story('the next daemon resumes only the pause of one that was killed', async (scene, pooler) => {
  const {primary} = scene;
  const restartDaemon = async (): Promise<void> => {
    await primary.type('kill -KILL $(head -n 1 /run/ha/daemon.pid); systemctl start ha');
  };
  await pooler.admin('pause app');
  await restartDaemon();
  await untilWarnsOfPooler(primary);
  expect(pooler.commands()).toEqual(['PAUSE app']);
  await pooler.admin('resume app');
  expect((await untilWell(scene)).primary).toBe(primary);

  const endBench = await pooler.bench();
  await beginBlockedSwitch(scene, pooler);
  await restartDaemon();
  await untilPaused(pooler, false);
  expect((await untilWell(scene)).primary).toBe(primary);
  expect(await endBench()).toBe(0);
  await endLongQuery(primary);
});

story("a foreign pause outlasts a silence of the primary's node", async (scene, pooler) => {
  const {primary, standby} = scene;
  const signal = (name: string) => primary.type(`kill -${name} $(head -n 1 /run/ha/daemon.pid)`);
  await pooler.admin('pause app');
  await standby.type('ha freeze db');
  await signal('STOP');
  await untilStatus(standby, ({nodes}) => nodes[primary.name]!.state === 'silent');
  await waitFor('the standby feels responsible', () => hasDuty(standby));
  await signal('CONT');
  await waitFor('the standby leaves it to the primary', async () => !(await hasDuty(standby)));
  expect(pooler.commands()).toEqual(['PAUSE app']);
  await pooler.admin('resume app');
  await standby.type('ha unfreeze db');
});

story('a PAUSE that arrives after the switchover is undone', async (scene, pooler) => {
  const {primary} = scene;
  await primary.type(setTimeoutTo('1s'));
  // The word begins after the five bytes of the message's header.
  const rule = `tcp dport 6432 @ih,40,40 0x${Buffer.from('PAUSE').toString('hex')} drop`;
  const input = `table inet late { chain out { type filter hook output priority 0; ${rule}; }; }`;
  await primary.node.must(['nft', '-f', '-'], {input});
  expect(await primary.type('ha switch db 2>&1')).toEqual(naming(poolerAddress));
  await untilWell(scene);
  const earlier = pooler.commands().length;
  expect(pooler.commands()).not.toContain('PAUSE app');
  await primary.node.must(['nft', 'delete table inet late']);
  await waitFor('the pooler is resumed', () => pooler.commands().length >= earlier + 2);
  expect(pooler.commands().slice(earlier)).toEqual(pauseAndResume);
});

story(
  'an unused database of the entry * is resumed, and is no fault',
  async (scene, pooler) => {
    await pooler.query('select 1');
    await scene.primary.type('ha switch db');
    await waitFor('the pooler is resumed', () => pooler.commands().includes('RESUME app'));
    expect(await said(scene.primary, 'ha check --json')).not.toContain('HA_CONF_POOLER');
    expect(await pooler.query('select 1')).toBe('1\n');
  },
  (files) => files.replace('app = host', '* = host'),
);

plainStory('a pooler that may share its port is reported, and not paused', async (scene) => {
  await current?.close();
  const shared = (files: string): string => files.replace('[pgbouncer]\n', '$&so_reuseport = 1\n');
  current = await Pgbouncer.start(scene.cluster, shared);
  await typeBlocks(scene.machines, pageSection(page, 'List the poolers'));
  expect(await scene.primary.type('ha restart db 2>&1')).toEqual(naming('so_reuseport'));
  expect(current.commands()).not.toContain('PAUSE app');
  await current.close();
  current = await Pgbouncer.start(scene.cluster);
});

story('a pooler is resumed although the service stays stopped', async (scene, pooler) => {
  await beginBlockedSwitch(scene, pooler);
  await scene.primary.type('ha stop db');
  await untilPaused(pooler, false);
  await scene.primary.type('ha start db');
});

/** After a failover, ha must overcome PgBouncer's default of `server_login_retry` too. */
const defaultLoginRetry = (files: string): string => files.replace('server_login_retry = 1\n', '');

for (const isPaused of [false, true]) {
  const losePower: Body = async (scene, pooler) => {
    const {cluster, primary, standby, clients} = scene;
    const client = await (isPaused ? beginBlockedSwitch(scene, pooler) : pooler.longQuery());
    await cutPower(cluster, primary);
    await clients.served(standby.node);
    await waitFor('the client of the dead primary gets an error', () => client.child.exitCode);
    expect(await pooler.query('select pg_is_in_recovery()')).toBe('f\n');
    await cluster.network.heal();
    await primary.powerOn();
  };
  story(
    `a power loss ends the queries that hang; paused: ${isPaused}`,
    losePower,
    defaultLoginRetry,
  );
}
