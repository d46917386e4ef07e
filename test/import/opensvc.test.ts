/** A whole directory of OpenSVC, as people have it, becomes ours. */

import {mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync} from 'node:fs';
import {tmpdir} from 'node:os';
import {dirname, join} from 'node:path';
import {afterAll, describe, expect, it} from 'vitest';
import {importLines} from '../../src/tools/import/command/import-lines.ts';
import {readOpensvc} from '../../src/tools/import/io/read-opensvc.ts';
import {writeImported} from '../../src/tools/import/command/write-imported.ts';
import {textOfBundle} from '../../src/tools/import/plan.ts';
import type {Imported} from '../../src/tools/import/types.ts';
import {naming} from '../naming.ts';

const made: string[] = [];

afterAll(() => {
  for (const folder of made) rmSync(folder, {recursive: true});
});

function folderOf(files: Readonly<Record<string, string>> = {}): string {
  const folder = mkdtempSync(join(tmpdir(), 'import-test-'));
  made.push(folder);
  for (const [name, text] of Object.entries(files)) {
    mkdirSync(dirname(join(folder, name)), {recursive: true});
    writeFileSync(join(folder, name), text);
  }
  return folder;
}

const read = (path: string): Promise<Imported> =>
  readOpensvc({path, ownNode: 'node1', nodes: null});
const textsOf = ({notes}: Imported): string => notes.map(({text}) => text).join('\n');

const web = '[DEFAULT]\nnodes = node1 node2\n\n[app#1]\nscript = /srv/web\n';

const cluster = `[cluster]
name = blue
nodes = node1 node2
quorum = true

[hb#1]
type = unicast
addr@node1 = 192.0.2.1
addr@node2 = 192.0.2.2
intf = eth0
timeout = 20

[hb#lun]
type = disk
dev = /dev/mapper/hb

[hb#3]
type = relay
relay = relay1

[stonith#node2]
cmd = /opt/pdu/outlet 4 off
`;

it('names the key that a failover on rsync needs, but does not write it', async () => {
  const sync = '[sync#1]\nsrc = /srv/web/\ndst = /srv/web\ntarget = nodes\n';
  const imported = await read(folderOf({'cluster.conf': cluster, 'web.conf': web + sync}));
  expect(textsOf(imported)).toEqual(naming('[sync#1]', 'auto_takeover'));
  expect(textOfBundle(imported.services[0]!)).not.toContain('auto_takeover');
});

describe('the cluster', () => {
  it('keeps its name, nodes and heartbeats', async () => {
    const imported = await read(folderOf({'cluster.conf': cluster, 'web.conf': web}));
    expect(imported.cluster).toMatchSnapshot();
    const said = textsOf(imported);
    for (const what of [
      'quorum = true',
      "written in ha's format",
      '[hb#3] type = relay',
      '[stonith#node2]',
    ]) {
      expect(said).toContain(what);
    }
  });

  it('names the new section in which a missing address must be set', async () => {
    const text = '[cluster]\nnodes = node1 node2\n[hb#lan]\ntype = unicast\naddr = a.invalid\n';
    const imported = await read(folderOf({'cluster.conf': text, 'web.conf': web}));
    expect(imported.cluster).toContain('[hb#1]\ntype = unicast\n');
    expect(textsOf(imported)).toContain('set address@NODE in [hb#1]');
  });

  it('keeps the values to which its services may refer', async () => {
    const id = 'id = d0b1e5c2-5a6b-4c7d-8e9f-0a1b2c3d4e5f\n';
    const text = cluster.replace('quorum', `${id}dns = 192.0.2.53\nquorum`);
    const imported = await read(folderOf({'cluster.conf': text, 'web.conf': web}));
    expect(imported.cluster).toContain(`nodes = node1 node2\ndns = 192.0.2.53\n${id}`);
  });

  it('has the uuid of this node for an array behind a proxy, and asks for the others', async () => {
    const array = '[array#a1]\ntype = hp3par\nmethod = proxy\nmanager = proxy\n';
    const files = {'web.conf': web, 'node.conf': `[node]\nuuid = 3b2c-1\n${array}`};
    const imported = await read(folderOf(files));
    expect(imported.cluster).toContain(`${array}uuid@node1 = 3b2c-1\n`);
    expect(textsOf(imported)).toEqual(naming('uuid@NODE', 'ca_file'));
  });

  it('has the nodes of the services, and the arrays, where 1.x had no such file', async () => {
    const env = web.replace('node1 node2\n', 'node1\ndrpnodes = node9\n');
    const auth = '[a1]\ntype = hp3par\nusername = ha\nkey = /root/a1\n[other]\ntype = ilo\n';
    const imported = await read(folderOf({'web.env': env, 'auth.conf': auth}));
    expect(imported.cluster).toContain('nodes = node1 node9\n');
    expect(imported.cluster).toContain(
      '[array#a1]\ntype = hp3par\nusername = ha\nkey = /root/a1\n',
    );
    expect(imported.cluster).not.toContain('ilo');
  });
});

it('names what a cluster had and loses', async () => {
  const vip = cluster.replace('quorum', 'vip = 192.0.2.9/24@eth0\nquorum');
  const node = '[array#a2]\ntype = symmetrix\n\n[hook#1]\nevents = all\ncommand = /srv/hook\n';
  const said = textsOf(await read(folderOf({'cluster.conf': vip, 'node.conf': node})));
  for (const what of ['vip = 192.0.2.9/24@eth0', '[array#a2] type = symmetrix', '[hook#...]']) {
    expect(said).toContain(what);
  }
});

describe('a service', () => {
  it('moves by order if it did so before, and comes with its launchers', async () => {
    const from = folderOf({
      'cluster.conf': cluster,
      'web.conf': web,
      'web.dir/S10web': '#!/bin/sh\n',
      'namespaces/test/svc/web.conf': web,
      'namespaces/test/sec/key.conf': '[data]\n',
    });
    symlinkSync('web.dir', join(from, 'web.d'));
    const imported = await read(from);
    expect(imported.services.map(({service}) => service)).toEqual(['web', 'test-web']);
    const to = folderOf();
    await writeImported(to, imported);
    const text = readFileSync(join(to, 'web.conf'), 'utf8');
    expect(text).toBe(web.replace('node2\n', 'node2\norchestrate = no\n'));
    expect(readFileSync(join(to, 'web.d/S10web'), 'utf8')).toBe('#!/bin/sh\n');
    expect(readFileSync(join(from, 'web.conf'), 'utf8')).toBe(web);
    expect(textsOf(imported)).toContain('test/sec: 1 object');
  });

  it('is left out if its name or file can not be used, and that is said', async () => {
    const from = folderOf({'a b.conf': web, 'two.conf': web, 'two.env': 'old', 'dir.conf/x': ''});
    const imported = await read(from);
    expect(imported.services.map(({service, entries}) => [service, entries.length])).toEqual([
      ['two', 1],
    ]);
    for (const what of ['"a b"', 'two.env is ignored', 'dir: its file is a directory']) {
      expect(textsOf(imported)).toContain(what);
    }
  });

  it('is not replaced by one of a namespace, and lost launchers are named', async () => {
    const from = folderOf({
      'web.conf': web,
      'test-web.conf': web,
      'namespaces/test/svc/web.conf': '[DEFAULT]\nnodes = node3\n',
      'vol/data.conf': '[DEFAULT]\n',
      'web.dir/S10web': '#!/bin/sh\n',
      'web.dir/old/S20web': '#!/bin/sh\n',
    });
    symlinkSync('web.dir', join(from, 'web.d'));
    symlinkSync('nowhere', join(from, 'test-web.d'));
    const imported = await read(from);
    const [first, second, ...more] = imported.services;
    expect([first?.service, second?.service, ...more]).toEqual(['test-web', 'web']);
    expect(imported.cluster).not.toContain('node3');
    const said = textsOf(imported);
    for (const what of [
      'test/svc/web is not imported',
      'root/vol: 1 object',
      'web.d/old: not a regular file',
    ]) {
      expect(said).toContain(what);
    }
    expect(said).toEqual(naming(/test-web: test-web\.d .*symbolic link/));
    // It was switched off.
    const launcher = second?.entries.find(({path}) => path === 'web.d/S10web');
    expect(launcher!.mode & 0o111).toBe(0);
  });

  it('of a namespace is told which of its names change', async () => {
    const text =
      '[DEFAULT]\nnodes = node1\norchestrate = ha\n[volume#1]\nname = {name}-data\n' +
      '[fs#1]\ntype = ext4\ndev = /dev/a\nmnt = /srv/{fqdn}\n[container#0]\nimage = a\n' +
      '[container#1]\nimage = a\nname = own\n[container#2]\ntype = lxc\n';
    const from = folderOf({
      'web.conf': text,
      'namespaces/test/svc/db.conf': text,
      'namespaces/test/svc/web.conf': text,
    });
    const lines = textsOf(await read(from)).split('\n');
    const of = (name: string): readonly string[] =>
      lines.filter((one) => one.startsWith(`${name}: `));
    expect(of('web')).toEqual([]);
    expect(of('db')).toEqual([
      naming('rename', 'test..db.container.0 to db.container.0'),
      naming('volume#1', '/srv/NAME.test.vol.CLUSTER'),
      naming('{fqdn}', 'different value'),
    ]);
    expect(of('test-web')[0]).toContain('test..web.container.0 to test-web.container.0 ');
    expect(of('test-web')[3]).toEqual(naming('test-web', '{name}'));
  });

  it('keeps the key of its reservations', async () => {
    const text = web.replace('\n\n', '\norchestrate = ha\nscsireserv = true\n\n');
    const node = '[node]\nprkey = 0x1234abcd\n';
    const from = folderOf({'cluster.conf': cluster, 'node.conf': node, 'web.conf': text});
    const to = folderOf();
    await writeImported(to, await read(from));
    expect(readFileSync(join(to, 'web.conf'), 'utf8')).toContain('prkey@node1 = 0x1234abcd\n');
  });

  it('is told when a key could not be added, and not that it was', async () => {
    const path = folderOf({'web.conf': '[app#1]\nscript = /srv/web\n'});
    const {notes} = await readOpensvc({path, ownNode: 'node1 ', nodes: null});
    expect(notes.filter((note) => note.text.startsWith('web: '))).toEqual([
      {kind: 'missing', text: naming('nodes', '[DEFAULT]')},
      {kind: 'changed', text: naming('orchestrate = no')},
    ]);
  });

  it('gets its shell and its default image written out, unless it is of 1.x', async () => {
    const text =
      '[DEFAULT]\nnodes = node1\norchestrate = ha\npost_start@node1 = /a {name} | /b "c"\n' +
      'pre_stop = /a {env.b} && /c\n[task#1]\ncommand = hostname; df -h\n' +
      '[task#2]\ntype = oci\nimage = a\ncommand = a && b\n[container#0]\n' +
      '[container#1]\nrun_image = a\n[container#2]\ntype = lxc\n';
    const written = async (files: Readonly<Record<string, string>>): Promise<string> => {
      const to = folderOf();
      await writeImported(to, await read(folderOf({...files, 'web.conf': text})));
      return readFileSync(join(to, 'web.conf'), 'utf8');
    };
    expect(await written({})).toBe(text);
    expect(await written({'cluster.conf': cluster})).toBe(
      text
        .replace('/a {name} | /b "c"', "/bin/sh -c '$&'")
        .replace('[container#0]\n', '$&image = ghcr.io/opensvc/pause\n'),
    );
  });

  it('keeps its nodes if they are in [default]', async () => {
    const text = web.replace('[DEFAULT]', '[default]\norchestrate = no');
    const imported = await read(folderOf({'web.env': text}));
    const to = folderOf();
    await writeImported(to, imported);
    expect(readFileSync(join(to, 'web.env'), 'utf8')).toBe(text);
    expect(imported.cluster).toContain('nodes = node1 node2\n');
  });
});

describe('existing files', () => {
  it('are never overwritten', async () => {
    const to = folderOf({'cluster.conf': 'mine', 'web.env': 'mine'});
    const imported = await read(folderOf({'web.conf': web, 'db.conf': web}));
    const written = await writeImported(to, imported);
    expect(written.map(({isNew}) => isNew)).toEqual([false, true, false]);
    expect(readFileSync(join(to, 'cluster.conf'), 'utf8')).toBe('mine');
    expect(readFileSync(join(to, 'web.env'), 'utf8')).toBe('mine');
  });
});

describe('values of the store', () => {
  const user = (words: string): string => `${web}secrets_environment = ${words}\n`;

  it('are listed with the commands that copy them from their namespace', async () => {
    const imported = await read(
      folderOf({
        'keycloak.conf': user('A=db/word'),
        'namespaces/test/svc/keycloak.conf': user('A={name}/word B=db/word'),
      }),
    );
    const lines = importLines({imported, written: [], findings: [], conf: '/etc/ha', isDry: false});
    const shown = lines
      .flat()
      .filter((part) => typeof part === 'string')
      .join('\n');
    expect(shown).toContain('om sec/db decode --key word > secrets/db/word');
    expect(shown).toContain('om test/sec/keycloak decode --key word > secrets/test-keycloak/word');
    expect(textsOf(imported)).toEqual(naming(/sec\/db .*test\/sec\/db .*secrets\/db/));
  });

  it('are left to ha check if the import can not tell their names', async () => {
    const imported = await read(folderOf({'shop.conf': user('A={nodename}')}));
    expect(textsOf(imported)).toMatchSnapshot();
  });

  it('are also found in "environment", and behind a reference to [env]', async () => {
    const text =
      `${web}environment = A=1 {env.word} B from other/cfg/app key mode C from sec/top key c\n` +
      '[env]\nword = WORD from ./sec/{name} key word source random\n';
    const {notes} = await read(folderOf({'namespaces/test/svc/shop.conf': text}));
    expect(notes.flatMap(({command}) => /om .*(?=\))/.exec(command ?? '')?.[0] ?? [])).toEqual([
      'om test/sec/shop decode --key word > secrets/shop/word',
      'om other/cfg/app decode --key mode > configs/other-app/mode',
      'om sec/top decode --key c > secrets/top/c',
    ]);
  });
});

it('writes for each child that it keeps running without its parent', async () => {
  const withKey = (line: string): string => web.replace('\n', `\n${line}\n`);
  const files = {
    'app.conf': web,
    'db.conf': withKey('children = app'),
    'web.conf': withKey('parents = db'),
  };
  const {services} = await read(folderOf(files));
  const keeping = services.filter((one) => /^parents_down = keep$/m.test(textOfBundle(one)));
  expect(keeping.map(({service}) => service)).toEqual(['app', 'web']);
});

it('keeps the bytes of a comment in Latin-1 when it adds a key to a service file', async () => {
  const folder = folderOf();
  writeFileSync(
    join(folder, 'web.conf'),
    '# g\u00e9r\u00e9\n[app#1]\nscript = /srv/web\n',
    'latin1',
  );
  const [service] = (await read(folder)).services;
  const text = Buffer.from(service!.entries[0]!.content, 'base64').toString('latin1');
  expect(text).toEqual(naming('# g\u00e9r\u00e9\n', 'nodes = node1'));
});
