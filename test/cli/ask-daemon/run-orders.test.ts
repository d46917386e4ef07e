import type {DaemonView} from '../../../src/operator/control/daemon-view.ts';
import {describe, expect, test} from 'vitest';
import {whereIsIt} from '../../../src/cli/ask-daemon/run-orders.ts';
import type {World} from '../../../src/cli/terminal/process-context.ts';
import {exitCodes} from '../../../src/base/common/exit-codes.ts';
import {nodeName, serviceName} from '../../../src/base/common/ids.ts';
import {
  dualActive,
  healthy,
  node,
  other,
  own,
  peerNode,
  service,
  starting,
  stoppedByOrder,
} from '../../status/views.ts';
import {answerDone, nowMs, orders, Place, serve, type Handler} from '../cli.ts';

const stoppedEverywhere = stoppedByOrder();
const onNode2 = healthy({
  services: [service('web', {instances: [own('STOPPED'), other('STARTED')]})],
});
const failedOnNode2 = healthy({
  services: [service('web', {instances: [own('STARTED'), other('START_FAILED')]})],
});
const failedOnBoth = healthy({
  services: [service('web', {instances: [own('START_FAILED'), other('START_FAILED')]})],
});
const node2Silent = healthy({nodes: [node(), peerNode({state: 'silent'})]});

/** The line, the view, and the orders that follow from it, in their order. */
const rows: readonly (readonly [string, DaemonView, readonly string[]])[] = [
  ['start web', healthy(), ['node1: start']],
  ['start web', stoppedEverywhere, ['node1: unfreeze', 'node1: start', 'node1: unfreeze for *']],
  [
    'start web --node node2',
    stoppedEverywhere,
    ['node2: unfreeze', 'node2: start', 'node1: unfreeze for *'],
  ],
  ['start web', onNode2, ['node2: start']],
  ['stop web', healthy(), ['node1: freeze-stop for *']],
  ['stop web', onNode2, ['node2: freeze-stop for *']],
  ['stop web --node node1', healthy(), ['node1: freeze-stop for node1']],
  ['stop web --node node2', node2Silent, ['node1: freeze-stop for node2']],
  ['restart web', onNode2, ['node2: restart']],
  ['switch web', healthy(), ['node1: switch']],
  ['relocate web --to node1', onNode2, ['node2: switch']],
  ['takeover web --yes', healthy(), ['node1: takeover']],
  ['clear web', failedOnNode2, ['node2: clear']],
  ['clear web', healthy(), ['node1: clear']],
  ['clear web --confirm-stopped --yes', healthy(), ['node1: clear']],
  ['freeze web', healthy(), ['node1: freeze for *']],
  ['freeze web --node node2', healthy(), ['node1: freeze for node2']],
  ['freeze --node node2', healthy(), ['node1: freeze for node2']],
  ['freeze --all --yes', healthy(), ['node1: freeze for *']],
  ['thaw web', healthy(), ['node1: unfreeze for *']],
  ['unfreeze --all', healthy(), ['node1: unfreeze for *']],
  ['freeze-stop web', healthy(), ['here: freeze-stop']],
  ['freeze-start web --node node2', healthy(), ['node2: freeze-start']],
  ['drain', healthy(), ['node1: drain for node1']],
  ['drain node2', healthy(), ['node2: drain for node2']],
  ['undrain --node node2', healthy(), ['node1: undrain for node2']],
  ['confirm-dead node2 --i-have-checked', node2Silent, ['node1: confirm-dead for *']],
  ['fence node2 --yes', healthy(), ['node1: fence']],
  ['node fence node2 --yes', healthy(), ['node1: fence']],
  ['fence node1 --yes --node node2', healthy(), ['node2: fence']],
  ['daemon stop --yes', healthy(), ['here: shutdown']],
];

function reject(exit: number, text: string, verb: string): Handler {
  return (request, exchange) => {
    if ('command' in request && request.command.verb !== verb) answerDone(request, exchange);
    else exchange.reply({kind: 'end', exit, text, data: null});
  };
}

describe('an order', () => {
  test.each(rows)('"ha %s" becomes these orders', async (line, view, expected) => {
    const place = new Place();
    const daemon = await serve(place, view);
    const {exit, stderr} = await place.ha(line.split(' '));
    expect({exit, stderr}).toEqual({exit: 0, stderr: ''});
    expect(orders(daemon)).toEqual(expected);
  });

  test('that loses data says which, and needs a yes', async () => {
    const place = new Place();
    const loss = 'sync#1: would send setrcopygroup failover -f -waittask G: 5 min are lost';
    const daemon = await serve(place, healthy(), (request, exchange) => {
      if (request.op !== 'sync') answerDone(request, exchange);
      else exchange.reply({kind: 'end', exit: 0, text: loss, data: null});
    });
    const refused = await place.ha(['start', 'web', '--force']);
    expect([refused.exit, orders(daemon)]).toEqual([107, []]);
    expect(refused.stderr).toContain(loss);
    await place.ha(['start', 'web', '--force', '--yes']);
    expect(daemon.requests.at(-2)).toMatchObject({op: 'sync', verb: 'verify', dryRun: true});
    expect(daemon.requests.at(-1)).toMatchObject({command: {verb: 'start', force: true}});
  });

  test('to go on with a copy that nothing can be said of is not given', async () => {
    const place = new Place();
    const daemon = await serve(place, healthy(), (_request, exchange) =>
      exchange.reply({kind: 'end', exit: 1, text: 'sync#1: failed: no whole copy', data: null}),
    );
    const {exit} = await place.ha(['start', 'web', '--force', '--yes']);
    expect([exit, orders(daemon)]).toEqual([1, []]);
  });

  test('says that a long reason is cut', async () => {
    const place = new Place();
    const daemon = await serve(place, healthy());
    const {exit, stderr} = await place.ha(['freeze', 'web', '--why', 'w'.repeat(501)]);
    expect([exit, stderr]).toEqual([0, expect.stringContaining('the first 500 characters')]);
    expect(daemon.requests.at(-1)).toMatchObject({command: {freeze: {why: 'w'.repeat(500)}}});
    expect((await place.ha(['freeze', 'web', '--why', 'w'.repeat(500)])).stderr).toBe('');
  });

  test('on one node names the command that ends the freeze on that node only', async () => {
    const place = new Place();
    await serve(place, healthy());
    const {stdout} = await place.ha(['freeze', 'web', '--node', 'node2']);
    expect(stdout).toContain('ha unfreeze web --node node2\n');
  });

  test('carries who, why and for how long', async () => {
    const place = new Place();
    const daemon = await serve(place, healthy());
    await place.ha(['freeze', 'web', '--node', 'node2', '--for', '2h', '--why', 'new disk']);
    expect(daemon.requests.at(-1)).toEqual({
      op: 'command',
      node: 'node1',
      actor: 'root@pts/1',
      wait: true,
      command: {
        verb: 'freeze',
        on: 'node2',
        scope: {kind: 'service', service: 'web'},
        freeze: {
          by: 'root@pts/1',
          why: 'new disk',
          since: '2026-11-20T22:15:29.120Z',
          untilMs: 7_200_000,
          until: '2026-11-21T00:15:29.120Z',
        },
      },
    });
  });

  test('to switch names the node that shall go on', async () => {
    const place = new Place();
    const daemon = await serve(place, healthy());
    await place.ha(['switch', 'web', '--to', 'node2']);
    expect(daemon.requests.at(-1)).toMatchObject({
      command: {verb: 'switch', service: 'web', to: 'node2'},
    });
  });

  test('to stop says how to bring it back', async () => {
    const place = new Place();
    await serve(place, healthy());
    expect((await place.ha(['stop', 'web'])).stdout).toMatchSnapshot();
  });

  test('to freeze the cluster says how to lift that', async () => {
    const place = new Place();
    await serve(place, healthy());
    expect((await place.ha(['freeze', '--all', '-y'])).stdout).toMatchSnapshot();
  });

  test('to start unfreezes the others even where the start failed', async () => {
    const place = new Place();
    const daemon = await serve(
      place,
      stoppedEverywhere,
      reject(106, 'web is not started: node2 may run it', 'start'),
    );
    expect(await place.ha(['start', 'web'])).toMatchSnapshot({exit: 106});
    expect(orders(daemon)).toEqual(['node1: unfreeze', 'node1: start', 'node1: unfreeze for *']);
  });

  test('stops at the first one that fails, with its exit code and sentence', async () => {
    const place = new Place();
    const daemon = await serve(place, stoppedEverywhere, reject(1, 'the disk is full', 'unfreeze'));
    const line = ['start', 'web', '--node', 'node2'];
    expect(await place.ha(line)).toMatchSnapshot({exit: 1, stdout: ''});
    expect(orders(daemon)).toEqual(['node2: unfreeze']);
  });

  test('that fails on one node fails, although another node is still at it', async () => {
    const place = new Place();
    const exits = [exitCodes.running, exitCodes.unsafe];
    await serve(place, failedOnBoth, (_request, exchange) =>
      exchange.reply({kind: 'end', exit: exits.shift() ?? 0, text: 'so it is', data: null}),
    );
    const {exit, stderr} = await place.ha(['clear', 'web', '--no-wait']);
    expect(exit).toBe(exitCodes.unsafe);
    // Only what a daemon has answered is told: no step that was left out.
    const complaints = stderr.split('\n').filter((line) => line.startsWith('ha: '));
    expect(complaints).toEqual([expect.stringContaining('so it is')]);
  });

  test('to stop is given here if TCP does not reach the active node', async () => {
    const place = new Place();
    const daemon = await serve(place, onNode2, (request, exchange) => {
      if (request.node !== 'node2') answerDone(request, exchange);
      else exchange.reply({kind: 'end', exit: 3, text: 'node2 is not reachable', data: null});
    });
    expect((await place.ha(['stop', 'web'])).exit).toBe(0);
    expect(orders(daemon)).toEqual(['node2: freeze-stop for *', 'here: freeze-stop for *']);
  });

  test('to clear goes on past a node that fails', async () => {
    const place = new Place();
    const daemon = await serve(place, failedOnBoth, (request, exchange) => {
      if (request.node !== 'node1') answerDone(request, exchange);
      else exchange.reply({kind: 'end', exit: 1, text: 'the disk is full', data: null});
    });
    expect((await place.ha(['clear', 'web'])).exit).toBe(1);
    expect(orders(daemon)).toEqual(['node1: clear', 'node2: clear']);
  });

  test('in two owners stops exactly the one that was named', async () => {
    const place = new Place();
    const daemon = await serve(place, dualActive());
    await place.ha(['freeze-stop', 'web', '--node', 'node2']);
    expect(orders(daemon)).toEqual(['node2: freeze-stop']);
  });

  test('as JSON gives one object with every step', async () => {
    const place = new Place();
    await serve(place, failedOnBoth);
    const {stdout} = await place.ha(['clear', 'web', '--json']);
    expect(JSON.parse(stdout)).toEqual({
      exit: 0,
      steps: [
        {title: 'clear web on node1', node: 'node1', exit: 0, text: 'clear: done', data: null},
        {title: 'clear web on node2', node: 'node2', exit: 0, text: 'clear: done', data: null},
      ],
    });
  });

  test('without the daemon does nothing and ends with 3', async () => {
    const place = new Place();
    const {exit, stdout, stderr} = await place.ha(['stop', 'web']);
    expect({exit, stdout}).toEqual({exit: 3, stdout: ''});
    expect(stderr).toContain('no daemon listens');
  });
});

describe('--dry-run', () => {
  test('asks for the plan and orders nothing', async () => {
    const place = new Place();
    const daemon = await serve(place, healthy(), (_request, exchange) => {
      const text = 'web is STARTED on node1\n  1 stop app#1';
      exchange.reply({kind: 'end', exit: 0, text, data: {plans: []}});
    });
    expect((await place.ha(['switch', 'web', '--dry-run'])).stdout).toMatchSnapshot();
    expect(daemon.requests.map((request) => request.op)).toEqual(['view', 'plan']);
  });

  test('of a part asks for the plan of that part, and nothing is frozen for it', async () => {
    const place = new Place();
    const daemon = await serve(place, healthy());
    const part = ['stop', 'web', '--rid', 'app#1,fs', '--downto', 'fs#1'];
    const {stdout} = await place.ha([...part, '--dry-run']);
    expect(stdout).toMatchSnapshot();
    const select = {rid: 'app#1,fs', tags: null, subset: null, upto: null, downto: 'fs#1'};
    const command = {verb: 'stop', service: 'web', select};
    expect(daemon.requests.slice(1)).toMatchObject([{op: 'plan', node: 'node1', command}]);
    await place.ha([...part, '--force']);
    expect(daemon.requests.filter(({op}) => op === 'command')).toMatchObject([
      {op: 'command', node: 'node1', command: {...command, force: true}},
    ]);
  });

  test('of a start asks for the start alone, which knows that the freeze is lifted', async () => {
    const place = new Place();
    const daemon = await serve(place, stoppedEverywhere);
    const {stdout} = await place.ha(['start', 'web', '--dry-run']);
    expect(stdout).toMatchSnapshot();
    expect(daemon.requests.slice(1)).toMatchObject([{op: 'plan', command: {verb: 'start'}}]);
  });

  test('of a dangerous order needs no yes', async () => {
    const place = new Place();
    await serve(place, healthy());
    expect((await place.ha(['takeover', 'web', '--dry-run'])).exit).toBe(0);
  });
});

describe('a dangerous order', () => {
  const dangerous = [
    'takeover web',
    'clear web --confirm-stopped',
    'freeze --all',
    'confirm-dead node2',
    'fence node2',
    'daemon stop',
    'daemon stop --keep=2h',
  ];

  test.each(dangerous)('"ha %s" is refused where nobody can be asked', async (line) => {
    const place = new Place();
    const daemon = await serve(place, healthy());
    const {exit, stderr} = await place.ha(line.split(' '));
    expect(exit).toBe(107);
    expect(stderr).toMatch(/this command needs --(?:yes|i-have-checked)\.\n$/);
    expect(orders(daemon)).toEqual([]);
  });

  test.each(dangerous)('"ha %s" asks at a terminal, and only yes means yes', async (line) => {
    const place = new Place();
    const daemon = await serve(place, healthy());
    for (const answer of ['', 'y', 'no', null]) {
      const refused = await place.ha(line.split(' '), {terminal: true, answer});
      expect(refused.exit).toBe(107);
      expect(refused.stderr).toContain('Nothing was done.');
    }
    expect(orders(daemon)).toEqual([]);
    expect((await place.ha(line.split(' '), {terminal: true, answer: ' Yes '})).exit).toBe(0);
    expect(orders(daemon)).toHaveLength(1);
  });

  test('announces maintenance for as long as it was told', async () => {
    const place = new Place();
    const daemon = await serve(place, healthy());
    await place.ha(['daemon', 'stop', '--keep', '-y']);
    expect(daemon.requests.at(-1)).toMatchObject({
      command: {verb: 'shutdown', keep: true, keepMs: 600_000},
    });
    expect((await place.ha(['daemon', 'stop', '--keep=3d', '-y'])).exit).toBe(2);
  });
});

describe('names', () => {
  test.each([
    [['stop', 'wb'], 5],
    [['freeze', '--node', 'node9'], 5],
    [['drain', 'node9'], 5],
    [['confirm-dead', 'node9', '--i-have-checked'], 5],
    [['fence', 'node9', '--yes'], 5],
    [['fence', 'node1', '--yes'], 2],
    [['fence', 'node2', '--node', 'node2', '--yes'], 2],
    [['freeze'], 2],
    [['freeze', 'web', '--all'], 2],
    [['drain', 'node1', '--node', 'node2'], 2],
    [['daemon', 'restart'], 2],
  ])('%j ends with %i and orders nothing', async (line, exit) => {
    const place = new Place();
    const daemon = await serve(place, healthy());
    expect((await place.ha(line)).exit).toBe(exit);
    expect(orders(daemon)).toEqual([]);
  });

  test('of a third node are told to every living one', async () => {
    const third = {...peerNode(), name: nodeName('node3')};
    const view = healthy({nodes: [node(), peerNode({state: 'dead'}), third]});
    const place = new Place();
    const daemon = await serve(place, view);
    await place.ha(['confirm-dead', 'node2', '--i-have-checked']);
    expect(orders(daemon)).toEqual(['node1: confirm-dead for *']);
  });
});

describe('where an order is', () => {
  const where = async (view: DaemonView, verb: 'start' | 'drain'): Promise<string | null> => {
    const place = new Place();
    await serve(place, view);
    const {HA_CONF: conf, HA_STATE: state, HA_RUN: run} = place.env;
    const paths = {conf: conf!, state: state!, run: run!, nodeName: null};
    const command =
      verb === 'start'
        ? ({verb, service: serviceName('web')} as const)
        : ({verb, freeze: {by: '', why: '', since: '', untilMs: null, until: null}} as const);
    const world = {wallMs: () => nowMs} as World;
    return whereIsIt({paths, world}, command);
  };

  test('is told with its step and its budget', async () => {
    expect(await where(starting(), 'start')).toBe(
      'node1 STARTING: start app#2 (2/4) (start_timeout 60 s)',
    );
  });

  test('on another node is told by its state', async () => {
    const view = healthy({
      services: [service('web', {instances: [own('STOPPED'), other('STARTING')]})],
    });
    expect(await where(view, 'start')).toBe('node2 STARTING');
  });

  test('is not told where nothing moves, or where it is about no service', async () => {
    expect(await where(healthy(), 'start')).toBeNull();
    expect(await where(starting(), 'drain')).toBeNull();
  });
});

test('a switch that comes back says why the other node has failed', async () => {
  const place = new Place();
  const failed = own('START_FAILED');
  const cause = {reason: 'start-failed-clean', detail: 'bad line 7'} as const;
  const there = {...failed, node: nodeName('node2'), local: {...failed.local!, cause}};
  const data = healthy({services: [service('web', {instances: [there]})]});
  await serve(place, failedOnNode2, ({op}, exchange) => {
    if (op === 'view') exchange.reply({kind: 'end', exit: exitCodes.done, text: '', data});
    else {
      const text = 'web did not start on node2, so it runs here again';
      exchange.reply({kind: 'end', exit: exitCodes.failed, text, data: null});
    }
  });
  const {exit, stderr} = await place.ha(['switch', 'web']);
  expect(exit).toBe(exitCodes.failed);
  expect(stderr).toMatch(/node2: bad line 7$/m);
});
