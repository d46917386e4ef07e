/** A real etcd of one or three members on loopback, with a folder of its own, for one test file. */

import {spawn} from 'node:child_process';
import type {ChildProcess} from 'node:child_process';
import {existsSync, readdirSync, readFileSync, writeFileSync} from 'node:fs';
import {mkdtemp, rm} from 'node:fs/promises';
import {tmpdir} from 'node:os';
import {join} from 'node:path';
import {until} from '../../eventually.ts';
import {freePorts} from '../../free-port.ts';

export const hasEtcd = existsSync('/usr/bin/etcd');

export interface Member {
  readonly name: string;
  readonly url: string;
  /** Ends when none of its threads runs any more. */
  readonly halt: () => Promise<void>;
  readonly goOn: () => void;
  /** Ends when the process is gone. */
  readonly kill: () => Promise<void>;
  /** After `kill`: with the data that it had. */
  readonly startAgain: () => Promise<void>;
  /** After `kill`: removes the data. */
  readonly erase: () => Promise<void>;
}

export interface MembersOptions {
  readonly count: 1 | 3;
  /** For each member, beside what makes them a cluster. */
  readonly extra?: readonly string[];
  /** Its options stand in a configuration file; `extra` counts for nothing then. */
  readonly isFromFile?: boolean;
}

const scheme = 'http';
const readyMs = 30_000;

/** All members answer when this ends. */
export async function startEtcd({count, extra = [], isFromFile}: MembersOptions): Promise<{
  readonly members: readonly Member[];
  readonly close: () => Promise<void>;
}> {
  const folder = await mkdtemp(join(tmpdir(), 'understudy-etcd-'));
  const ports = await freePorts(2 * count);
  const peerUrl = (index: number): string => `${scheme}://127.0.0.1:${ports[2 * index + 1]}`;
  const cluster = Array.from({length: count}, (_, index) => `m${index}=${peerUrl(index)}`);
  const isTls = extra.some((word) => word === '--cert-file');
  const members = cluster.map((_, index): Member => {
    const url = `${isTls ? 'https' : scheme}://127.0.0.1:${ports[2 * index]}`;
    const options = {
      'name': `m${index}`,
      'data-dir': join(folder, `m${index}`),
      'listen-client-urls': url,
      'advertise-client-urls': url,
      'listen-peer-urls': peerUrl(index),
      'initial-advertise-peer-urls': peerUrl(index),
      'initial-cluster': cluster.join(','),
      'initial-cluster-token': folder,
      'logger': 'zap',
      'log-level': 'error',
    };
    const given = isFromFile ? ['--config-file', fileOf(folder, options)] : words(options);
    const start = (): ChildProcess =>
      spawn('/usr/bin/etcd', [...given, ...extra], {stdio: 'ignore'});
    let child = start();
    return {
      name: `m${index}`,
      url,
      halt: async () => {
        child.kill('SIGSTOP');
        await until(() => isHalted(child.pid!));
      },
      goOn: () => void child.kill('SIGCONT'),
      kill: async () => killed(child),
      erase: async () => rm(options['data-dir'], {recursive: true}),
      startAgain: async () => {
        child = start();
        await untilHealthy(url);
      },
    };
  });
  const close = async (): Promise<void> => {
    await Promise.all(members.map(async (member) => member.kill()));
    await rm(folder, {recursive: true, force: true});
  };
  if (!isTls) await Promise.all(members.map(async ({url}) => untilHealthy(url)));
  return {members, close};
}

function words(options: Readonly<Record<string, string>>): readonly string[] {
  return Object.entries(options).flatMap(([name, value]) => [`--${name}`, value]);
}

function fileOf(folder: string, options: Readonly<Record<string, string>>): string {
  const path = join(folder, `${options['name']}.yml`);
  // JSON is YAML.
  writeFileSync(path, JSON.stringify(options));
  return path;
}

async function killed(child: ChildProcess): Promise<void> {
  if (child.exitCode !== null || child.signalCode !== null) return;
  const ended = new Promise((resolve) => {
    child.once('exit', resolve);
  });
  child.kill('SIGKILL');
  await ended;
}

/** It answers a read that needs a majority, or says why it answers none. */
export async function untilHealthy(url: string): Promise<void> {
  const endMs = Date.now() + readyMs;
  while (Date.now() < endMs) {
    try {
      const body = JSON.stringify({key: 'AA=='});
      const answer = await fetch(`${url}/v3/kv/range`, {method: 'POST', body});
      if (answer.ok || [400, 404].includes(answer.status)) return;
    } catch {
      // Not up yet.
    }
    await new Promise((resolve) => {
      setTimeout(resolve, 50);
    });
  }
  throw new Error(`${url} is not healthy after ${readyMs} ms`);
}

export async function post(url: string, path: string, body: object): Promise<unknown> {
  const answer = await fetch(`${url}${path}`, {method: 'POST', body: JSON.stringify(body)});
  return answer.json();
}

/** One thread takes the signal; on a busy machine the others run on until it has its turn. */
function isHalted(pid: number): boolean {
  const threads = `/proc/${pid}/task`;
  return readdirSync(threads).every((id) =>
    /^State:\s+T/m.test(readFileSync(`${threads}/${id}/status`, 'utf8')),
  );
}
