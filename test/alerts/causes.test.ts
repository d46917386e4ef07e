import {expect, test} from 'vitest';
import {causesOf} from '../../src/operator/alerts/causes.ts';
import {nodeName, type NodeName} from '../../src/base/common/ids.ts';
import {dualActive, healthy, jeopardy, takeoverWaiting} from '../status/views.ts';

const keysOf = (view: Parameters<typeof causesOf>[0]): readonly string[] =>
  (causesOf(view) ?? []).map(({key}) => key);

test('a healthy cluster has no cause, and a node that has just started knows none', () => {
  expect(causesOf(healthy())).toEqual([]);
  expect(causesOf({...takeoverWaiting(), joining: true})).toBeNull();
});

test('a lost node is one cause from the first silence to its return', () => {
  const keys = (['silent', 'dead', 'left', 'joining'] as const).map((state) => {
    const view = healthy();
    const nodes = view.nodes.map((one) => (one.local ? one : {...one, state}));
    return keysOf({...view, nodes}).filter((key) => key.startsWith('NODE_LOST'));
  });
  expect(keys).toEqual(Array.from({length: 4}, () => ['NODE_LOST node2']));
});

test('a service that waits for its takeover gets the time of a takeover', () => {
  const causes = causesOf(takeoverWaiting()) ?? [];
  const service = causes.find((one) => one.service !== null);
  expect(service).toMatchObject({service: 'web'});
  expect(service!.graceMs).toBeGreaterThan(0);
});

test('a service that no living node may take gets no such time', () => {
  const view = takeoverWaiting();
  const nodes = view.nodes.map((one) => ({...one, drained: one.local}));
  expect(causesOf({...view, nodes})![0]).toMatchObject({kind: 'NOT_KNOWN', graceMs: 0});
});

test('both nodes give a fault the same key', () => {
  const view = jeopardy();
  const names: Readonly<Record<string, NodeName>> = {
    node1: nodeName('node2'),
    node2: nodeName('node1'),
  };
  const mirrored = JSON.parse(
    JSON.stringify(view).replaceAll(/\bnode[12]\b/g, (name) => names[name]!),
  ) as typeof view;
  expect(keysOf(view)).toEqual(['LINK hb#1', 'LINK hb#2']);
  expect(keysOf(mirrored)).toEqual(keysOf(view));
  expect(causesOf(view)).toMatchObject([{severity: 'critical'}, {severity: 'critical'}]);
  expect(keysOf(dualActive())).toContain('DUAL_ACTIVE web');
});
