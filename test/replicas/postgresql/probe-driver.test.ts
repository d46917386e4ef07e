/** What the probes make of real servers that refuse, hang or recover, and what they cost. */

import {execFileSync} from 'node:child_process';
import {subscribe, unsubscribe} from 'node:diagnostics_channel';
import {copyFileSync, mkdirSync, readFileSync, rmSync, writeFileSync} from 'node:fs';
import pg from 'pg';
import {expect, onTestFinished, test, vi} from 'vitest';
import {overseeRuns} from '../../../src/base/host/run.ts';
import {Server} from '../../../src/drivers/app/postgresql/server.ts';
import {asOwner, canRun, eventually, port, programs} from '../../drivers/postgresql/nodes.ts';
import {World, type Node} from '../../drivers/postgresql/nodes.ts';

const real = test.skipIf(!canRun);
const patient = {timeout: 400_000};

/** `skip` moves the clock of the drivers, and `stopClock` makes it stand still. */
async function pair(settings = '') {
  const world = await World.of(2);
  for (const node of world.nodes) await node.configure(settings);
  await world.begin();
  const now = performance.now.bind(performance);
  let skippedMs = 0;
  const clock = vi.spyOn(performance, 'now').mockImplementation(() => now() + skippedMs);
  onTestFinished(() => clock.mockRestore());
  const [one, two] = world.nodes as [Node, Node];
  const stopClock = (): void => void clock.mockReturnValue(performance.now());
  return {world, one, two, skip: (ms: number) => void (skippedMs += ms), stopClock};
}

async function round(node: Node) {
  const [instance, primary] = await Promise.all([node.probe('instance'), node.probe('primary')]);
  return {instance, primary};
}

const isFailure = (seen: {broken?: true; unfit?: true; state: string}): boolean =>
  seen.broken === true || seen.unfit === true || seen.state === 'down';

const postmasterOf = ({data}: Node): number =>
  Number.parseInt(readFileSync(`${data}/postmaster.pid`, 'utf8'), 10);

function childOf(node: Node, title: string): number {
  const words = ['-P', `${postmasterOf(node)}`, '-f', title];
  return Number.parseInt(execFileSync('pgrep', words, {encoding: 'utf8'}), 10);
}

function suspend(pid: number): () => void {
  expect(pid).toBeGreaterThan(1);
  process.kill(pid, 'SIGSTOP');
  let isOver = false;
  const resume = (): void => {
    if (!isOver) process.kill(pid, 'SIGCONT');
    isOver = true;
  };
  onTestFinished(resume);
  return resume;
}

/** While it rests. In a flush it holds a lock that each commit needs. */
async function suspendWalWriter(node: Node): Promise<() => void> {
  const pid = childOf(node, 'walwriter');
  for (;;) {
    const resume = suspend(pid);
    const event = await node.sql(`select wait_event from pg_stat_activity where pid = ${pid}`);
    if (event === 'WalWriterMain') return resume;
    resume();
  }
}

function admit(node: Node, ...lines: readonly string[]): void {
  writeFileSync(`${node.root}/pg_hba.conf`, `${lines.join('\n')}\n`);
  process.kill(postmasterOf(node), 'SIGHUP');
}
const peer = 'local all all peer';
const copies = 'host postgres,replication ha_replica 127.0.0.0/8 scram-sha-256';

real('an idle pair starts no program, and takes no sender', patient, async () => {
  const {world, one, two, skip, stopClock} = await pair();
  const rounds = async (count: number): Promise<void> => {
    for (let at = 0; at < count; at += 1) {
      skip(6_000);
      const [first] = await Promise.all([round(one), round(two), two.ready()]);
      expect(first.primary, first.primary.detail).toMatchObject({state: 'up'});
    }
  };
  await rounds(3);
  const position = (): Promise<string> => one.sql('select pg_current_wal_flush_lsn()');
  const before = await position();
  const started: unknown[] = [];
  const note = (): void => void started.push('a child of Node');
  subscribe('child_process', note);
  await overseeRuns(
    (options, run) => (started.push(options.argv), run(options)),
    () => rounds(25),
  ).finally(() => unsubscribe('child_process', note));
  expect(started).toEqual([]);
  expect(await position(), 'the trials commit').not.toBe(before);
  expect(await one.sql('select application_name from pg_stat_replication')).toBe('node2');

  await world.settle([two]);
  skip(1_000);
  // Probes share a query only if they begin within 100 ms, which a busy machine cannot ensure.
  stopClock();
  const look = vi.spyOn(Server.prototype, 'look');
  onTestFinished(() => look.mockRestore());
  await round(one);
  expect(look.mock.contexts.filter((server) => (server as Server).node === one.name)).toHaveLength(
    1,
  );
});

real('the probes add nothing to the archive of an idle database', patient, async () => {
  const archive = "archive_mode = on\narchive_command = true\narchive_timeout = '1h'";
  const {one, skip} = await pair(`${archive}\nautovacuum = off`);
  const next = (): Promise<string> => one.sql('select pg_snapshot_xmax(pg_current_snapshot())');
  await eventually(async () => {
    const before = await next();
    for (let at = 0; at < 6; at += 1) {
      skip(16_000);
      await round(one);
    }
    expect(await next()).toBe(before);
  });
});

real('a refusal is an alarm, and commits go on without a lost standby', patient, async () => {
  const {world, one, two, skip} = await pair();
  await round(one);
  for (const node of [one, two]) admit(node, 'local all all scram-sha-256', copies);
  await eventually(async () => {
    skip(5_000);
    expect((await round(one)).instance).toMatchObject({state: 'up', impaired: true});
    await two.probe('instance');
    const found = await two.ready();
    expect([found.word, found.bars]).toEqual(['not-ready', undefined]);
    expect(found.detail).toContain('local all postgres peer');
  });
  for (const node of [one, two]) admit(node, peer, copies);
  await world.settle([two]);
  await eventually(async () => expect((await one.probe('instance')).impaired).toBeUndefined());

  // Now no connection is left, and none is admitted.
  admit(one, 'local all all reject');
  await asOwner('sh', '-c', `pgrep -P ${postmasterOf(one)} -f 'postgres .*idle' | xargs kill`);
  for (let at = 0; at < 4; at += 1) {
    skip(20_000);
    const {instance, primary} = await round(one);
    expect([instance, primary].filter(isFailure)).toEqual([]);
  }
  expect(await one.probe('instance')).toMatchObject({state: 'up', impaired: true});
  expect(world.record?.copies).toEqual([two.name]);
  await two.crash();
  world.out = [two];
  await eventually(async () => {
    await one.probe('primary');
    expect(readFileSync(`${one.root}/run/ha-postgresql/25432/postgresql.conf`, 'utf8')).toContain(
      "synchronous_standby_names = ''",
    );
  });
  expect(world.record?.acks).toBe(0);
  admit(one, peer, copies);
  await eventually(async () => expect(await one.sql('select 1')).toBe('1'));
  await one.sql('insert into t values (1)');
});

real('a primary with only reserved connections left serves no new client', patient, async () => {
  const {one, skip} = await pair('max_connections = 12\nsuperuser_reserved_connections = 5');
  await one.sql('create role app login');
  admit(one, 'local all app trust', peer, copies);
  expect((await one.probe('instance')).unserved).toBeUndefined();
  const place = {host: `${one.root}/run/postgresql`, port: Number(port), database: 'postgres'};
  const clients: pg.Client[] = [];
  const leave = () => Promise.all(clients.splice(0).map((client) => client.end()));
  onTestFinished(async () => void (await leave()));
  const fill = async (): Promise<never> => {
    for (;;) {
      const client = new pg.Client({...place, user: 'app'});
      await client.connect();
      clients.push(client);
    }
  };
  await eventually(() => expect(fill()).rejects.toMatchObject({code: '53300'}));
  for (let at = 0; at < 4; at += 1) {
    await expect(fill()).rejects.toMatchObject({code: '53300'});
    skip(20_000);
    const {instance, primary} = await round(one);
    expect(instance).toMatchObject({state: 'up', unserved: expect.any(String)});
    expect([instance, primary].filter(isFailure)).toEqual([]);
  }
  await leave();
  await eventually(async () => expect((await one.probe('instance')).unserved).toBeUndefined());
});

real('a server is broken only if no role can begin a session', patient, async () => {
  const {one, skip} = await pair();
  const probes = async () => {
    const all = [];
    for (let at = 0; at < 5; at += 1) {
      skip(11_000);
      all.push(await one.probe('instance'));
    }
    return all;
  };
  await one.sql(`alter role ha_replica set session_preload_libraries = 'missing'`);
  expect((await probes()).filter(({state, unserved}) => state !== 'up' || unserved)).toEqual([]);

  await one.sql(`alter role postgres set session_preload_libraries = 'missing'`);
  skip(60_000);
  const all = await probes();
  expect(all[0]).toMatchObject({state: 'unknown', silent: true});
  expect(all[0]!.broken).toBeUndefined();
  expect(all.at(-1)).toMatchObject({broken: true});
});

real('a role that has expired is mended', patient, async () => {
  const {world, one, two} = await pair();
  await one.sql(`alter role ha_replica valid until '2001-01-01'`);
  await two.crash();
  await two.must('start', 'instance');
  await world.settle([two]);
  expect(await one.sql(`select rolvaliduntil from pg_roles where rolname = 'ha_replica'`)).toBe(
    'infinity',
  );
});

real('a standby whose data refuses ha still follows, and so is mended', patient, async () => {
  const {world, one, two} = await pair();
  const socket = ['-h', `${one.root}/run/postgresql`, '-p', port, '-d', 'template1'];
  const allow = (word: string) =>
    asOwner(
      `${programs}/psql`,
      ...socket,
      '-c',
      `set synchronous_commit = local; alter database postgres allow_connections ${word}`,
    );
  await allow('false');
  await eventually(() => expect(two.sql('select 1')).rejects.toThrow('postgres'));
  await two.must('stop', 'instance');
  world.primary = null;
  await two.must('start', 'instance');
  world.primary = one;
  await allow('true');
  await world.settle([two]);
});

real('a node that admits only TLS is asked with TLS', patient, async () => {
  const {world, one, two} = await pair();
  const [key, certificate] = ['key', 'crt'].map((ending) => `${one.data}/server.${ending}`);
  const made = ['-x509', '-nodes', '-subj', '/CN=db', '-keyout', key!, '-out', certificate!];
  await asOwner('openssl', 'req', ...made);
  await asOwner('cp', '-p', key!, certificate!, two.data);
  for (const node of [one, two]) {
    await node.configure('ssl = on');
    admit(node, peer, copies.replace('host', 'hostssl'));
  }
  await two.crash();
  await two.must('start', 'instance');
  await world.settle([two]);
  const asked = `select bool_and(ssl) from pg_stat_ssl join pg_stat_activity using (pid)
    where application_name = 'ha check' and usename = 'ha_replica'`;
  expect(await one.sql(asked)).toBe('t');

  // It also demands the certificate that the user of the database has in its home.
  const strict = 'hostssl postgres ha_replica 127.0.0.0/8 scram-sha-256 clientcert=verify-ca';
  for (const node of [one, two]) {
    await node.configure(`ssl_ca_file = 'server.crt'`);
    admit(node, peer, strict, copies.replace('host', 'hostssl'));
  }
  await two.crash();
  await two.must('start', 'instance');
  expect((await two.ready()).word).toBe('unknown');
  const home = `${two.root}${await asOwner('sh', '-c', 'echo ~postgres')}/.postgresql`;
  mkdirSync(home, {recursive: true});
  copyFileSync(certificate!, `${home}/postgresql.crt`);
  writeFileSync(`${home}/postgresql.key`, readFileSync(key!));
  await world.settle([two]);
});

real('a frozen postmaster is found, although the kept connection answers', patient, async () => {
  const {one, skip} = await pair();
  await one.probe('instance');
  const resume = suspend(postmasterOf(one));
  skip(11_000);
  const first = await one.probe('instance');
  expect([first.state, first.broken]).toEqual(['unknown', undefined]);
  skip(20_000);
  // One of two probes may have slept through a pause of the machine.
  expect((await one.probe('instance')).broken).toBeUndefined();
  expect(await one.probe('instance')).toMatchObject({broken: true});
  resume();
  expect(await one.probe('instance')).toMatchObject({state: 'up'});
});

real('a primary whose disk holds its writes leaves, unless commits pass', patient, async () => {
  const {world, one, skip} = await pair('autovacuum = off');
  const later = async (ms: number) => (skip(ms), (await round(one)).primary);
  const resume = await suspendWalWriter(one);
  for (let at = 0; at < 12; at += 1) {
    expect(isFailure(await later(8_000))).toBe(false);
    // A trial takes real time, which the moved clock must not outrun.
    await eventually(async () => {
      const {state, impaired} = await later(0);
      expect([state, impaired]).toEqual(['up', undefined]);
    });
  }
  resume();

  // To open it blocks, as on a frozen file system.
  const file = `${one.data}/pgsql_tmp.ha`;
  rmSync(file, {force: true});
  await asOwner('mkfifo', file);
  await eventually(async () => {
    const {state, impaired} = await later(4_000);
    expect([state, impaired]).toEqual(['up', true]);
  });
  for (let at = 0; at < 4; at += 1) {
    await one.sql('insert into t values (1)');
    expect(isFailure(await later(16_000))).toBe(false);
  }
  await eventually(async () => expect(await later(2_000)).toMatchObject({unfit: true}));
  await asOwner('sh', '-c', `cat ${file} && rm ${file}`);
  await eventually(async () => {
    const {state, impaired} = await later(200);
    expect([state, impaired]).toEqual(['up', undefined]);
  });

  await asOwner('sh', '-c', `rm -f ${file} && mkfifo ${file}`);
  await eventually(async () => expect(await later(16_000)).toMatchObject({unfit: true}));
  world.primary = null;
  await round(one);
  await one.must('stop', 'primary');
  expect(world.lines.join().match(/SIG(?:INT|QUIT)/g)).toEqual(['SIGQUIT']);
});

real('a recovery from a crash leaves for the standby, or is begun again', patient, async () => {
  const {one, skip} = await pair();
  await one.sql('checkpoint');
  // The recovery reads this file, and waits for its content.
  const file = `${one.data}/pg_logical/replorigin_checkpoint`;
  await asOwner('sh', '-c', `mv ${file} ${one.data}.saved && mkfifo ${file}`);
  process.kill(childOf(one, 'background writer'), 'SIGKILL');
  await eventually(async () => childOf(one, 'startup'));
  await eventually(async () => expect(await one.probe('instance')).toMatchObject({code: 'busy'}));
  const {instance, primary} = await round(one);
  expect([instance, primary].filter(isFailure)).toEqual([]);
  skip(31_000);
  const long = await round(one);
  expect([long.instance.broken, long.primary.unfit]).toEqual([undefined, true]);
  await eventually(async () => {
    skip(61_000);
    const stuck = await round(one);
    expect([stuck.instance.broken, stuck.primary.unfit]).toEqual([true, undefined]);
  });
  await asOwner('sh', '-c', `cat ${one.data}.saved >${file}`);
  await eventually(async () => expect((await round(one)).primary.state).toBe('up'));
});
