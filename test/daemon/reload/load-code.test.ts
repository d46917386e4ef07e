/** A built daemon gets the drivers that it needs, or says why it can not. */

import {cpSync, existsSync, globSync, readFileSync, rmSync, symlinkSync} from 'node:fs';
import {join} from 'node:path';
import {afterEach, beforeEach, expect, test} from 'vitest';
import {exitCodes} from '../../../src/base/common/exit-codes.ts';
import {serviceName} from '../../../src/base/common/ids.ts';
import {eventually} from '../../eventually.ts';
import {naming} from '../../naming.ts';
import {projectRoot} from '../../tidy/files.ts';
import {patient, Site, type TestDaemon} from '../harness.ts';
import {acceptsWeakClass} from '../../accepted-risk.ts';

const reload = {op: 'reload', node: null, actor: 'test'} as const;
let site: Site;
beforeEach(async () => {
  site = await Site.create(patient);
});
afterEach(() => site.remove());

const at = (name: string): string => join(site.path, name);

async function pairFrom(home: string): Promise<readonly [TestDaemon, TestDaemon]> {
  const up = (node: string) => site.daemon(node, {program: `${home}/dist/daemon/main.js`}).up();
  const nodes = await Promise.all([up('node1'), up('node2')]);
  await nodes[0].reaches('web', 'FROZEN_STOP', 'node2');
  return nodes;
}

/** Adds a service of the type `app`. The site has only a `script` so far. */
function addApp(): void {
  const text = `[DEFAULT]
nodes = node1 node2
class = none
[app#1]
start = /bin/touch ${at('db.up')}
stop = /bin/rm -f ${at('db.up')}
check = /bin/sh -c 'test $HA_NODE = node1 && test -f ${at('db.up')}'
`;
  site.writeConf('db.conf', text);
}

test('a reload loads a new type, and the next daemon can stop it after its removal', async () => {
  const [node1, node2] = await pairFrom(projectRoot);
  addApp();
  for (const node of [node1, node2]) expect((await node.ask(reload)).exit).toBe(0);
  await node1.reaches('db', 'STARTED');
  const accepted = (): string => readFileSync(`${node1.place.state}/accepted-files.json`, 'utf8');
  await eventually(() => expect(accepted()).toContain('db.conf'));

  rmSync(join(site.conf, 'db.conf'));
  for (const node of [node1, node2]) expect((await node.ask(reload)).exit).toBe(0);
  // From now on only the saved state names the type.
  await eventually(() => expect(accepted()).not.toContain('db.conf'));
  await node1.kill();
  await node1.up();
  await node1.reaches('db', 'STARTED');
  expect((await node1.command({verb: 'stop', service: serviceName('db')}, 'node1')).exit).toBe(0);
  expect(existsSync(at('db.up'))).toBe(false);
});

test('a daemon whose files an upgrade has removed refuses a new type, and works on', async () => {
  const filter = (path: string): boolean => !path.endsWith('.map');
  cpSync(join(projectRoot, 'dist'), at('dist'), {recursive: true, filter});
  for (const name of ['node_modules', 'package.json']) {
    symlinkSync(join(projectRoot, name), at(name));
  }
  addApp();
  const [node1] = await pairFrom(site.path);
  await node1.reaches('db', 'STARTED');
  for (const part of globSync(at('dist/daemon/part-*'))) rmSync(part);
  expect((await node1.ask(reload)).exit).toBe(0);

  site.writeConf(
    'new.conf',
    `[DEFAULT]\nnodes = node1 node2\nclass = none\n[fs#1]\ntype = flag\n${acceptsWeakClass}`,
  );
  expect(await node1.ask(reload)).toMatchObject({
    exit: exitCodes.failed,
    text: naming('fs.flag', at('dist/daemon'), 'ha daemon stop --keep'),
  });

  // The reader of the new version has another name.
  rmSync(join(site.conf, 'new.conf'));
  for (const part of globSync(at('dist/daemon/files/reader-*'))) rmSync(part);
  expect(await node1.ask(reload)).toMatchObject({
    exit: exitCodes.failed,
    text: naming('ha daemon stop --keep'),
  });
  expect((await node1.view()).alarms.map(({code}) => code)).not.toContain('CONFIG_REFUSED');
  expect((await node1.view()).services.map(({name}) => name).toSorted()).toEqual(['db', 'web']);
  expect((await node1.command({verb: 'stop', service: serviceName('db')}, 'node1')).exit).toBe(0);
  expect(existsSync(at('db.up'))).toBe(false);
});
