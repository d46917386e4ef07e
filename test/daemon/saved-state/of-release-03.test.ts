/** Which services a daemon of release 0.3 has had, as its state directory shows it. */

import {cpSync, rmSync, writeFileSync} from 'node:fs';
import {join} from 'node:path';
import {fileURLToPath} from 'node:url';
import {expect, it} from 'vitest';
import {serviceName} from '../../../src/base/common/ids.ts';
import {parentsNotes} from '../../../src/cli/config/parents-notes.ts';
import {FactsStore, readFacts} from '../../../src/daemon/saved-state/facts-store.ts';
import {markedOf03, servicesOf03} from '../../../src/daemon/saved-state/of-release-03.ts';
import {noFacts} from '../../../src/state/facts.ts';
import {accept} from '../../config/support.ts';
import {folderOf} from '../../import/kit.ts';
import {naming} from '../../naming.ts';

const stored = fileURLToPath(new URL('../../promises/stored', import.meta.url));
const [web, fresh] = [serviceName('web'), serviceName('fresh')];

function stateOf(release: string): string {
  const state = folderOf();
  cpSync(join(stored, release, 'node1/state'), state, {recursive: true});
  return state;
}

it.each([
  ['0.1', [], false],
  ['0.2', [], false],
  ['0.3', [], true],
  ['0.3', ['generations.json'], true],
  ['0.3', ['last-view.json'], true],
])('the state of %s, without %j: %s', async (release, lost, isMarked) => {
  const state = stateOf(release);
  for (const name of lost) rmSync(join(state, name));
  expect((await servicesOf03(state))?.has(web)).toBe(isMarked);
});

it('the mark is saved, and a service that comes later gets none', async () => {
  const state = stateOf('0.3');
  const read = await readFacts(state, {cluster: 'test', node: 'node1', nowMs: 0, wallMs: 0});
  if (read.kind !== 'read') throw new Error(read.kind);
  const services = await markedOf03(state, read.facts.services);
  const store = new FactsStore(state, {...read.facts, services}, read);
  store.setService(fresh, noFacts);
  await store.flush();
  await store.close();
  expect(await servicesOf03(state)).toEqual(new Set(read.facts.services.keys()));
});

it('ha check tells the meaning where the key is missing, and no digest has the key', async () => {
  const file = (lines: string): string =>
    `[DEFAULT]\nnodes = node1\n${lines}\n[app#1]\nscript = /srv/app\nstart = yes\nstop = yes\n`;
  const configOf = (key: string) =>
    accept({
      'cluster.conf': '[cluster]\nnodes = node1 node2\n[hb#1]\ntype = multicast\n',
      'db.conf': file('children = fresh'),
      'fresh.conf': file(''),
      'web.conf': file(`parents = db\n${key}`),
    });
  const [open, chosen] = [configOf(''), configOf('parents_down = keep')];
  const state = stateOf('0.3');
  expect(await parentsNotes(open, state)).toMatchObject([
    {code: 'HA_CONF_PARENTS_DOWN', severity: 'note', file: 'fresh.conf', message: naming('keep')},
    {code: 'HA_CONF_PARENTS_DOWN', file: 'web.conf', message: naming('stop')},
  ]);
  expect(await parentsNotes(chosen, state)).toMatchObject([{file: 'fresh.conf'}]);
  expect(chosen.digest).toBe(open.digest);
  writeFileSync(join(state, 'facts.json'), 'damaged');
  expect((await parentsNotes(open, state))[1]!.message).toEqual(naming('keep', 'stop'));
});
