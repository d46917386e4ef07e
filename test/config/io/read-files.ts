/**
 * A configuration that names a file of every kind, with the files, each in a folder of its own, and
 * the ways in which somebody else comes to change one. No address in it leaves this host.
 */

import {execFileSync} from 'node:child_process';
import {chmod, chown, lchown, mkdir, rename, rm, stat, symlink, writeFile} from 'node:fs/promises';
import {dirname} from 'node:path';
import type {decidingKinds} from '../../../src/config/check/deciding-files.ts';

export type KindName = keyof typeof decidingKinds;

/** Files below `base` that keys name: key, as its table has it, then kind. */
export const namedByKeys = {
  '`[fence#NODE]` password_file': 'secret',
  '`[web]` certificate': 'secret',
  '`[web]` key': 'secret',
  '`[array#NAME]` key': 'secret',
  '`[array#NAME]` pwf': 'secret',
  '`[array#NAME]` ca_file': 'secret',
  '`[ip#N]` with `type = carp` password_file': 'secret',
  '`[disk#N]` with `type = crypt` key_file': 'secret',
  '`[share#N]` with `type = iscsi` chap_file': 'secret',
  '`[app#N]` with `type = postgresql` password_file': 'secret',
  '`[app#N]` with `type = postgresql` pooler_password_file': 'secret',
  '`[app#N]` with `type = postgresql` settings_file': 'foreign',
  '`[app#N]` with `type = postgresql` hba_file': 'foreign',
  '`[app#N]` with `type = postgresql` ident_file': 'foreign',
  '`[hb#N]` with `type = bucket` credentials_file': 'secret',
  '`[hb#N]` with `type = bucket` ca_file': 'secret',
  '`[disk#N]` with `type = hast` conf': 'foreign',
  '`[container#N]` with `type = lxc` cf': 'foreign',
  '`[alert#N]` webhook_file': 'secret',
  '`[alert#N]` password_file': 'secret',
  '`[alert#N]` proxy_password_file': 'secret',
  '`[alert#N]` ca_file': 'secret',
  '`[alert#N]` template': 'script',
  '`[arbitrator#1]` ca_file': 'witness',
  '`[arbitrator#1]` cert_file': 'witness',
  '`[arbitrator#1]` key_file': 'witness',
  '`[arbitrator#1]` password_file': 'witness',
} as const satisfies Readonly<Record<string, KindName>>;
type Key = keyof typeof namedByKeys;
type Program = 'a script' | 'a trigger' | 'an alert program';

export interface ReadFile {
  readonly name: string;
  readonly kind: KindName;
  readonly path: string;
}

export const readNames: readonly (readonly [string, KindName])[] = [
  ['the directory', 'directory'],
  ['cluster.conf', 'cluster'],
  ['logfacility', 'openha'],
  ['web.conf', 'service'],
  ['secret.key', 'key'],
  ['a script', 'script'],
  ['a trigger', 'script'],
  ['an alert program', 'script'],
  ['a folder of launchers', 'script'],
  ['a launcher', 'script'],
  ['a stored secret', 'stored'],
  ['a stored setting', 'stored'],
  ...Object.entries(namedByKeys),
];

/** Where each lies. */
export function pathOf(name: string, {base, conf}: Site): string {
  const own: Readonly<Record<string, string>> = {
    'the directory': conf,
    'a folder of launchers': `${conf}/old.d`,
    'a launcher': `${conf}/old.d/S1a`,
    'a stored secret': `${conf}/secrets/web/password`,
    'a stored setting': `${conf}/configs/web/MODE`,
  };
  const inConf = ['cluster.conf', 'logfacility', 'web.conf', 'secret.key'];
  if (inConf.includes(name)) return `${conf}/${name}`;
  return own[name] ?? `${base}/${name.replaceAll(/[^a-z]+/gi, '-')}/file`;
}

interface Site {
  /** Where files lie that the configuration names. */
  readonly base: string;
  readonly conf: string;
}

function webText(site: Site): string {
  const keys = ['certificate', 'key'] as const;
  return `[web]\n${keys.map((key) => `${key} = ${pathOf(`\`[web]\` ${key}`, site)}\n`).join('')}`;
}

const alertText = (at: (key: Key | Program) => string): string => `[alert#1]
webhook_file = ${at('`[alert#N]` webhook_file')}
password_file = ${at('`[alert#N]` password_file')}
proxy = http://ha@127.0.0.1:3128
proxy_password_file = ${at('`[alert#N]` proxy_password_file')}
ca_file = ${at('`[alert#N]` ca_file')}
template = ${at('`[alert#N]` template')}
[alert#2]
command = ${at('an alert program')}
`;

const bucketText = (at: (key: Key) => string): string => `[hb#8]
type = bucket
url = https://127.0.0.1:1/leases
credentials_file = ${at('`[hb#N]` with `type = bucket` credentials_file')}
ca_file = ${at('`[hb#N]` with `type = bucket` ca_file')}
`;

const databaseText = (at: (key: Key) => string): string => `[app#2]
type = postgresql
data = /var/lib/postgresql/15/main
password_file = ${at('`[app#N]` with `type = postgresql` password_file')}
poolers = 192.0.2.9
pooler_password_file = ${at('`[app#N]` with `type = postgresql` pooler_password_file')}
settings_file = ${at('`[app#N]` with `type = postgresql` settings_file')}
hba_file = ${at('`[app#N]` with `type = postgresql` hba_file')}
ident_file = ${at('`[app#N]` with `type = postgresql` ident_file')}
`;

const storedText = 'secrets_environment = PASSWORD=web/password\nconfigs_environment = web/MODE\n';

/** The texts that are more than a line. */
function textsOf(site: Site, cluster: string): Readonly<Record<string, string>> {
  const at = (key: Key | Program): string => pathOf(key, site);
  const arbitrator = '`[arbitrator#1]`';
  return {
    'cluster.conf': `${cluster}
${webText(site)}[fence#node2]
agent = fence_none
ip = 127.0.0.1
password_file = ${at('`[fence#NODE]` password_file')}
${bucketText(at)}[array#one]
type = hp3par
username = ha
key = ${at('`[array#NAME]` key')}
hostkey = ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIJ
[array#two]
type = hp3par
method = cli
pwf = ${at('`[array#NAME]` pwf')}
[array#three]
type = hp3par
method = proxy
manager = 127.0.0.1
uuid = 5f0e1c2d
ca_file = ${at('`[array#NAME]` ca_file')}
[arbitrator#1]
type = etcd
endpoints = https://127.0.0.1:1 https://127.0.0.2:1 https://127.0.0.3:1
ca_file = ${at(`${arbitrator} ca_file`)}
cert_file = ${at(`${arbitrator} cert_file`)}
key_file = ${at(`${arbitrator} key_file`)}
user = ha
password_file = ${at(`${arbitrator} password_file`)}
${alertText(at)}`,
    'web.conf': `[DEFAULT]
nodes = node1 node2
pre_start = ${at('a trigger')}
[ip#1]
type = carp
ipname = 127.0.0.7
ipdev = lo
vhid = 7
password_file = ${at('`[ip#N]` with `type = carp` password_file')}
[disk#1]
type = crypt
dev = /dev/null
key_file = ${at('`[disk#N]` with `type = crypt` key_file')}
[disk#2]
type = hast
name = web
conf = ${at('`[disk#N]` with `type = hast` conf')}
[container#1]
type = lxc
name = web
cf = ${at('`[container#N]` with `type = lxc` cf')}
[share#1]
type = iscsi
dev = /dev/null
iqn = iqn.2009-11.com.example:web
clients = 127.0.0.1
chap_file = ${at('`[share#N]` with `type = iscsi` chap_file')}
[app#1]
script = ${at('a script')}
start = yes
stop = yes
check = yes
${storedText}${databaseText(at)}`,
    'logfacility': 'local0\n',
    'old.env': '[DEFAULT]\nnodes = node1 node2\n',
  };
}

/** `cluster`: what else stands in cluster.conf. */
export async function layFiles(site: Site, cluster: string): Promise<void> {
  const texts = textsOf(site, cluster);
  for (const [name, kind] of readNames) {
    const path = pathOf(name, site);
    const isFolder = kind === 'directory' || name === 'a folder of launchers';
    await mkdir(isFolder ? path : dirname(path), {recursive: true, mode: 0o755});
    // The key of the cluster is there already, or does not matter.
    if (isFolder || name === 'secret.key') continue;
    await writeFile(path, texts[name] ?? '#!/bin/sh\n', {mode: 0o700});
  }
  await writeFile(`${site.conf}/old.env`, texts['old.env']!, {mode: 0o600});
}

/** Puts things back. */
type Undo = () => Promise<void>;

export interface Way {
  readonly title: string;
  readonly open: (path: string) => Promise<Undo>;
  readonly needsRoot: boolean;
  /** What the finding names, and the words in it. */
  readonly at: (path: string) => string;
  readonly who: string;
  readonly command: string;
}

const stranger = 12_345;
const itself = (path: string): string => path;

async function changeMode(path: string, mode: number): Promise<Undo> {
  const before = (await stat(path)).mode & 0o7777;
  await chmod(path, mode);
  return () => chmod(path, before);
}

async function giveTo(path: string, uid: number, gid: number): Promise<Undo> {
  const before = await stat(path);
  await chown(path, uid, gid);
  return () => chown(path, before.uid, before.gid);
}

/** By setfacl(1), which changes no owner, no group, and of the mode the bits of the group. */
async function list(path: string, entry: string): Promise<Undo> {
  const undo = await changeMode(path, 0o700);
  execFileSync('setfacl', ['-m', entry, path]);
  return async () => {
    execFileSync('setfacl', ['-b', path]);
    await undo();
  };
}

export const ways: readonly Way[] = [
  {
    title: 'belongs to another user',
    open: (path) => giveTo(path, stranger, 0),
    needsRoot: true,
    at: itself,
    who: `the user ${stranger}`,
    command: 'chown root',
  },
  {
    title: 'can be written by everybody',
    open: (path) => changeMode(path, 0o702),
    needsRoot: false,
    at: itself,
    who: 'everybody',
    command: 'chmod go-w',
  },
  {
    title: 'lies in a folder that everybody can write to',
    open: (path) => changeMode(dirname(path), 0o777),
    needsRoot: false,
    at: dirname,
    who: 'everybody',
    command: 'chmod go-w',
  },
  {
    title: 'can be written by a group of others',
    async open(path) {
      const back = await giveTo(path, 0, stranger);
      const close = await changeMode(path, 0o720);
      return async () => {
        await back();
        await close();
      };
    },
    needsRoot: true,
    at: itself,
    who: `the group ${stranger}`,
    command: 'chmod go-w',
  },
  {
    title: 'lets a user of its access list write',
    open: (path) => list(path, `u:${stranger}:rwx`),
    needsRoot: true,
    at: itself,
    who: `the user ${stranger} (ACL)`,
    command: 'chmod go-w',
  },
  {
    title: 'lets a group of its access list write',
    open: (path) => list(path, `g:${stranger}:rwx`),
    needsRoot: true,
    at: itself,
    who: `the group ${stranger} (ACL)`,
    command: 'chmod go-w',
  },
  {
    title: 'is a link of another user',
    async open(path) {
      await rename(path, `${path}.real`);
      await symlink(`${path}.real`, path);
      await lchown(path, stranger, stranger);
      return async () => {
        await rm(path);
        await rename(`${path}.real`, path);
      };
    },
    needsRoot: true,
    at: itself,
    who: `the link belongs to the user ${stranger}`,
    command: 'chown -h root',
  },
];
