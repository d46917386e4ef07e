/** The PgBouncer of the recipe, pgbench and psql, all on the clients' machine. */

import {spawn, type ChildProcess} from 'node:child_process';
import {once} from 'node:events';
import {mkdtempSync, rmSync, writeFileSync} from 'node:fs';
import {tmpdir} from 'node:os';
import {join} from 'node:path';
import {psql} from '../../chaos/postgresql/clients.ts';
import {pageSection} from '../../chaos/postgresql/set-up.ts';
import type {Cluster} from '../../cluster/harness/cluster.ts';
import {must} from '../../cluster/harness/command.ts';
import {freezer} from '../../cluster/harness/freezer.ts';
import {waitFor} from '../../cluster/harness/wait-for.ts';
import {newestPgbouncer} from '../../packages/base.ts';

export const page = 'docs/recipes/pgbouncer.md';
export const adminPassword = 'battery-staple';
const appUrl = 'postgresql://app:secret@127.0.0.1:6432/app';
const adminUrl = `postgresql://ha:${adminPassword}@127.0.0.1:6432/pgbouncer`;

const program =
  process.env['HA_TEST_PGBOUNCER'] === 'newest' ? await newestPgbouncer() : ['pgbouncer'];

interface Program {
  readonly child: ChildProcess;
  readonly ended: Promise<unknown>;
  output(): string;
}

export class Pgbouncer {
  readonly #namespace: string;
  readonly #directory = mkdtempSync(join(tmpdir(), 'pgbouncer-'));
  readonly #programs: Program[] = [];
  #pooler!: Program;

  private constructor({network}: Cluster) {
    this.#namespace = network.namespaceOf('client');
  }

  /**
   * Starts the pooler with the recipe's files. It gets a second database, which leads elsewhere.
   * `edit` changes the commands that write those files.
   */
  static async start(cluster: Cluster, edit = (same: string): string => same): Promise<Pgbouncer> {
    const pooler = new Pgbouncer(cluster);
    const directory = pooler.#directory;
    const files = edit(pageSection(page, 'Set up the pooler')[1]!.text)
      .replaceAll('/etc/pgbouncer', directory)
      .replace('/var/run/postgresql', '')
      .replace('[databases]\n', '$&unrelated = host=127.0.0.1 port=1\n');
    await must(['sh', '-ec', `${files}\nchown -R postgres ${directory}`]);
    writeFileSync(join(directory, 'insert.sql'), 'insert into pooled default values;\n');
    pooler.#launch();
    await waitFor('PgBouncer serves', () =>
      pooler.query('create table if not exists pooled (id serial); select 1'),
    );
    return pooler;
  }

  /** Kills the pooler, which thereby forgets its pauses, and starts it again. */
  async restart(): Promise<void> {
    this.#pooler.child.kill('SIGKILL');
    await this.#pooler.ended;
    this.#launch();
  }

  #launch(): void {
    this.#pooler = this.#spawn([
      ...program,
      '-u',
      'postgres',
      join(this.#directory, 'pgbouncer.ini'),
    ]);
  }

  async close(): Promise<void> {
    for (const {child} of this.#programs) child.kill('SIGKILL');
    await Promise.all(this.#programs.map(({ended}) => ended));
    rmSync(this.#directory, {recursive: true});
  }

  get log(): string {
    return this.#pooler.output();
  }

  /** Returns the process control commands that the pooler has received, such as `PAUSE app`. */
  commands(): readonly string[] {
    const found = this.log.matchAll(/(\w+) (?:'(\w+)' )?command issued/g);
    return [...found].map(([, command, database]) => `${command} ${database}`);
  }

  query(text: string, url = appUrl): Promise<string> {
    return must(['ip', 'netns', 'exec', this.#namespace, ...psql, '-c', text, url]);
  }

  admin(command: string): Promise<string> {
    return this.query(command, adminUrl);
  }

  async isPaused(): Promise<boolean> {
    return /^app\|.*\|1\|0$/m.test(await this.admin('show databases'));
  }

  /** Starts pgbench. The result ends it, and returns its exit code, which is 2 after an error. */
  async bench(): Promise<() => Promise<number | null>> {
    const options = ['-n', '-c', '20', '-R', '50', '-T', '3600'];
    const script = join(this.#directory, 'insert.sql');
    const words = [psql[0]!.replace(/psql$/, 'pgbench'), ...options, '-f', script, appUrl];
    const {child, ended} = this.#spawn(words);
    await this.untilBenchWrites();
    return async () => {
      await this.untilBenchWrites();
      child.kill('SIGALRM');
      await ended;
      return child.exitCode;
    };
  }

  async untilBenchWrites(): Promise<void> {
    const count = (): Promise<string> => this.query('select count(*) from pooled');
    const before = await count();
    await waitFor('pgbench commits', async () => (await count()) !== before);
  }

  /** Returns a client whose query holds a server connection until it is interrupted. */
  async longQuery(): Promise<Program> {
    const client = this.#spawn([...psql, '-c', 'select pg_sleep(3600)', appUrl]);
    const sleeping = "select 1 from pg_stat_activity where wait_event = 'PgSleep'";
    await waitFor('the long query runs', async () => (await this.query(sleeping)) !== '');
    return client;
  }

  #spawn(words: readonly string[]): Program {
    const child = spawn('ip', ['netns', 'exec', this.#namespace, ...words], {stdio: 'pipe'});
    // The process joins a cgroup of the run, so that it ends with the cluster in any case.
    writeFileSync(freezer(this.#namespace).procsFile, String(child.pid));
    let output = '';
    for (const stream of [child.stdout, child.stderr])
      stream.setEncoding('utf8').on('data', (text: string) => (output += text));
    const started = {child, ended: once(child, 'close'), output: () => output};
    this.#programs.push(started);
    return started;
  }
}
