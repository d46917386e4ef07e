import {describe, expect, test} from 'vitest';
import {compact} from '../../src/status/compact.ts';
import {eventLine, isEventRecord} from '../../src/status/events.ts';
import {statusJson} from '../../src/status/json.ts';
import {toText} from '../../src/status/lines.ts';
import {metricsText} from '../../src/status/metrics.ts';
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
        "ping",
        "arbiter",
        "joining",
        "frozen",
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
      'node1 web verdict take proof P2  start-done: app#1 answers',
    ],
    [
      {
        kind: 'judged',
        service: null,
        data: {decision: 'wait', over: 'node2', services: ['web', 'mail'], servicesTotal: 2},
      },
      'node1 verdict wait over node2 (web, mail)  start-done: app#1 answers',
    ],
    [
      {
        kind: 'judged',
        service: null,
        data: {decision: 'hold', over: 'n2', services: ['a', 'b', 'c', 'd'], servicesTotal: 70},
      },
      'node1 verdict hold over n2 (a, b, c and 67 more)  start-done',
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
    expect(metricsText(healthy())).toMatchInlineSnapshot(`
      "# HELP ha_up 1 if the daemon of this node answered.
      # TYPE ha_up gauge
      ha_up 1
      # HELP ha_build_info Always 1. The labels give the version, the cluster, the node and the configuration's safety grade (A to D).
      # TYPE ha_build_info gauge
      ha_build_info{version="0.1.0",cluster="blue",node="node1",grade="C"} 1
      # HELP ha_node_state Always 1. The labels give the state of each node, as this node sees it.
      # TYPE ha_node_state gauge
      ha_node_state{node="node1",state="alive"} 1
      ha_node_state{node="node2",state="alive"} 1
      # HELP ha_node_frozen 1 if the node is frozen.
      # TYPE ha_node_frozen gauge
      ha_node_frozen{node="node1"} 0
      ha_node_frozen{node="node2"} 0
      # HELP ha_service_state Always 1. The labels give the state of the service on the node.
      # TYPE ha_service_state gauge
      ha_service_state{service="web",node="node1",state="STARTED"} 1
      ha_service_state{service="web",node="node2",state="STOPPED"} 1
      ha_service_state{service="db",node="node1",state="STARTED"} 1
      ha_service_state{service="db",node="node2",state="STOPPED"} 1
      # HELP ha_service_disaster_node 1 if the node is at the disaster site of the service, where only an operator can start the service. Absent for other nodes.
      # TYPE ha_service_disaster_node gauge
      # HELP ha_service_running_nodes Number of nodes on which the service is STARTED or FROZEN_START. It should be 1.
      # TYPE ha_service_running_nodes gauge
      ha_service_running_nodes{service="web"} 1
      ha_service_running_nodes{service="db"} 1
      # HELP ha_service_epoch Highest known epoch of the service. It grows with every start.
      # TYPE ha_service_epoch gauge
      ha_service_epoch{service="web"} 3
      ha_service_epoch{service="db"} 3
      # HELP ha_link_up 1 if a heartbeat link works in the given direction (rx or tx); absent if unknown.
      # TYPE ha_link_up gauge
      ha_link_up{link="hb#1",node="node2",direction="rx"} 1
      ha_link_up{link="hb#1",node="node2",direction="tx"} 1
      ha_link_up{link="hb#2",node="node2",direction="rx"} 1
      ha_link_up{link="hb#2",node="node2",direction="tx"} 1
      ha_link_up{link="hb#3",node="node2",direction="rx"} 1
      ha_link_up{link="hb#3",node="node2",direction="tx"} 1
      # HELP ha_link_age_seconds Age of the last valid heartbeat, per node and link; absent if there was none.
      # TYPE ha_link_age_seconds gauge
      ha_link_age_seconds{link="hb#1",node="node2"} 0.4
      ha_link_age_seconds{link="hb#2",node="node2"} 0.4
      ha_link_age_seconds{link="hb#3",node="node2"} 0.9
      # HELP ha_takeover_possible If another node failed now, would an automatic takeover be possible? 1 means yes.
      # TYPE ha_takeover_possible gauge
      ha_takeover_possible{source="disk lease"} 1
      # HELP ha_takeover_worst_seconds Longest time from the death of a node to the start of its services elsewhere; absent if no automatic takeover is possible.
      # TYPE ha_takeover_worst_seconds gauge
      ha_takeover_worst_seconds 18.6
      # HELP ha_copy_age_seconds Age of the replicated data on a node; absent if no replica is known.
      # TYPE ha_copy_age_seconds gauge
      # HELP ha_copy_dataset_age_seconds Age of the data in a replica, per dataset. Lists only the 15 oldest and the newest.
      # TYPE ha_copy_dataset_age_seconds gauge
      # HELP ha_alarm 1 for each active alarm, by code and severity.
      # TYPE ha_alarm gauge
      # HELP ha_service_alarm 1 for each active alarm of a service, by code and severity.
      # TYPE ha_service_alarm gauge
      # HELP ha_frames_dropped_total Rejected heartbeat frames since the daemon started, by reason.
      # TYPE ha_frames_dropped_total counter
      ha_frames_dropped_total{reason="bad-tag"} 0
      ha_frames_dropped_total{reason="replayed"} 2
      # HELP ha_stalls_total Number of stalls of the daemon since it started.
      # TYPE ha_stalls_total counter
      ha_stalls_total 0
      # HELP ha_faults_total Internal errors that the daemon survived since it started.
      # TYPE ha_faults_total counter
      # HELP ha_stall_worst_seconds Longest stall of the daemon since it started.
      # TYPE ha_stall_worst_seconds gauge
      ha_stall_worst_seconds 0
      # HELP ha_loop_lag_seconds Delay of the main loop: 99th percentile and maximum.
      # TYPE ha_loop_lag_seconds summary
      ha_loop_lag_seconds{quantile="0.99"} 0.001
      ha_loop_lag_seconds{quantile="1"} 0.004
      # HELP ha_watchdog_armed 1 if this node's watchdog is armed. The label gives its state. Absent if no watchdog is used.
      # TYPE ha_watchdog_armed gauge
      # HELP ha_watchdog_timeout_seconds Timeout of the watchdog; absent if it is not armed.
      # TYPE ha_watchdog_timeout_seconds gauge
      # HELP ha_ping_reachable 1 if enough ping targets answer this node; absent if none are configured.
      # TYPE ha_ping_reachable gauge
      # HELP ha_fence_state Always 1. The labels give the name and fencing state of a peer. Absent for peers that can not be fenced.
      # TYPE ha_fence_state gauge
      # HELP ha_fence_lied 1 if a node sent a heartbeat after its fence device had reported it as off.
      # TYPE ha_fence_lied gauge
      # HELP ha_arbiter_lease_held 1 if this node holds its lease in the arbiter; absent if no arbiter is configured.
      # TYPE ha_arbiter_lease_held gauge
      # HELP ha_arbiter_lease_seconds Remaining time of the lease in the arbiter; absent if this node holds no lease.
      # TYPE ha_arbiter_lease_seconds gauge
      # HELP ha_arbiter_answer_age_seconds Time since the arbiter last answered; absent if it has not answered yet.
      # TYPE ha_arbiter_answer_age_seconds gauge
      # HELP ha_incarnation Number that identifies this run of the daemon. It grows with every start of the daemon.
      # TYPE ha_incarnation gauge
      ha_incarnation 7
      # HELP ha_start_time_seconds When this daemon started, seconds since 1970.
      # TYPE ha_start_time_seconds gauge
      ha_start_time_seconds 1795208977.12
      "
    `);
  });

  test('of a dead daemon say only that it is dead', () => {
    expect(metricsText(null)).toMatchInlineSnapshot(`
      "# HELP ha_up 1 if the daemon of this node answered.
      # TYPE ha_up gauge
      ha_up 0
      "
    `);
  });

  test('have labels that cannot break out', () => {
    const evil = 'a"b\\c\nd';
    const text = metricsText(healthy({cluster: evil}));
    expect(text).toContain('cluster="a\\"b\\\\c\\nd"');
  });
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
