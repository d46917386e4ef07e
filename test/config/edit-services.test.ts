import {describe, expect, test} from 'vitest';
import {removeService, renameService} from '../../src/config/edit/services.ts';
import {naming} from '../naming.ts';
import {accept, filesOf} from './support.ts';

type Texts = Readonly<Record<string, string>>;

const cluster = `[cluster]
nodes = node1 node2
[hb#1]
type = multicast
[alert#1]
command = /bin/tell web
services = web db
`;
const head = '[DEFAULT]\nnodes = node1 node2\n';
const web = `${head}# /etc/ha/web.d has the scripts of web.
[app#1]
start = /etc/ha/web.d/run web  # as root
stop = {etc}/web.d/run /etc/ha/web.data
check = /etc/ha/{svcname}.d/run
`;
const db = (lines: string): string => `${head}${lines}[app#1]\nstart = /bin/web\n`;
const files = {'cluster.conf': cluster, 'web.conf': web, 'db.conf': db('')};

function renamed(more: Texts, to = 'shop'): unknown {
  const texts = {...files, ...more};
  const edit = renameService({files: filesOf(texts), config: accept(texts)}, {from: 'web', to});
  return edit.ok ? Object.fromEntries(edit.value) : edit.error;
}

function removed(more: Texts): unknown {
  const edit = removeService(filesOf({...files, ...more}), 'web');
  return edit.ok ? Object.fromEntries(edit.value) : edit.error;
}

describe('renaming a service', () => {
  test('follows in relations, alerts and the paths of its folder, and nowhere else', () => {
    expect(renamed({'db.conf': db('parents = web@node1 # web\nsoft_affinity = web\n')})).toEqual({
      'cluster.conf': cluster.replace('web db', 'shop db'),
      'db.conf': db('parents = shop@node1 # web\nsoft_affinity = shop\n'),
      'shop.conf': web.replaceAll('web.d/run', 'shop.d/run'),
    });
  });

  test('leaves the same path below another folder alone', () => {
    const text = db('pre_start = /etc/ha/web.d/run /srv/etc/ha/web.d\n');
    expect(renamed({'db.conf': text})).toMatchObject({'db.conf': text.replace('web.d', 'shop.d')});
  });

  test('follows in the services file of OpenHA and in its section', () => {
    const services = 'web\t/opt/web\tnode1\tnode2\t/bin/true\n';
    const section = '[service#web]\nprobe = status\n';
    const texts = {'cluster.conf': cluster + section, 'db.conf': db(''), services};
    const names = {from: 'web', to: 'shop'};
    expect(renameService({files: filesOf(texts), config: accept(texts)}, names)).toEqual({
      ok: true,
      value: new Map([
        ['cluster.conf', cluster.replace('web db', 'shop db') + section.replace('web', 'shop')],
        ['services', services.replace('web', 'shop')],
      ]),
    });
  });

  test.each([
    ['[volume#1]\n', 'volume#1'],
    ['[fs#1]\ndev = /dev/sdc\nmnt = /srv/a\nmnt@node2 = /srv/{name}\n', 'fs#1'],
  ])('is refused if %j would become another resource', (section, rid) => {
    expect(renamed({'web.conf': web + section})).toMatchObject({message: naming(rid)});
  });

  test.each([
    '[container#1]\nimage = redis\nname = web.container.1\n',
    '[ip#1]\nipname = 10.0.0.9\nipdev = eth0\n',
    '[fs#1]\ndev = /dev/sdc\nmnt = /srv/web\n',
    '[app#2]\ntype = simple\nstart = /bin/sleep 9\n',
    '[app#2]\nscript = run\nstart = yes\n',
    '[task#1]\ncommand = /bin/true\n',
    '[systemd#1]\nunit = web\n',
    '[ocf#1]\ntype = Dummy\n',
  ])('is not hindered by %j', (section) => {
    expect(renamed({'web.conf': web + section})).toHaveProperty(['shop.conf']);
  });

  test.each(['db', 'web', 'cluster', '../x', 'a b', ''])('is refused for the name %j', (name) => {
    expect(renamed({}, name)).toHaveProperty('hint');
  });
});

describe('removing a service', () => {
  test('takes it out of the lists that can do without it', () => {
    const lines = 'soft_affinity = web x # near\nhard_anti_affinity = web\n';
    expect(removed({'db.conf': db(lines)})).toEqual({
      'cluster.conf': cluster.replace('web db', 'db'),
      'db.conf': db('soft_affinity = x # near\n'),
    });
  });

  test.each([
    ['db.conf', db('parents = web@node1\n'), 3],
    ['db.conf', db('hard_affinity = web\n'), 3],
    ['db.conf', db('hard_affinity = web:standby\n'), 3],
    ['db.conf', db('pre_start = /etc/ha/web.d/run\n'), 3],
    ['web.conf', db('children = db\n'), 3],
    ['cluster.conf', cluster.replace('web db', 'web'), 7],
  ])('is refused if %s needs it: %#', (file, text, line) => {
    expect(removed({[file]: text})).toMatchObject({message: naming(`${file}:${line}`)});
  });
});
