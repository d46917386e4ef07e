/** What a reader types who follows a recipe and its links to the common cluster. */

import {expect, test} from 'vitest';
import {packagesOf} from '../recipes/kit/bare.ts';
import {pageBlocks, recipeBlocks, type PageBlock} from '../recipes/kit/blocks.ts';
import {recipeNames} from './recipes.ts';

const step =
  /^(?:\$ )?(?:ha (?:init|invite|join|apply)\b|systemctl enable --now ha$|service ha )/gm;

test.each(recipeNames)('%s makes one cluster, then its service, and rehearses', (name) => {
  const blocks = recipeBlocks(name);
  const setUp = blocks.filter(({section}) => section === 'Set up');
  const typed = setUp.map(({text}) => text).join('');
  const start = name === 'freebsd-hast' ? 'service ha ' : 'systemctl enable --now ha';
  // There the join brings the service too.
  const apply = name === 'postgresql-replication' ? [] : ['ha apply'];
  expect(typed.match(step)).toEqual(['ha init', '$ ha invite', '$ ha join', start, ...apply]);
  expect(blocks.find(({section}) => section.startsWith('Rehearse'))?.text).toMatch(/^ha switch /);
  const needs = typed.includes('fence_ipmilan') ? ['fence-agents', 'ipmitool'] : [];
  expect(packagesOf(setUp, 'node2')).toEqual(expect.arrayContaining(needs));
});

function commandsIn(blocks: readonly PageBlock[], ...sections: readonly string[]): number {
  const texts = blocks.filter(({section}) => sections.includes(section)).map(({text}) => text);
  const lines = texts.join('').replaceAll(/<<'?END'?\n[^]*?^END$/gm, '');
  return lines.trim().split('\n').length;
}

test.each(['A web server', 'PostgreSQL'])('%s fails over in a cloud after 15 commands', (name) => {
  const page = pageBlocks('docs/recipes/cloud.md');
  // The last one is the move itself.
  expect(commandsIn(page, 'The cluster', name) + 1).toBeLessThanOrEqual(15);
});

test('PostgreSQL is set up by ten commands at most', () => {
  expect(commandsIn(recipeBlocks('postgresql-replication'), 'Set up')).toBeLessThanOrEqual(10);
});
