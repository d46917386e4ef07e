/**
 * sbin/devd/devd.cc: each event goes to the clients of the pipe. Then the action of the matching
 * rule with the highest priority runs, and no other. The next action waits for its end.
 */

import {spawn} from 'node:child_process';
import {existsSync, readdirSync, readFileSync} from 'node:fs';
import {createServer, type Socket} from 'node:net';

type Event = Readonly<Record<'system' | 'subsystem' | 'type', string>>;

interface Rule {
  readonly priority: number;
  readonly matches: readonly (readonly [string, RegExp])[];
  readonly action: string;
}

const folder = '/usr/local/etc/devd';

function rulesIn(text: string): readonly Rule[] {
  return [...text.matchAll(/^notify (\d+) \{([\s\S]*?)^\};/gm)].map(([, priority, body = '']) => ({
    priority: Number(priority),
    matches: [...body.matchAll(/match\s+"(\w+)"\s+"(.*)";/g)].map(
      ([, key = '', pattern]) => [key, new RegExp(`^(?:${pattern})$`)] as const,
    ),
    action: /action\s+"(.*)";/.exec(body)?.[1] ?? ':',
  }));
}

export class Devd {
  readonly #clients = new Set<Socket>();
  #rules: readonly Rule[] = [];
  #actions: Promise<unknown> = Promise.resolve();

  constructor() {
    createServer((client) => {
      this.#clients.add(client);
      client.on('error', () => client.destroy()).on('close', () => this.#clients.delete(client));
    }).listen('/var/run/devd.pipe');
  }

  readRules(): void {
    const own = existsSync(folder) ? readdirSync(folder).map((name) => `${folder}/${name}`) : [];
    this.#rules = ['/etc/devd.conf', ...own]
      .filter((path) => path.endsWith('.conf') && existsSync(path))
      .flatMap((path) => rulesIn(readFileSync(path, 'utf8')))
      .sort((left, right) => right.priority - left.priority);
  }

  tell(event: Event): void {
    const values = new Map(Object.entries(event));
    const line = `!${[...values].map((pair) => pair.join('=')).join(' ')}`;
    console.log(new Date().toISOString(), line);
    for (const client of this.#clients) client.write(`${line}\n`);
    const rule = this.#rules.find(({matches}) =>
      matches.every(([key, pattern]) => pattern.test(values.get(key) ?? '')),
    );
    if (rule === undefined) return;
    const action = rule.action.replaceAll(/\$(\w+)/g, (_, key: string) => values.get(key) ?? '');
    const env = {PATH: '/usr/local/sbin:/sbin:/bin:/usr/sbin:/usr/bin'};
    const run = (): Promise<unknown> =>
      new Promise((end) => spawn('sh', ['-c', action], {env, stdio: 'inherit'}).on('exit', end));
    this.#actions = this.#actions.then(run);
  }
}
