/** The configurations that a new reader copies from the README and the manual are valid. */

import {expect, test} from 'vitest';
import {parse, render} from '../config/support.ts';
import {blocksOf, page} from './pages.ts';

function blockWith(path: string, text: string): string {
  return blocksOf(page(path).text).find((block) => block.includes(text)) ?? '';
}

const withDisk = blockWith('docs/benchmarks.md', '[cluster]');

test('the configuration of the benchmarks is accepted without a finding', () => {
  const {config, findings} = parse({
    'cluster.conf': withDisk,
    'web.conf': blockWith('docs/benchmarks.md', 'script = '),
  });
  expect(render(findings)).toBe('');
  expect(config?.disks).toHaveLength(1);
  expect(config?.services.map(({serviceClass}) => serviceClass)).toEqual(['exclusive']);
});

test('the PostgreSQL pair of the README is accepted without a finding', () => {
  const {config, findings} = parse({
    'cluster.conf': blockWith('README.md', '[cluster]'),
    'db.conf': blockWith('README.md', 'type = postgresql'),
  });
  expect(render(findings)).toBe('');
  expect(config?.fences).toHaveLength(2);
  expect(config?.services.map(({serviceClass}) => serviceClass)).toEqual(['data']);
});

test.each(['docs/concepts.md', 'docs/install.md', 'docs/configuration.md'])(
  'the service of %s is accepted in a cluster with a heartbeat disk',
  (path) => {
    const service = /^\[DEFAULT\]\n[\s\S]*?(?=^END$|^```)/m.exec(page(path).text)?.[0] ?? '';
    const {config, findings} = parse({'cluster.conf': withDisk, 'web.conf': service});
    expect(render(findings)).toBe('');
    expect(config?.services.map(({serviceClass}) => serviceClass)).toEqual(['exclusive']);
  },
);
