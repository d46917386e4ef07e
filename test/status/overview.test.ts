import type {DaemonView} from '../../src/operator/control/daemon-view.ts';
import {describe, expect, test} from 'vitest';
import {abnormal, itemsPerKindMax} from '../../src/operator/status/abnormal.ts';
import {resourceId} from '../../src/base/common/ids.ts';
import {toText} from '../../src/operator/status/lines.ts';
import {servicesShownMax} from '../../src/operator/status/matrix.ts';
import {overview} from '../../src/operator/status/overview.ts';
import {tree} from '../../src/operator/status/tree.ts';
import {
  cause,
  disk,
  dualActive,
  frozen,
  healthy,
  jeopardy,
  local,
  multicast,
  node,
  other,
  own,
  peerLink,
  peerNode,
  service,
  stale,
  starting,
  takeoverWaiting,
} from './views.ts';
import {naming} from '../naming.ts';

const page = (view: DaemonView): string =>
  toText(overview(view, {stale: null, all: false}), {colour: false});

describe('the overview', () => {
  test('of a healthy pair fits a glance and has nothing below the links', () => {
    expect(page(healthy())).toMatchInlineSnapshot(`
      "cluster blue: OK - 2/2 nodes, 3/3 links, takeover possible (by shared disk, worst case 19 s)

      service   node1 (here)   node2
      (node)    alive          alive
      web       STARTED        STOPPED
      db        STARTED        STOPPED

      link                                            node   receive  send  last heard
      hb#1  multicast eth0:239.131.50.10:1234         node2  up       up    0.4 s
      hb#2  unicast eth1:10.0.0.1:10000               node2  up       up    0.4 s
      hb#3  disk /dev/mapper/1...53243692d4f336a4c:0  node2  up       up    0.9 s
      "
    `);
  });

  test('says how many links are left, and which failed', () => {
    expect(page(jeopardy())).toMatchSnapshot();
  });

  test('says for what a takeover waits and when it is looked at again', () => {
    expect(page(takeoverWaiting())).toMatchSnapshot();
  });

  test('of two owners asks a person to choose', () => {
    expect(page(dualActive())).toMatchSnapshot();
  });

  test('of a freeze says who, when, why, until when, and how to lift it', () => {
    expect(page(frozen())).toMatchSnapshot();
  });

  test('of a start shows step, elapsed and budget', () => {
    expect(page(starting())).toMatchSnapshot();
  });

  test('of a start that nothing confirms says what the script and the probe say', () => {
    const detail = 'its script exited 0, and its probe says down';
    expect(page(starting({phase: 'settling', detail}))).toMatchSnapshot();
  });

  test('of a dead daemon shows what was last known, and its age', () => {
    const text = toText(overview(healthy(), {stale, all: false}), {colour: false});
    expect(text).toMatchSnapshot();
  });

  test('of a dead daemon is red where colour is on, and nothing else shines', () => {
    const text = toText(overview(healthy(), {stale, all: false}), {colour: true});
    expect(text.split('\n').slice(0, 6)).toMatchSnapshot();
  });

  test('of failures names the cause and the command that forgets it', () => {
    const failed = own('START_FAILED', {
      local: local({cause: cause('start-failed-clean', 'app#1: exit 1: port 80 is in use')}),
    });
    const stuck = other('STOP_FAILED', {stateAgeMs: 61_000});
    const view = healthy({
      services: [
        service('web', {instances: [failed, other('STOPPED')]}),
        service('db', {instances: [own('STOPPED'), stuck]}),
      ],
    });
    expect(page(view)).toMatchSnapshot();
  });

  test('of a whole cluster frozen, a drained peer and a flapping link says each once', () => {
    const freeze = {
      by: 'root',
      why: '',
      since: '2026-11-20T21:40:00Z',
      untilMs: null,
      until: null,
    };
    const view = healthy({
      clusterFrozen: freeze,
      nodes: [node({frozen: true}), peerNode({frozen: true, drained: true, keeping: true})],
      media: [multicast({peers: [peerLink({state: 'held-down'})]}), disk()],
      alarms: [
        {code: 'DEGRADED', severity: 'warning', text: '1 of 2', remedies: ['ha hb'], ageMs: 5_000},
      ],
    });
    expect(page(view)).toMatchSnapshot();
  });

  test('of a node in maintenance warns of its silence only when its time is over', () => {
    const nodes = [node(), peerNode({state: 'silent', keeping: true})];
    const alarm = {severity: 'warning', text: '', remedies: [], ageMs: 0} as const;
    const pages = [[], [{...alarm, code: 'PEER_SILENT' as const}]].map((alarms) =>
      page(healthy({nodes, alarms})),
    );
    expect(pages.map((text) => text.includes('-> ha hb'))).toEqual([false, true]);
  });

  test('of what cannot be probed says so beside the state', () => {
    const unverified = own('STARTED', {local: local({verified: false})});
    const view = healthy({services: [service('p26', {instances: [unverified, other('STOPPED')]})]});
    expect(page(view)).toContain('p26       STARTED, unverified   STOPPED');
  });

  test('of many services lists those out of the ordinary and counts the rest', () => {
    const many = Array.from({length: servicesShownMax + 10}, (_, at) => service(`s${at}`));
    const failed = service('s99', {instances: [own('START_FAILED'), other('STOPPED')]});
    const view = healthy({services: [...many, failed]});
    expect(page(view)).toEqual(naming(new RegExp(`\\b${many.length} more .*: ha status --all`)));
    expect(page(view)).toContain('s99       START_FAILED');
    expect(page(view)).not.toContain('s12');
    expect(toText(overview(view, {stale: null, all: true}), {colour: false})).toContain('s12 ');
  });

  test('gathers equal trouble of many services into one item', () => {
    const services = Array.from({length: itemsPerKindMax + 9}, (_, at) =>
      service(`s${at}`, {instances: [own('START_FAILED'), other('STOPPED')]}),
    );
    const text = page(healthy({services}));
    expect(text.match(/^!! .*$/gm)).toEqual([
      expect.stringMatching(/12 times: s0 .*start.* node1$/),
    ]);
    expect(text).toEqual(naming(/s1, s2, s3, s4, s5, s6, s7, s8 \D*3\b/));
  });

  test('names every node on which services failed, and no service twice', () => {
    const services = ['a', 'b', 'c', 'd'].map((name) =>
      service(name, {instances: [own('START_FAILED'), other('START_FAILED')]}),
    );
    const two = page(healthy({services: services.slice(0, 2)}));
    expect(two).toMatch(/^!! b .*start.* node1 and node2/m);
    const four = page(healthy({services}));
    expect(four).toMatch(/^!! 4 times: a .*start.* node1 and node2$/m);
    expect(four).toEqual(naming(/ b, c, d\./));
  });

  test('of eight nodes stays within the page by a second block', () => {
    const names = Array.from({length: 8}, (_, at) => `node${at + 1}`);
    const nodes = names.map((name, at) => ({...(at === 0 ? node() : peerNode()), name}));
    const view = healthy({nodes: nodes as never, media: [], services: []});
    const widest = Math.max(
      ...page(view)
        .split('\n')
        .slice(1)
        .map((line) => line.length),
    );
    expect(widest).toBeLessThanOrEqual(80);
    expect(page(view).match(/^\(node\)/gm)).toHaveLength(3);
  });

  test('makes terminal escapes harmless wherever they come from', () => {
    const evil = '\u001b]0;owned\u0007\u001b[2J\u009b31m\u202etxt';
    const freeze = {by: evil, why: evil, since: evil, untilMs: null, until: null};
    const view = healthy({
      cluster: evil,
      nodeFrozen: freeze,
      media: [multicast({fault: evil, label: evil})],
      alarms: [{code: evil, severity: 'critical', text: evil, remedies: [evil], ageMs: 1}],
      services: [
        service('web', {
          instances: [own('START_FAILED', {local: local({cause: cause('undo-failed', evil)})})],
        }),
      ],
    });
    const text = page(view);
    // oxlint-disable-next-line no-control-regex -- that none is left is the point
    expect(text).not.toMatch(/[\u0000-\u0009\u000b-\u001f\u007f-\u009f\u202e]/);
    expect(text).toContain('\\x1b]0;owned\\x07');
  });
});

describe('a cluster that nobody would take over from by itself', () => {
  const takeover = {possible: false, source: 'none', proof: 'P1', worstMs: null} as const;
  const freeze = {by: 'root', why: '', since: '', untilMs: null, until: null};

  test('says so, and where to read what is missing', () => {
    expect(page(healthy({takeover})).split('\n').slice(-6).join('\n')).toMatchSnapshot();
  });

  test.each([
    ['the cluster is frozen', healthy({clusterFrozen: freeze})],
    ['this node is frozen', healthy({nodeFrozen: freeze})],
    ['this node is drained', healthy({nodes: [node({drained: true}), peerNode()]})],
    ['no other node is there', healthy({nodes: [node(), peerNode({state: 'silent'})]})],
    ['this node still listens', healthy({joining: true})],
  ])('says nothing more where %s', (_title, view) => {
    const kinds = abnormal({...view, takeover}).map(({code}) => code);
    expect(kinds).not.toContain('UNPROTECTED');
  });
});

describe('a quiet cluster', () => {
  const held = multicast({peers: [peerLink({state: 'held-down'})]});
  const partial = own('STARTED', {
    local: local({probe: {state: 'unknown', partial: true, verifiable: true, resources: []}}),
  });
  const degraded = {
    rid: resourceId('disk#1'),
    state: 'up',
    verifiable: true,
    impaired: true,
    detail: 'tank DEGRADED, sdb OFFLINE',
  } as const;
  const impaired = own('STARTED', {
    local: local({probe: {state: 'up', partial: false, verifiable: true, resources: [degraded]}}),
  });
  const repaired = own('STARTED', {local: starting().services[0]!.instances[0]!.local});
  test.each([
    ['healthy', healthy(), true],
    ['without a proof', healthy({takeover: {...healthy().takeover, possible: false}}), false],
    [
      'without a proof for one service',
      healthy({takeover: {...healthy().takeover, except: [service('web').name]}}),
      false,
    ],
    [
      'with a failed start on the other node',
      healthy({services: [service('web', {instances: [own('STARTED'), other('START_FAILED')]})]}),
      false,
    ],
    ['one link left', jeopardy(), false],
    ['waiting', takeoverWaiting(), false],
    ['two owners', dualActive(), false],
    ['frozen', frozen(), false],
    ['starting', starting(), false],
    ['a link that flapped', healthy({media: [held]}), false],
    ['in maintenance', healthy({nodes: [node(), peerNode({keeping: true})]}), false],
    ['of two minds', healthy({nodes: [node(), peerNode({configSkew: true})]}), false],
    ['partly up', healthy({services: [service('web', {instances: [partial]})]}), false],
    ['not whole', healthy({services: [service('web', {instances: [impaired]})]}), false],
    ['restarting', healthy({services: [service('web', {instances: [repaired]})]}), false],
    ['drained', healthy({nodes: [node({drained: true}), peerNode()]}), false],
  ])('%s has nothing to say exactly where it is quiet', (_title, view, quiet) => {
    expect(abnormal(view).length === 0).toBe(quiet);
  });

  test('has nothing to say of what is not whole where nothing runs', () => {
    const idle = {...impaired, state: 'STOPPED'} as const;
    const view = healthy({services: [service('web', {instances: [idle, other('STARTED')]})]});
    expect(abnormal(view)).toEqual([]);
  });

  test('that stands on half a mirror names the half that is gone', () => {
    const view = healthy({services: [service('web', {instances: [impaired]})]});
    expect(abnormal(view)).toMatchObject([
      {
        code: 'IMPAIRED',
        severity: 'warning',
        title: naming('web', 'node1'),
        sentences: ['disk#1: tank DEGRADED, sdb OFFLINE.', expect.any(String)],
      },
    ]);
    expect(toText(tree(view, view.services[0]!), {colour: false})).toContain(
      'up       disk#1\n|                                  # tank DEGRADED, sdb OFFLINE',
    );
  });
});

test('what is left of a service that runs elsewhere is stopped there, never restarted', () => {
  const mounted = {rid: resourceId('fs#1'), state: 'up', verifiable: true, detail: '/srv'} as const;
  const ended = {...mounted, rid: resourceId('app#1'), state: 'down'} as const;
  const resources = [mounted, ended];
  const probe = {state: 'unknown', partial: true, verifiable: true, resources} as const;
  const rests = own('STOPPED', {local: local({probe})});
  const web = service('web', {instances: [rests, other('STARTED')]});
  expect(abnormal(healthy({services: [web]}))).toMatchObject([
    {title: naming('web', 'node1'), commands: ['ha stop web --rid fs#1 --node node1']},
  ]);
});
