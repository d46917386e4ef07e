/** What a reader types who follows a recipe and its links to the common cluster. */

import {expect, test} from 'vitest';
import {packagesOf} from '../recipes/kit/bare.ts';
import {recipeBlocks} from '../recipes/kit/blocks.ts';
import {recipeNames} from './recipes.ts';

const step =
  /^(?:\$ )?(?:ha (?:init|invite|join|apply)\b|systemctl enable --now ha$|service ha )/gm;

test.each(recipeNames)('%s makes one cluster, then its service, and rehearses', (name) => {
  const blocks = recipeBlocks(name);
  const setUp = blocks.filter(({section}) => section === 'Set up');
  const typed = setUp.map(({text}) => text).join('');
  const start = name === 'freebsd-hast' ? 'service ha ' : 'systemctl enable --now ha';
  expect(typed.match(step)).toEqual(['ha init', '$ ha invite', '$ ha join', start, 'ha apply']);
  expect(blocks.find(({section}) => section.startsWith('Rehearse'))?.text).toMatch(/^ha switch /);
  const needs = typed.includes('fence_ipmilan') ? ['fence-agents', 'ipmitool'] : [];
  expect(packagesOf(setUp, 'node2')).toEqual(expect.arrayContaining(needs));
});
