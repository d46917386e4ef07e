/**
 * The clients of the recipe for a whole application. They commit orders and upload files on every
 * machine all the time, so that a former primary cannot hide behind the service address.
 */

import {readFileSync} from 'node:fs';
import {join} from 'node:path';
import {setTimeout as delay} from 'node:timers/promises';
import {must, runCommand} from '../../cluster/harness/command.ts';
import {startOnStation} from '../../cluster/harness/station-process.ts';
import {waitFor} from '../../cluster/harness/wait-for.ts';
import {psql} from '../../chaos/postgresql/clients.ts';
import {patienceMs, type OperatedMachine, type Room} from './operated.ts';

const serviceAddress = '10.50.0.100';
const pauseMs = 500;
/** A request outlasts a pause of its machine, so that it is answered when that wakes up. */
const requestMs = 120_000;

const kinds = ['order', 'upload'] as const;
type Kind = (typeof kinds)[number];

const sql = (host: string, query: string): readonly string[] => [
  ...psql,
  `postgresql://shop:secret@${host}:6432/shop?connect_timeout=10`,
  '-c',
  query,
];
const curl = ['curl', '--silent', '--fail', '--noproxy', '*', '--connect-timeout', '10'];

const requests: Record<Kind, (host: string, number: number) => readonly string[]> = {
  order: (host, number) => sql(host, `insert into orders values (${number})`),
  upload: (host, number) => [
    ...curl,
    '-XPUT',
    '-d',
    `${number},`,
    `http://${host}/uploads/${number}`,
  ],
};

export class Shoppers {
  readonly #enter: readonly string[];
  readonly #alertFile: string;
  readonly #confirmed: {kind: Kind; number: number; by: OperatedMachine}[] = [];
  readonly #loops: Promise<void>[] = [];
  #lastNumber = 0;
  #isOver = false;

  private constructor(namespace: string, alertFile: string) {
    this.#enter = ['ip', 'netns', 'exec', namespace];
    this.#alertFile = alertFile;
  }

  /** Adds the client machine, which also receives the alerts. */
  static async plug({network, run}: Room): Promise<Shoppers> {
    await network.plug('client', 77);
    const [namespace, file] = [network.namespaceOf('client'), join(run.directory, 'alerts')];
    await startOnStation(namespace, new URL('../guest/alert-receiver.ts', import.meta.url), [file]);
    return new Shoppers(namespace, file);
  }

  async begin(machines: readonly OperatedMachine[]): Promise<void> {
    await this.#must(sql(serviceAddress, 'create table orders (number int)'));
    for (const machine of machines)
      for (const kind of kinds) this.#loops.push(this.#repeat(kind, machine));
  }

  async end(): Promise<void> {
    this.#isOver = true;
    await Promise.all(this.#loops);
  }

  /** Waits until the machine has confirmed some new orders and uploads. */
  async untilServedBy(machine: OperatedMachine): Promise<void> {
    const since = this.#lastNumber;
    const countOf = (kind: Kind): number =>
      this.#confirmed.filter((one) => one.kind === kind && one.by === machine && one.number > since)
        .length;
    const isServing = (): boolean => kinds.every((kind) => countOf(kind) >= 3);
    await waitFor(`${machine.name} serves orders and uploads`, isServing, patienceMs);
  }

  /** Returns the confirmed orders and uploads that the service address does not have. */
  async lost(): Promise<readonly string[]> {
    const confirmed = [...this.#confirmed];
    const urls = confirmed
      .filter(({kind}) => kind === 'upload')
      .map(({number}) => `http://${serviceAddress}/uploads/${number}`);
    const files = await runCommand([...this.#enter, ...curl, ...urls], {deadlineMs: patienceMs});
    const found = {
      order: (await this.#must(sql(serviceAddress, 'select number from orders'))).split('\n'),
      upload: files.stdout.split(','),
    };
    return confirmed
      .filter(({kind, number}) => !found[kind].includes(String(number)))
      .map(({kind, number, by}) => `${kind} ${number}, confirmed by ${by.name}`);
  }

  alerts(): string {
    return readFileSync(this.#alertFile, 'utf8');
  }

  #must(argv: readonly string[]): Promise<string> {
    return must([...this.#enter, ...argv], {deadlineMs: requestMs});
  }

  async #repeat(kind: Kind, by: OperatedMachine): Promise<void> {
    while (!this.#isOver) {
      const number = (this.#lastNumber += 1);
      await this.#must(requests[kind](`10.50.0.${by.number}`, number)).then(
        () => this.#confirmed.push({kind, number, by}),
        // A machine that is passive, off or paused confirms nothing.
        () => undefined,
      );
      await delay(pauseMs);
    }
  }
}
