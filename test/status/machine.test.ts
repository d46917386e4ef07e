import {describe, expect, test} from 'vitest';
import {compact} from '../../src/operator/status/compact.ts';
import {eventLine, isEventRecord} from '../../src/operator/status/events.ts';
import {statusJson} from '../../src/operator/status/json.ts';
import {toText} from '../../src/operator/status/lines.ts';
import {metricsText} from '../../src/operator/status/metrics.ts';
import {frozen, healthy, jeopardy, stale, starting, takeoverWaiting} from './views.ts';

describe('the JSON form', () => {
  test('has the keys that scripts rely on', () => {
    const json = statusJson(takeoverWaiting(), null);
    expect(json).toMatchObject({
      cluster: 'blue',
      node: 'node1',
      grade: 'C',
      nodes: {
        node1: {state: 'alive', local: true, frozen: false, incarnation: 7},
        node2: {
          state: 'silent',
          since: '2026-11-20T22:11:10.120Z',
          links: {'hb#1': {rx: 'down', tx: 'unknown'}},
        },
      },
      services: {
        web: {
          class: 'exclusive',
          owner: null,
          frozen: false,
          avail: 'down',
          instances: {
            node1: {state: 'STOPPED', epoch: 3, avail: 'down', reason: 'found-stopped'},
            node2: {state: 'UNKNOWN'},
          },
        },
      },
    });
    expect(Object.keys(json)).toMatchInlineSnapshot(`
      [
        "cluster",
        "node",
        "grade",
        "at",
        "level",
        "summary",
        "stale",
        "takeover",
        "watchdog",
        "guard",
        "ping",
        "arbiter",
        "joining",
        "frozen",
        "orders",
        "nodes",
        "links",
        "services",
        "alarms",
        "problems",
        "copies",
        "drops",
        "stalls",
        "daemon",
      ]
    `);
  });

  test('survives the way through a socket unchanged', () => {
    for (const view of [healthy(), jeopardy(), frozen(), starting()]) {
      const json = statusJson(view, stale);
      expect(JSON.parse(JSON.stringify(json))).toEqual(json);
    }
  });
});

test('the compact form is one line per service', () => {
  expect(toText(compact(frozen(), null), {colour: false})).toMatchInlineSnapshot(`
    "cluster blue: FROZEN - web, db; 2/2 nodes, 3/3 links
    web node1=FROZEN_START node2=FROZEN_STOP
    db node1=STARTED node2=FROZEN_STOP
    "
  `);
});

describe('an event', () => {
  const record = {
    at: '2026-11-20T22:11:05.120Z',
    node: 'node1',
    kind: 'transition',
    service: 'web',
    cause: {reason: 'start-done', detail: 'app#1 answers'},
    data: {from: 'STARTING', to: 'STARTED', epoch: 4},
  };
  const line = (change: object): string =>
    toText([eventLine({...record, ...change})], {colour: false}).trimEnd();

  test.each([
    [{}, 'node1 web STARTING -> STARTED  start-done: app#1 answers'],
    [
      {kind: 'verdict', data: {decision: 'take', proof: 'P2'}},
      'node1 web takeover  start-done: app#1 answers',
    ],
    [
      {
        kind: 'judged',
        service: null,
        data: {decision: 'wait', over: 'node2', services: ['web', 'mail'], servicesTotal: 2},
      },
      'node1 waits before taking over from node2 (web, mail)  start-done: app#1 answers',
    ],
    [
      {
        kind: 'judged',
        service: null,
        data: {decision: 'hold', over: 'n2', services: ['a', 'b', 'c', 'd'], servicesTotal: 70},
      },
      'node1 does not take over from n2 (a, b, c and 67 more)  start-done',
    ],
    [
      {kind: 'plan', data: {kind: 'start', steps: ['start app#1', 'start app#2']}},
      'node1 web plan start [start app#1, start app#2]  start-done: app#1 answers',
    ],
    [
      {kind: 'plan-end', data: {plan: 'web/4/start/1', kind: 'done'}},
      'node1 web plan web/4/start/1 done  start-done: app#1 answers',
    ],
    [
      {kind: 'step', data: {action: 'start', rid: 'app#1', phase: 'begin'}},
      'node1 web step start app#1 begin  start-done: app#1 answers',
    ],
    [{kind: 'command', data: {actor: 'root@pts/1'}}, 'node1 web command by root@pts/1'],
    [{kind: 'peer', service: null, data: {peer: 'node2', to: 'silent'}}, 'node1 peer node2 silent'],
    [{kind: 'link', service: null, data: {disk: 'hb#3'}}, 'node1 link hb#3'],
    [{kind: 'alarm', service: null, data: {code: 'JEOPARDY'}}, 'node1 alarm JEOPARDY'],
    [{kind: 'something new', service: null, data: {}}, 'node1 something new'],
    [{kind: 'transition', data: {from: 7, to: null}}, 'node1 web 7 -> ?'],
  ])('of %j is one line', (change, expected) => {
    expect(line(change)).toContain(`2026-11-20T22:11:05.120Z ${expected}`);
  });

  test('is believed only in its own shape', () => {
    expect(isEventRecord(record)).toBe(true);
    for (const wrong of [null, 'x', {}, {...record, cause: null}, {...record, data: 1}]) {
      expect(isEventRecord(wrong)).toBe(false);
    }
  });

  test('with escapes in it stays one harmless line', () => {
    const text = line({cause: {reason: 'x', detail: 'a\n\u001b[2J'}});
    expect(text).toContain('a\\x0a\\x1b[2J');
  });
});

describe('the metrics', () => {
  test('say what became of fencing each other node', () => {
    const view = healthy();
    const fence = {state: 'failed', levels: 1, detail: '', lied: true, ageMs: 5} as const;
    const nodes = view.nodes.map((node) => (node.local ? node : {...node, fence}));
    const lines = metricsText({...view, nodes}).split('\n');
    expect(lines.filter((text) => text.startsWith('ha_fence'))).toEqual([
      'ha_fence_state{node="node2",state="failed"} 1',
      'ha_fence_lied{node="node2"} 1',
    ]);
  });

  test('count the errors that the daemon went on from, where it tells of them', () => {
    const linesOf = (view: Parameters<typeof metricsText>[0]): readonly string[] =>
      metricsText(view)
        .split('\n')
        .filter((text) => text.startsWith('ha_faults'));
    expect(linesOf({...healthy(), faultCount: 3})).toEqual(['ha_faults_total 3']);
    expect(linesOf(healthy())).toEqual([]); // An older daemon.
  });

  test('are Prometheus text', () => {
    expect(metricsText(healthy())).toMatchSnapshot();
  });

  test('of a dead daemon say only that it is dead', () => {
    expect(metricsText(null)).toMatchSnapshot();
  });

  test('have labels that cannot break out', () => {
    const evil = 'a"b\\c\nd';
    const text = metricsText(healthy({cluster: evil}));
    expect(text).toContain('cluster="a\\"b\\\\c\\nd"');
  });
});

test.each([
  [{severity: 'critical'}, 0],
  [{severity: 'warning'}, 1],
  [{severity: 'critical', node: 'node9'}, 1],
] as const)('with a broken resource %j the availability is %i', (rest, value) => {
  const {name: service} = healthy().services[0]!;
  const alarm = {code: 'RESOURCE_BROKEN', text: '', remedies: [], ageMs: 0, service} as const;
  expect(metricsText(healthy({alarms: [{...alarm, ...rest}]}))).toContain(
    `ha_service_available{service="${service}"} ${value}`,
  );
});

test('the metrics have one sample for each severity of an alarm', () => {
  const alarm = {code: 'RESOURCE_BROKEN', text: '', remedies: [], ageMs: 0} as const;
  const alarms = (['critical', 'warning', 'warning'] as const).map((severity) => ({
    ...alarm,
    severity,
  }));
  const samples = metricsText(healthy({alarms})).match(/^ha_alarm\{.*/gm);
  expect(samples).toEqual([
    'ha_alarm{code="RESOURCE_BROKEN",severity="critical"} 1',
    'ha_alarm{code="RESOURCE_BROKEN",severity="warning"} 1',
  ]);
});
