/** `ha check` says what `parents_down` means for each child that does not set it. */

import {expect, it} from 'vitest';
import {parentsNotes} from '../../src/config/check/parents-down.ts';
import {naming} from '../naming.ts';
import {accept} from './support.ts';

it('names each child without the key, and no digest has the key', () => {
  const file = (lines: string): string =>
    `[DEFAULT]\nnodes = node1\n${lines}\n[app#1]\nscript = /srv/app\nstart = yes\nstop = yes\n`;
  const configOf = (key: string) =>
    accept({
      'cluster.conf': '[cluster]\nnodes = node1 node2\n[hb#1]\ntype = multicast\n',
      'db.conf': file('children = fresh'),
      'fresh.conf': file(''),
      'web.conf': file(`parents = db\n${key}`),
    });
  const [open, chosen] = [configOf(''), configOf('parents_down = stop')];
  expect(parentsNotes(open)).toMatchObject([
    {code: 'HA_CONF_PARENTS_DOWN', severity: 'note', file: 'fresh.conf', message: naming('keep')},
    {code: 'HA_CONF_PARENTS_DOWN', file: 'web.conf', message: naming('keep')},
  ]);
  expect(parentsNotes(chosen)).toMatchObject([{file: 'fresh.conf'}]);
  expect(chosen.digest).toBe(open.digest);
});
