/** `ha sync`, in all its spellings. */

import {describe, expect, test} from 'vitest';
import {Place, serve} from './cli.ts';
import {healthy} from '../status/views.ts';

const asked = {
  op: 'sync',
  node: null,
  actor: 'root@pts/1',
  service: 'web',
  verb: 'nodes',
  rid: null,
  force: false,
  dryRun: false,
};

describe('ha sync', () => {
  test.each<[string, readonly string[], object]>([
    ['ha', ['sync', 'nodes', 'web'], {}],
    ['ha', ['sync', 'nodes', 'web', '--node', 'node2', '--dry-run'], {node: 'node2', dryRun: true}],
    [
      'ha',
      ['sync', 'all', 'web', '--rid', 'sync#1', '--force'],
      {verb: 'all', rid: 'sync#1', force: true},
    ],
    ['ha', ['syncnodes', 'web', '--force'], {force: true}],
    ['ha', ['sync_drp', 'web'], {verb: 'drp'}],
    ['svcmgr', ['-s', 'web', 'syncnodes', '--force'], {force: true}],
    ['svcmgr', ['-s', 'web', 'sync', 'all'], {verb: 'all'}],
    ['web', ['sync_update', '--rid', 'sync#1'], {verb: 'update', rid: 'sync#1'}],
  ])('%s %j asks the daemon', async (programName, line, expected) => {
    const place = new Place();
    const daemon = await serve(place, healthy(), (_request, exchange) =>
      exchange.reply({kind: 'end', exit: 0, text: 'node2: already has the same files', data: null}),
    );
    const outcome = await place.ha(line, {programName});
    expect(outcome).toMatchSnapshot({exit: 0});
    expect(daemon.requests).toEqual([{...asked, ...expected}]);
  });

  test.each([
    [['sync', 'nodes', 'web'], {op: 'sync'}],
    [['run', 'web', 'task#1'], {op: 'run-task', rid: 'task#1'}],
  ])('%j is waited for as long as was said, and can be left', async (line, request) => {
    const place = new Place();
    const daemon = await serve(place, healthy(), ({op}, exchange) => {
      // The end comes at once for whoever does not wait; else never.
      const last = daemon.requests.at(-1);
      if (op === request.op && last !== undefined && 'wait' in last) {
        exchange.reply({kind: 'end', exit: 75, text: 'it goes on', data: null});
      }
    });
    const left = await place.ha([...line, '--no-wait', '--json']);
    expect(left.exit).toBe(75);
    expect(JSON.parse(left.stdout)).toEqual({exit: 75, text: 'it goes on'});
    expect(daemon.requests.at(-1)).toMatchObject({...request, wait: false});
    const over = await place.ha([...line, '--wait=50ms']);
    expect(over).toMatchObject({exit: 75, stdout: expect.stringContaining('is still running')});
    expect((await place.ha([...line, '--wait=soon'])).exit).toBe(2);
  });

  test('says on stderr what was refused, with its exit code', async () => {
    const place = new Place();
    await serve(place, healthy(), (_request, exchange) =>
      exchange.reply({kind: 'end', exit: 107, text: 'refused\nbecause', data: null}),
    );
    const outcome = await place.ha(['sync', 'nodes', 'web']);
    expect(outcome).toEqual({exit: 107, stdout: '', stderr: 'ha: refused\nbecause\n'});
  });

  test('knows its verbs, and the one that was meant', async () => {
    const place = new Place();
    const {exit, stderr} = await place.ha(['sync', 'node', 'web']);
    expect(exit).toBe(2);
    expect(stderr).toContain('found "node". Did you mean "nodes"?');
    expect((await place.ha(['syncnode', 'web'])).exit).toBe(2);
  });
});
