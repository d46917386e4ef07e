/** What `ha patch` sends, prints and exits with. */

import {describe, expect, test} from 'vitest';
import {exitCodes} from '../../src/base/common/exit-codes.ts';
import {nodeName} from '../../src/base/common/ids.ts';
import type {Patch} from '../../src/base/common/patch.ts';
import {healthy} from '../status/views.ts';
import {Place, serve} from './cli.ts';

const order = {command: 'upgrade', reboot: true, commandMs: 120_000, readyMs: 1_800_000};
const begun: Patch = {
  id: 'p',
  serial: 1,
  order,
  by: 'root@pts/1 on node1',
  since: '2026-11-20T22:15:29.120Z',
  nodes: ['node2', 'node1'].map(nodeName),
  version: 1,
  turn: 0,
  step: 'run',
  attempt: 1,
  life: '',
  bootId: '',
  stop: null,
  isAborted: false,
};
const stop = {reason: 'command', text: 'the command has failed', lines: ['E: no space']} as const;

/** The daemon gives these answers in turn. Null stands for one that is not available. */
async function typed(line: readonly string[], answers: (Patch | null)[]) {
  const place = new Place();
  const {requests} = await serve(place, healthy(), (_request, exchange) => {
    const patch = answers.shift();
    exchange.reply({kind: 'end', exit: patch ? 0 : 3, text: '', data: {patch, waiting: ''}});
  });
  return {...(await place.ha(['patch', ...line])), requests};
}

describe('ha patch', () => {
  test('sends the order, and follows it through a restart of the daemon', async () => {
    const line = ['--run', 'upgrade', '--reboot', '--timeout', '2m'];
    const {exit, stdout, requests} = await typed(line, [begun, null, {...begun, turn: 2}]);
    expect(requests[0]).toEqual({
      op: 'patch',
      action: 'start',
      order,
      node: null,
      actor: 'root@pts/1',
    });
    expect(exit).toBe(exitCodes.done);
    expect(stdout).toMatchSnapshot();
  });

  test('passes the consent to a loss on to the drains', async () => {
    const {requests} = await typed(['--run', 'upgrade', '--yes'], [{...begun, turn: 2}]);
    expect(requests[0]).toMatchObject({order: {acceptsLoss: true}});
  });

  test('does not take the end of another patch for that of its own', async () => {
    const {exit} = await typed(['--run', 'upgrade'], [begun, {...begun, id: 'q', turn: 2}]);
    expect(exit).toBe(exitCodes.failed);
  });

  test.each<readonly [string, Partial<Patch>, number]>([
    ['running', {}, exitCodes.running],
    ['stopped', {stop}, exitCodes.failed],
    ['aborted', {isAborted: true}, exitCodes.failed],
  ])('shows a patch that is %s, and how to go on', async (state, change, code) => {
    const {exit, stdout} = await typed([], [{...begun, ...change}]);
    expect(exit).toBe(code);
    expect(stdout).toMatchSnapshot();
    const json = await typed(['--json'], [{...begun, ...change}]);
    expect(JSON.parse(json.stdout)).toMatchObject({state, node: 'node2', step: 'run', done: []});
  });

  test.each([
    [['--reboot']],
    [['abort', '--dry-run']],
    [['stop']],
    [['--run', ' ']],
    [['--run', 'one\ntwo']],
    [['--run', 'apt', 'upgrade']],
    [['--run', '/tmp']],
    [['--run', 'true', '--timeout', 'soon']],
    [['--run', 'true', '--ready-timeout', '25h']],
  ])('refuses %j, and asks no daemon', async (line) => {
    expect(await typed(line, [])).toMatchObject({exit: exitCodes.usage, requests: []});
  });
});
