import {expect, test} from 'vitest';
import {Poller} from '../../src/tools/drill/poller.ts';
import {eventually} from '../eventually.ts';
import {healthy, holding, local, node1, node2, other, own, service} from '../status/views.ts';

test.each([
  ['exclusive', ['node2'], false],
  ['address', ['node1', 'node2'], true],
] as const)('a silent node with class %s is left to its guard, or not', async (...row) => {
  const [serviceClass, after, isTwice] = row;
  const held = own('STARTED', {local: local({hold: {leftMs: 150, loose: []}})});
  const viewOf = (instance: typeof held): ReturnType<typeof healthy> =>
    healthy({guard: holding, services: [service('web', {serviceClass, instances: [instance]})]});
  let hasBegun = false;
  const poller = new Poller(
    {services: [service('web').name], dark: null},
    {
      look: async (node) => {
        if (node === node1) return hasBegun ? null : viewOf(held);
        return viewOf(other(poller.isSilent(node1) ? 'STARTED' : 'STOPPED'));
      },
      onChange: (_, nodes) => (latest = nodes),
    },
  );
  let latest: readonly string[] = [];
  await poller.begin([node1, node2]);
  hasBegun = true;
  await eventually(() => expect(latest).toContain('node2'));
  const [seen] = poller.end();
  expect([seen!.after, seen!.twiceMs > 0]).toEqual([after, isTwice]);
});

test('a fenced node no longer counts as running its services', async () => {
  const viewOf = (instance: ReturnType<typeof own>): ReturnType<typeof healthy> =>
    healthy({services: [service('web', {instances: [instance]})]});
  const fence = {
    state: 'confirmed',
    levels: 1,
    detail: '',
    lied: false,
    seenOn: true,
    ageMs: 0,
  } as const;
  const taken = viewOf(other('STARTED'));
  const nodes = taken.nodes.map((one) =>
    one.name === node1 ? {...one, state: 'dead' as const, fence} : one,
  );
  let hasBegun = false;
  let latest: readonly string[] = [];
  const poller = new Poller(
    {services: [service('web').name], dark: null},
    {
      look: async (node) => {
        if (node === node1) return hasBegun ? null : viewOf(own('STARTED'));
        return poller.isSilent(node1) ? {...taken, nodes} : viewOf(other('STOPPED'));
      },
      onChange: (_, on) => (latest = on),
    },
  );
  await poller.begin([node1, node2]);
  hasBegun = true;
  await eventually(() => expect(latest).toContain('node2'));
  expect(poller.end()[0]).toMatchObject({after: ['node2'], twiceMs: 0});
});
