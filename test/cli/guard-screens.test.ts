/** What the forecasts and the status say where the guard falls short, or acts alone. */

import {existsSync, mkdirSync, writeFileSync} from 'node:fs';
import {describe, expect, test} from 'vitest';
import {replaceHung} from '../../src/cli/ask-daemon/unreachable.ts';
import type {Paths} from '../../src/cli/terminal/paths.ts';
import type {DaemonView} from '../../src/operator/control/daemon-view.ts';
import type {ServiceForecast} from '../../src/operator/forecast/types.ts';
import {reasons} from '../../src/base/common/reasons.ts';
import {processLines} from '../../src/operator/status/service-page.ts';
import {naming} from '../naming.ts';
import {healthy, holding, local, node, other, own, peerNode, service} from '../status/views.ts';
import {Place, serve, type Circumstances} from './cli.ts';
import {initialised, serviceConf} from './initialised.ts';

const noRoot = {noReset: 'the daemon does not run as root', noCgroups: null};
const bare = {machine: {...noRoot, noCgroups: 'no cgroup file system is mounted'}};

interface Told {
  readonly forecasts: readonly ServiceForecast[];
  readonly caveats?: readonly string[];
  readonly findings: readonly {readonly code: string}[];
  readonly services: readonly {readonly worstMs: number | null; readonly after: string[]}[];
}

async function told(place: Place, line: string, given: Circumstances = {}): Promise<Told> {
  return JSON.parse((await place.ha([...line.split(' '), '--json'], given)).stdout) as Told;
}

/** The outcomes of a power loss and of a crash of the daemon. */
const outcomes = ({forecasts}: Told): readonly string[] =>
  forecasts[0]!.faults.slice(0, 2).map(({outcome}) => outcome);

const guarded = (change: Partial<DaemonView>): DaemonView =>
  healthy({
    guard: holding,
    nodes: [node({guard: 'whole'}), peerNode({guard: 'whole'})],
    services: [service('web')],
    ...change,
  });

describe('the forecasts', () => {
  test('know that a script is unguarded without root and cgroups', async () => {
    const place = await initialised();
    expect(outcomes(await told(place, 'timeline', bare))).toEqual(['down', 'down']);
    expect((await told(place, 'check', bare)).services).toMatchObject([{worstMs: null}]);
    expect((await told(place, 'simulate --kill node1', bare)).services).toMatchObject([
      {after: []},
    ]);
    expect((await told(place, 'simulate --kill node1')).services).toMatchObject([
      {after: ['node2']},
    ]);
  });

  test('say what they assume until it is measured', async () => {
    const place = await initialised();
    const before = await told(place, 'timeline', {machine: noRoot});
    expect(outcomes(before)).toEqual(['moves', 'moves']);
    expect(before.caveats).toEqual([naming('node1', 'root'), naming('node1', 'web')]);
    await serve(place, guarded({guard: {...holding, resetFault: noRoot.noReset}}));
    const after = await told(place, 'timeline', bare);
    expect([outcomes(after), after.caveats]).toEqual([['moves', 'moves'], undefined]);
  });

  test('believe another node that calls its service unguarded', async () => {
    const place = await initialised();
    const instances = [own('STOPPED'), other('STARTED', {unguarded: true})];
    const nodes = [node({guard: 'whole'}), peerNode({guard: 'partial'})];
    await serve(place, guarded({nodes, services: [service('web', {instances})]}));
    const line = await told(place, 'timeline');
    expect([line.forecasts[0]!.owner, ...outcomes(line)]).toEqual(['node2', 'down', 'down']);
    expect((await told(place, 'check')).services).toMatchObject([{worstMs: null}]);
  });

  test('warn of a node that is too old', async () => {
    const place = await initialised();
    await serve(place, guarded({nodes: [node({guard: 'whole'}), peerNode({takesNoOrders: true})]}));
    const {findings} = await told(place, 'check');
    expect(findings.map(({code}) => code)).toContain('HA_CONF_GUARD_OLDER_NODE');
    expect((await told(place, 'timeline')).caveats).toEqual([naming('node2', 'to 0.6')]);
  });

  test('fill the row of a service with one node', async () => {
    const place = await initialised();
    writeFileSync(`${place.env['HA_CONF']!}/solo.conf`, serviceConf.replace(' node2', ''));
    expect((await place.ha(['timeline'])).stdout).toMatch(/^solo( +n\/a){7}$/m);
  });
});

describe('the status without a daemon', () => {
  const hold = {leftMs: 6_500, loose: []};
  const instances = [own('STARTED', {local: local({hold})}), other('STOPPED')];
  const notice = async (place: Place): Promise<string> =>
    (await place.ha(['status'])).stdout.split('\n\n')[0]!.replaceAll(/\s+/g, ' ');

  test('tells what the guard will end, and when it has done so', async () => {
    const place = new Place();
    const state = place.env['HA_STATE']!;
    mkdirSync(state);
    const view = guarded({services: [service('web', {instances}), service('db')]});
    writeFileSync(`${state}/last-view.json`, JSON.stringify(view));
    const before = await notice(place);
    expect(before).toEqual(naming('guard', 'web'));
    const date = '2026-11-20T22:15:09.120Z';
    const notes = ['stopping', 'ended'].map((kind) =>
      JSON.stringify({date, news: {service: 'web', kind, remains: [], lateMs: 0}}),
    );
    writeFileSync(`${state}/guard-notes`, `${notes.join('\n')}\n{"torn`);
    const after = await notice(place);
    expect(after).toContain(`${date} (20 s ago): ${reasons['guard-ended']}`);
    expect(existsSync(`${state}/guard-notes`)).toBe(true);
    expect([before, after]).toMatchSnapshot();
  });

  test.each([
    ['HA_DAEMON_SILENT', 1],
    ['HA_DAEMON_UNREACHABLE', 0],
  ] as const)('advises to replace only a daemon that hangs: %s', (code, count) => {
    const world = {platform: 'linux', programName: 'ha', args: []};
    const failure = {paths: {run: '/run/ha'} as Paths, world, error: {code, message: ''}};
    expect(replaceHung(failure)).toHaveLength(count);
  });
});

test('the list of processes says why a node has no cgroups', () => {
  const list = [{rid: 'app#1', pid: 7, name: 'web', cpuMs: null, memoryBytes: null}];
  const lines = processLines({node: 'node1', count: 1, list, faults: [], noCgroups: 'EROFS'});
  expect(JSON.stringify(lines)).toContain('EROFS');
});
