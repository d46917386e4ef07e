/** HAProxy and nginx in front of the nodes, on a station of their own, each with a visitor. */

import {spawn} from 'node:child_process';
import {mkdirSync, openSync, readFileSync, writeFileSync} from 'node:fs';
import {join} from 'node:path';
import {fileURLToPath} from 'node:url';
import type {Cluster} from '../harness/cluster.ts';
import {freezer} from '../harness/freezer.ts';
import {waitFor} from '../harness/wait-for.ts';

const station = {name: 'lb', number: 97};
export const sitePort = 8_080;

export interface Visit {
  readonly beganMs: number;
  readonly tookMs: number;
  /** The name of the node, or `error ...`. */
  readonly answer: string;
}

const manual = readFileSync(new URL('../../../docs/web.md', import.meta.url), 'utf8');
/** The lines of the manual, without its servers. */
const backend = /^backend web\n.*?(?=^ {2}server )/ms.exec(manual)![0];

const haproxyConf = (servers: readonly string[]): string => `defaults
  mode http
  timeout connect 1s
  timeout client 60s
  timeout server 60s
  timeout queue 20s
  timeout check 5s
  retries 3
frontend site
  bind 127.0.0.1:81
  default_backend web
${backend}${servers.map((line) => `  server ${line}\n`).join('')}`;

const nginxConf = (folder: string, servers: readonly string[]): string => `daemon off;
master_process off;
pid ${folder}/pid;
error_log ${folder}/error.log;
events {}
http {
  access_log off;
  client_body_temp_path ${folder}/body;
  proxy_temp_path ${folder}/proxy;
  fastcgi_temp_path ${folder}/fastcgi;
  uwsgi_temp_path ${folder}/uwsgi;
  scgi_temp_path ${folder}/scgi;
  upstream web {
${servers.map((line) => `    server ${line} max_fails=0;\n`).join('')}  }
  server {
    listen 127.0.0.1:82;
    location / {
      proxy_pass http://web;
      proxy_connect_timeout 1s;
      proxy_next_upstream error timeout;
    }
  }
}
`;

export class Balancers {
  readonly #cluster: Cluster;
  readonly #folder: string;

  private constructor(cluster: Cluster) {
    this.#cluster = cluster;
    this.#folder = join(cluster.shared, 'balancers');
  }

  static async start(cluster: Cluster): Promise<Balancers> {
    await cluster.network.plug(station.name, station.number);
    const balancers = new Balancers(cluster);
    balancers.#begin();
    await waitFor('both visitors are at work', () => balancers.visits('haproxy').length > 0);
    return balancers;
  }

  /** All visits through that proxy, in their order. */
  visits(proxy: 'haproxy' | 'nginx'): readonly Visit[] {
    const lines = readFileSync(join(this.#folder, `visits-${proxy}.log`), 'utf8').split('\n');
    return lines.slice(1, -1).map((line) => {
      const [began, took, ...answer] = line.split(' ');
      return {beganMs: Number(began), tookMs: Number(took), answer: answer.join(' ')};
    });
  }

  /** Waits until that node answers through both proxies. */
  async untilServed(node: string): Promise<void> {
    for (const proxy of ['haproxy', 'nginx'] as const) {
      await waitFor(`${node} answers through ${proxy}`, () => {
        const last = this.visits(proxy).at(-1)?.answer;
        if (last !== node) throw new Error(last);
        return true;
      });
    }
  }

  #begin(): void {
    const folder = this.#folder;
    mkdirSync(folder);
    const nodes = this.#cluster.nodes.map(
      ({name, number}) => [name, `10.50.0.${number}:${sitePort}`] as const,
    );
    const haproxy = join(folder, 'haproxy.cfg');
    writeFileSync(haproxy, haproxyConf(nodes.map((words) => words.join(' '))));
    const nginx = join(folder, 'nginx.conf');
    writeFileSync(
      nginx,
      nginxConf(
        folder,
        nodes.map(([, address]) => address),
      ),
    );
    this.#run('haproxy', ['haproxy', '-db', '-f', haproxy]);
    this.#run('nginx', ['nginx', '-p', folder, '-c', nginx]);
    const visitor = fileURLToPath(new URL('visitor-process.ts', import.meta.url));
    this.#run('visits-haproxy', [process.execPath, visitor, 'http://127.0.0.1:81/']);
    this.#run('visits-nginx', [process.execPath, visitor, 'http://127.0.0.1:82/']);
  }

  #run(name: string, argv: readonly string[]): void {
    const namespace = this.#cluster.network.namespaceOf(station.name);
    const log = openSync(join(this.#folder, `${name}.log`), 'a');
    const child = spawn('ip', ['netns', 'exec', namespace, ...argv], {
      stdio: ['ignore', log, log],
    });
    // In a group of the run: its sweep ends the process.
    writeFileSync(freezer(namespace).procsFile, String(child.pid));
  }
}
