/** A service fails back after the import if it did before. */

import {describe, expect, it} from 'vitest';
import {readHeartbeat} from '../../src/tools/import/io/read-heartbeat.ts';
import {readPacemaker} from '../../src/tools/import/io/read-pacemaker.ts';
import type {Imported} from '../../src/tools/import/types.ts';
import {naming} from '../naming.ts';
import {accepted, imported, notesOf, textsOf} from './kit.ts';

const failsBack = (result: Imported): boolean =>
  accepted(result).services[0]!.failback !== undefined;

describe('a group of Pacemaker', () => {
  const members = 'primitive a systemd:a\nprimitive b systemd:b\n';
  const crm = (lines: string): Promise<Imported> =>
    imported(readPacemaker, {
      old: `${members}group web a b${lines}\nnode node1\nnode node2\n`,
    });
  const home = (score: string): string => `\nlocation home web ${score}: node2`;

  it.each([
    ['', false],
    [home('1'), true],
    [home('-50'), false],
    [home('-inf'), false],
    [`${home('100')}\nrsc_defaults resource-stickiness=49`, true],
    [`${home('100')}\nrsc_defaults resource-stickiness=50`, false],
    [`${home('100')}\nproperty default-resource-stickiness=50`, false],
    [` meta resource-stickiness=50${home('100')}`, false],
    [` meta resource-stickiness=0${home('100')}\nrsc_defaults resource-stickiness=500`, true],
    [`${home('inf')}\nrsc_defaults resource-stickiness=1000`, true],
    [`${home('inf')}\nrsc_defaults resource-stickiness=INFINITY`, false],
    [` meta target-role=Stopped${home('100')}`, false],
  ])('with %j fails back: %s', async (lines, expected) => {
    const result = await crm(lines);
    expect(failsBack(result)).toBe(expected);
    expect(notesOf(result, 'missing')).toBe('');
  });

  it('is told the moves that Pacemaker would not have made', async () => {
    const texts = textsOf(await crm(`${home('100')}\nnode node3`));
    expect(texts['web.conf']!.replaceAll('\n# ', ' ')).toEqual(naming('node1 to node3'));
  });
});

describe('a service of heartbeat', () => {
  it.each([
    ['', true],
    ['auto_failback on', true],
    ['auto_failback legacy', true],
    ['auto_failback off', false],
    ['nice_failback on', false],
  ])('with %j fails back: %s', async (line, expected) => {
    const files = {'ha.cf': `node node1 node2\n${line}\n`, 'haresources': 'node1 httpd\n'};
    expect(failsBack(await imported(readHeartbeat, files))).toBe(expected);
  });
});
