/** Each command that takes `--node` acts on that node, or refuses. The service runs on node1. */

import {describe, expect, test} from 'vitest';
import {commands} from '../../../src/cli/command-table/commands.ts';
import {exitCodes} from '../../../src/base/common/exit-codes.ts';
import {nodeName} from '../../../src/base/common/ids.ts';
import {healthy, node, peerNode, stoppedByOrder} from '../../status/views.ts';
import {answerDone, orders, Place, serve} from '../cli.ts';

const view = healthy({nodes: [node(), peerNode(), peerNode({name: nodeName('node3')})]});

/** Lines that send something to node2, and nothing but a look at the status to another node. */
const acting = [
  'status',
  'status web',
  'hb',
  'explain web',
  'events',
  'history web',
  'schedule',
  'metrics',
  'start web',
  'start web --rid app#1',
  'start web --dry-run',
  'stop web',
  'stop web --force',
  'stop web --rid app#1',
  'restart web',
  'restart web --rid app#1 --force',
  'switch web',
  'switch web --to node1',
  'run web task#1',
  'sync nodes web',
  'dr status',
  'dr test web',
  'takeover web --yes',
  'clear web',
  'clear alldownservices',
  'freeze',
  'freeze web',
  'unfreeze',
  'unfreeze web',
  'freeze-stop web',
  'freeze-start web',
  'drain',
  'undrain',
  'confirm-dead node3 --i-have-checked',
  'fence node3 --yes',
  'daemon stop --yes',
  'daemon reload',
  'apply',
];

/** Lines that are refused before anything is ordered. */
const refused = [
  'monitor',
  'stop allupservices',
  'freeze --all --yes',
  'unfreeze --all',
  'patch --run true',
  'patch abort',
  'drain node1',
  'undrain node1',
  'dr failover web --to node3 --yes',
  'dr failback web --yes',
  'dr setup-user',
  'dr check-user',
  'dr adopt FILE',
  'dr serve web',
];

async function typed(line: string, name = 'node2') {
  const place = new Place();
  const {requests} = await serve(place, view, (request, exchange) => {
    if (request.op === 'view') exchange.reply({kind: 'end', exit: 0, text: '', data: view});
    else if (request.op === 'apply') exchange.reply({kind: 'end', exit: 1, text: 'no', data: null});
    else answerDone(request, exchange);
  });
  const {exit} = await place.ha([...line.split(' '), '--node', name]);
  return {exit, requests, others: requests.filter(({op}) => op !== 'view')};
}

describe('--node', () => {
  test('is tried here with every command that takes it', () => {
    const tried = new Set([...acting, ...refused].map((line) => line.split(' ')[0]));
    const taking = commands.filter(({options}) => options.includes('node'));
    expect(taking.map(({name}) => name).filter((name) => !tried.has(name))).toEqual([]);
  });

  test.each(acting)('takes "%s" to that node alone', async (line) => {
    const {requests, others} = await typed(line);
    // The local daemon gives an order about another node.
    const aim = (one: (typeof requests)[number]) =>
      'command' in one && 'on' in one.command && one.command.on !== '*' ? one.command.on : one.node;
    expect(requests.map(aim)).toContain('node2');
    expect(others.filter((one) => aim(one) !== 'node2')).toEqual([]);
  });

  test.each(refused)('makes "%s" refuse', async (line) => {
    const {exit, others} = await typed(line);
    expect([exitCodes.usage, exitCodes.noSuch]).toContain(exit);
    expect(others).toEqual([]);
  });

  test('without a name is refused', async () => {
    expect(await typed('stop web', '')).toMatchObject({exit: exitCodes.usage, requests: []});
  });

  test.each([
    [exitCodes.frozen, ['node2: unfreeze', 'node2: start']],
    [exitCodes.running, ['node2: unfreeze', 'node2: start', 'node1: unfreeze for *']],
  ])('lets no other node start instead: exit code %i', async (exit, expected) => {
    const place = new Place();
    const daemon = await serve(place, stoppedByOrder(), (request, exchange) => {
      const isStart = request.op === 'command' && request.command.verb === 'start';
      exchange.reply({kind: 'end', exit: isStart ? exit : 0, text: '', data: null});
    });
    expect((await place.ha(['start', 'web', '--node', 'node2'])).exit).toBe(exit);
    expect(orders(daemon)).toEqual(expected);
  });
});
