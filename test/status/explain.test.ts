import type {DaemonView} from '../../src/operator/control/daemon-view.ts';
import {describe, expect, test} from 'vitest';
import {explain} from '../../src/operator/status/explain.ts';
import type {Explanation} from '../../src/operator/status/explain.ts';
import {toText} from '../../src/operator/status/lines.ts';
import {reasons} from '../../src/base/common/reasons.ts';
import type {ReasonCode} from '../../src/base/common/reasons.ts';
import {remediesFor} from '../../src/operator/status/remedies.ts';
import {
  cause,
  frozen,
  healthy,
  local,
  node,
  node2,
  own,
  peerNode,
  service,
  stale,
  starting,
  takeoverWaiting,
} from './views.ts';
import {naming} from '../naming.ts';

function text(view: DaemonView, change: Partial<Explanation> = {}): string {
  const [first] = view.services;
  const explanation = {
    view,
    service: first!,
    stale: null,
    others: new Map(),
    silent: new Map(),
    ...change,
  };
  return toText(explain(explanation), {colour: false});
}

/** node2's own view of the same cluster. */
function fromNode2(): DaemonView {
  const web = service('web', {
    instances: [
      {...own('STARTED'), local: null},
      {
        ...own('STOPPED', {node: node2}),
        local: local({
          cause: cause('found-stopped', 'its resources are down'),
          waiting: cause('peer-runs-it', 'node1 is STARTED with epoch 3'),
          probe: {state: 'down', partial: false, verifiable: true, resources: []},
        }),
      },
    ],
  });
  const nodes = [
    {...peerNode(), name: node().name},
    {...node(), name: node2},
  ];
  return healthy({node: node2, nodes, services: [web]});
}

/** node2 as it sees itself while node1 does not hear it: keys differ, or one way is cut. */
function runsOnNode2(): DaemonView {
  const instances = [
    {...own('STOPPED'), local: null},
    {...own('STARTED', {node: node2}), local: local({})},
  ];
  return healthy({node: node2, services: [service('web', {instances})]});
}

describe('explain', () => {
  test('says per node what it waits for, by which clauses, and when it looks again', () => {
    const silent = new Map([['node2', 'node2 did not answer within 2 s']]);
    expect(text(takeoverWaiting(), {silent})).toMatchSnapshot();
  });

  test('lets each node speak for itself where it answers', () => {
    const others = new Map([['node2', fromNode2()]]);
    expect(text(healthy(), {others})).toMatchSnapshot();
  });

  test('begins with where it runs, by the word of the node that runs it', () => {
    const [first] = text(takeoverWaiting(), {
      others: new Map([['node2', runsOnNode2()]]),
    }).split(';');
    expect(first).toBe('web runs on node2');
  });

  test.each([
    ['STOP_FAILED', 'web may still run on node1'],
    ['STOPPED', 'web is not running on any node'],
    ['START_FAILED', 'web is not running on any node'],
    ['UNKNOWN', 'web might run on node1'],
  ] as const)('begins with what %s means for where it runs', (state, expected) => {
    const instances = [own(state), own('STOPPED', {node: node2, local: null})];
    const view = healthy({services: [service('web', {instances})]});
    expect(text(view).split(';')[0]).toBe(expected);
  });

  test('says who froze it and how to lift that', () => {
    expect(text(frozen())).toMatchSnapshot();
  });

  test('shows where a start is', () => {
    expect(text(starting())).toEqual(
      naming(/\n +step +Step 2\D+4: start app#2, 12 s\D+60 s\)\.\n/),
    );
  });

  test('of what only a person can end names the command', () => {
    const instance = own('STOPPED', {
      local: local({waiting: cause('peer-not-proven-dead', 'node2 is silent for 40 s')}),
    });
    const view = healthy({
      nodes: [node(), peerNode({state: 'silent'})],
      services: [service('web', {instances: [instance]})],
    });
    expect(text(view)).toMatchSnapshot();
    // What must be true stands before the command that believes it.
    const wanted =
      '  try     Run the next command only if node2 is powered off. Check that at its\n' +
      '          console, its management port or its power button, because a service\n' +
      '          that still runs on node2 would then run on two nodes (split brain). If\n' +
      '          node2 is powered on, repair its network, or run "service ha restart"\n' +
      '          there if its daemon has died or hangs.\n' +
      '          ha confirm-dead node2 --i-have-checked\n';
    expect(text(view)).toContain(wanted);
  });

  test('of a manual service names the missing proof before the start', () => {
    const [entry] = takeoverWaiting().services[0]!.instances[0]!.local!.verdicts;
    const silent = cause('peer-not-proven-dead', '');
    const commands = (decision: 'refuse' | 'wait'): unknown => {
      const verdicts = [{...entry!, verdict: {...entry!.verdict, decision, cause: silent}}];
      const waits = local({waiting: cause('not-orchestrated', ''), verdicts});
      const web = service('web', {instances: [own('STOPPED', {local: waits})]});
      return text(healthy({services: [web]})).match(/(?<= {5})ha \S+ \S+/g);
    };
    expect(commands('refuse')).toEqual(['ha confirm-dead node2', 'ha start web']);
    expect(commands('wait')).toEqual(['ha start web']);
  });

  test('of a dead daemon begins with what brings it back', () => {
    expect(text(healthy(), {stale}).split('\n').slice(0, 4)).toMatchSnapshot();
  });

  test('of a node that has no such service says so', () => {
    const others = new Map([['node2', healthy({node: node2, services: []})]]);
    expect(text(healthy(), {others})).toMatchSnapshot();
  });
});

test('no remedy names a placeholder, and each is a command of ours or of the system', () => {
  for (const reason of Object.keys(reasons) as ReasonCode[]) {
    const commands = remediesFor(reason, {service: 'web', node: 'node1', peer: 'node2'});
    for (const command of commands) expect(command).toMatch(/^(?:ha [a-z]|df )[^<>[\]]*$/);
  }
});
