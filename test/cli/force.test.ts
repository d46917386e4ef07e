/** `ha start --force` of a service with copies: which node it takes, what it says, when it asks. */

import {describe, expect, test} from 'vitest';
import {allOf} from '../../src/replica/record.ts';
import {exitCodes} from '../../src/base/common/exit-codes.ts';
import type {DaemonView} from '../../src/operator/control/daemon-view.ts';
import {naming} from '../naming.ts';
import {aged, at, n3, viewOf, type Scene} from '../status/copy-scenes.ts';
import {Place, serve, type Circumstances} from './cli.ts';

const forced = ['start', 'db', '--force'];
const lossy: Scene = {quorum: allOf([]), node2: [at(1, 100)], node3: [at(1, 24_100)]};
const lossless: Scene = {...lossy, quorum: allOf([n3])};

interface Others {
  /** What `ha sync verify` prints. Without it the service has no such resource. */
  readonly listed?: string;
  /** What another node shows. */
  readonly there?: DaemonView;
}

async function type(
  view: DaemonView,
  line: readonly string[],
  {listed, there = view, ...how}: Circumstances & Others = {},
) {
  const place = new Place();
  const {requests} = await serve(place, view, ({op}, exchange) => {
    const exit = op === 'sync' && listed === undefined ? exitCodes.noSuch : exitCodes.done;
    const text = op === 'sync' ? (listed ?? '') : 'done';
    exchange.reply({kind: 'end', exit, text, data: op === 'view' ? there : null});
  });
  const outcome = await place.ha(line, how);
  const starts = requests.flatMap((one) =>
    one.op === 'command' ? [{node: one.node, ...one.command}] : [],
  );
  return {...outcome, starts};
}

describe('without a node', () => {
  test('it takes the complete copy, and asks nothing', async () => {
    const {exit, stderr, starts} = await type(viewOf(lossless), forced, {terminal: true});
    expect([exit, stderr.includes('yes')]).toEqual([0, false]);
    expect(starts).toEqual([{node: 'node3', verb: 'start', service: 'db', force: true}]);
  });

  test('a start without force takes it too', async () => {
    const {starts} = await type(viewOf(lossless), ['start', 'db']);
    expect(starts).toEqual([{node: 'node3', verb: 'start', service: 'db'}]);
  });

  test('it says what the newest copy may lack, and needs a yes', async () => {
    const refused = await type(viewOf(lossy), forced, {terminal: true, answer: 'no'});
    expect(refused).toMatchObject({exit: exitCodes.unsafe, starts: []});
    expect(refused.stderr).toMatchSnapshot();
    const {starts} = await type(viewOf(lossy), forced, {terminal: true, answer: 'yes'});
    expect(starts).toMatchObject([{node: 'node3', force: true, accepted: naming('node1', '60 s')}]);
  });

  test('of two that are alike it takes the one that may be complete', async () => {
    const view = viewOf({...lossless, doubt: 'why', node2: lossless.node3!});
    expect((await type(view, forced)).starts).toMatchObject([{node: 'node3'}]);
  });

  test('a script is told the loss, and gets the newest copy', async () => {
    const {stderr, starts} = await type(viewOf(lossy), forced);
    expect(stderr).toEqual(naming('node3', '60 s'));
    expect(starts).toMatchObject([{node: 'node3', force: true}]);
  });

  test('a script needs --yes if the copies can not be compared', async () => {
    const view = viewOf({quorum: allOf([]), node2: [at(1, 100)]});
    expect(await type(view, forced)).toMatchObject({exit: exitCodes.unsafe, starts: []});
    expect((await type(view, [...forced, '--yes'])).starts).toMatchObject([{node: 'node2'}]);
  });

  test.each([[forced], [['dr', 'failover', 'db']]])(
    '%j takes the latest scheduled copy, for which a script needs --yes',
    async (line) => {
      const view = viewOf({quorum: allOf([]), node2: [aged(900_000)], node3: [aged(60_000)]});
      const listed = 'sync#1: 3 MB';
      const refused = await type(view, line, {listed});
      expect(refused).toMatchObject({exit: exitCodes.unsafe, stderr: naming(listed), starts: []});
      const {starts} = await type(view, [...line, '--yes'], {listed});
      expect(starts).toMatchObject([{node: 'node3', accepted: naming(listed)}]);
    },
  );

  test('it names a newer copy at the disaster site, but does not go there', async () => {
    const view = viewOf(lossy, {drpnodes: [n3]});
    const {stderr, starts} = await type(view, [...forced, '--yes']);
    expect(stderr).toEqual(naming('ha start db --node node3 --force'));
    expect(starts).toMatchObject([{node: 'node2'}]);
  });
});

describe('with the node of an older copy', () => {
  const line = [...forced, '--node', 'node2'];

  test('it names the newer one, and a script needs --yes', async () => {
    const refused = await type(viewOf(lossless), line);
    expect(refused).toMatchObject({exit: exitCodes.unsafe, starts: []});
    expect(refused.stderr).toMatchSnapshot();
    const {starts} = await type(viewOf(lossless), [...line, '--yes']);
    expect(starts).toMatchObject([{node: 'node2', accepted: naming('24.0 kB', 'node3')}]);
  });

  test('a dry run tells the same, also in the JSON that the web page shows', async () => {
    const real = await type(viewOf(lossless), line);
    const dry = await type(viewOf(lossless), [...line, '--dry-run', '--json']);
    expect(dry).toMatchObject({exit: 0, starts: [], stderr: naming('24.0 kB')});
    expect(real.stderr.startsWith(dry.stderr)).toBe(true);
    expect(JSON.parse(dry.stdout)).toMatchObject({loss: dry.stderr.trimEnd().split('\n')});
  });

  test('a start without force tells in its JSON what force would accept', async () => {
    const {stdout} = await type(viewOf(lossless), ['start', 'db', '--node', 'node2', '--json']);
    expect(JSON.parse(stdout)).toMatchObject({
      loss: expect.arrayContaining([naming('24.0 kB')]) as unknown,
    });
  });
});

test('a yes does not count for a newer copy that has appeared during the question', async () => {
  const there = viewOf({...lossy, node1: [at(1, 90_000)]});
  const outcome = await type(viewOf(lossy), forced, {terminal: true, answer: 'yes', there});
  expect(outcome).toMatchObject({exit: exitCodes.unsafe, starts: []});
});

test('a daemon that tells no copies gets no field that it would refuse', async () => {
  const there = viewOf(lossy, {instances: []});
  const {starts} = await type(viewOf(lossy), forced, {there});
  expect(starts).toEqual([{node: 'node3', verb: 'start', service: 'db', force: true}]);
});
