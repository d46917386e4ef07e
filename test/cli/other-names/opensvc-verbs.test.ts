/** OpenSVC's own commands, under the names `svcmgr` and of a service. */

import {existsSync, readFileSync, writeFileSync} from 'node:fs';
import {join} from 'node:path';
import {describe, expect, test} from 'vitest';
import {ownLine} from '../../../src/cli/other-names/svcmgr-line.ts';
import {exitCodes} from '../../../src/base/common/exit-codes.ts';
import {Place} from '../cli.ts';

const conf = '[DEFAULT]\nnodes = node1 node2\n[app#1]\nstart = /bin/true\ncheck = /bin/true\n';

async function placeWith(text: string | null): Promise<{place: Place; path: string}> {
  const place = new Place();
  await place.ha(['init', '--nodes', 'node1,node2']);
  const path = join(place.env['HA_CONF']!, 'web.conf');
  if (text !== null) writeFileSync(path, text);
  return {place, path};
}

describe('an action of OpenSVC', () => {
  test.each([
    ['print status', 'status web'],
    ['print_schedule', 'schedule web'],
    ['print config --eval', 'config print web --eval'],
    ['edit config', 'config edit web'],
    ['validate_config', 'config validate web'],
    ['get --param app#1.start', 'config get web --kw=app#1.start'],
    ['--kw app#1.start=/b set', null],
    ['set --param app#1.start --value=/b', 'config set web --kw=app#1.start=/b'],
    ['set --kw app#1.start=/b', 'config set web --kw app#1.start=/b'],
    ['unset --kw app#1.start', 'config unset web --kw app#1.start'],
    ['run --rid task#1 --no-wait', 'run web task#1 --no-wait'],
    ['relocate --to node2', 'switch web --to node2'],
    ['print', null],
    ['constructor', null],
  ])('"%s" is ours: %s', (line, expected) => {
    const own = ownLine('web', line.split(' '));
    expect(own === null ? null : [own.command, ...own.args].join(' ')).toBe(expected);
  });

  test('reads and changes the file of its service', async () => {
    const {place, path} = await placeWith(conf);
    const svcmgr = (...line: string[]) => place.ha(['-s', 'web', ...line], {programName: 'svcmgr'});
    expect((await svcmgr('print', 'config')).stdout).toBe(conf);
    expect((await svcmgr('validate', 'config')).exit).toBe(0);
    await svcmgr('set', '--param', 'app#1.timeout', '--value', '20s');
    expect(readFileSync(path, 'utf8')).toContain('timeout = 20s');
    expect((await svcmgr('get', '--param', 'app#1.timeout')).stdout).toBe('20s\n');
    const unset = await place.ha(['unset', '--kw', 'app#1.timeout'], {programName: 'web'});
    expect(unset.exit).toBe(0);
    expect(readFileSync(path, 'utf8')).toBe(conf);
  });

  test('makes a service that was not there, and never one with errors', async () => {
    const {place, path} = await placeWith(null);
    const create = (...keys: string[]) => {
      const words = keys.flatMap((key) => ['--kw', key]);
      return place.ha(['-s', 'web', 'create', ...words], {programName: 'svcmgr'});
    };
    const wrong = await create('app#1.start=yes');
    expect([wrong.exit, existsSync(path)]).toEqual([exitCodes.configuration, false]);
    expect((await create('app#1.start=/bin/true', 'app#1.check=/bin/true')).exit).toBe(0);
    expect(readFileSync(path, 'utf8')).toMatch(/^\[DEFAULT\]\nnodes = node1 node2\n\n?\[app#1\]/);
    const again = await create('app#1.start=/bin/false');
    expect(again.exit).toBe(exitCodes.failed);
    expect(again.stderr).toContain('web.conf already exists');
    const outside = await place.ha(['config', 'create', '../web', '--kw', 'app#1.start=/b']);
    expect(outside.exit).toBe(exitCodes.usage);
  });

  test('opens an editor for a new service without keys', async () => {
    const {place, path} = await placeWith(null);
    const edited = await place.ha(['create'], {
      programName: 'web',
      terminal: true,
      edit: (words) => {
        const copy = words.at(-1)!;
        expect(readFileSync(copy, 'utf8')).toBe('[DEFAULT]\nnodes = node1 node2\n\n[app#1]\n');
        writeFileSync(copy, conf);
        return Promise.resolve(null);
      },
    });
    expect(edited.exit).toBe(0);
    expect(readFileSync(path, 'utf8')).toBe(conf);
  });
});
