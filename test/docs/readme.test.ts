/** What the README promises to a reader who copies from it. */

import {expect, test} from 'vitest';
import {parse, render} from '../config/support.ts';
import {blocksOf, page} from './pages.ts';

const blocks = blocksOf(page('README.md').text);
const blockWith = (text: string): string => blocks.find((block) => block.includes(text)) ?? '';

test('the first configuration of the README is accepted without a finding', () => {
  const {config, findings} = parse({
    'cluster.conf': blockWith('[cluster]'),
    'web.conf': blockWith('script = '),
  });
  expect(render(findings)).toBe('');
  expect(config?.disks).toHaveLength(1);
  expect(config?.services.map(({serviceClass}) => serviceClass)).toEqual(['exclusive']);
});

test('its PostgreSQL pair has ten lines, and is accepted in a cluster that can fence', () => {
  const service = blockWith('type = postgresql');
  const fences = ['node1', 'node2'].map((node) => `[fence#${node}]\nagent = fence_ipmilan\n`);
  const {config, findings} = parse({
    'cluster.conf': blockWith('[cluster]') + fences.join(''),
    'db.conf': service,
  });
  expect(service.trimEnd().split('\n')).toHaveLength(10);
  expect(render(findings)).toBe('');
  expect(config?.services.map(({serviceClass}) => serviceClass)).toEqual(['data']);
});

test.each(['docs/concepts.md', 'docs/install.md', 'docs/configuration.md'])(
  'the service of %s is accepted in that first cluster',
  (path) => {
    const service = /^\[DEFAULT\]\n[\s\S]*?(?=^END$|^```)/m.exec(page(path).text)?.[0] ?? '';
    const {config, findings} = parse({'cluster.conf': blockWith('[cluster]'), 'web.conf': service});
    expect(render(findings)).toBe('');
    expect(config?.services.map(({serviceClass}) => serviceClass)).toEqual(['exclusive']);
  },
);
