/** Whose files count for the row about the files of a service. */

import {expect, test} from 'vitest';
import type {NodeSums} from '../../../src/daemon/sync/compare.ts';
import {filesView} from '../../../src/daemon/sync/files-view.ts';
import {nodeName, type NodeName} from '../../../src/base/common/ids.ts';
import {serviceConfig} from '../../engine/rig.ts';

const [node1, node2, node3] = ['node1', 'node2', 'node3'].map(nodeName) as [
  NodeName,
  NodeName,
  NodeName,
];
const filesCopy = {disabled: false, optional: false} as never;
const service = serviceConfig({nodes: [node1, node2, node3], filesCopy});
const sums = (sum: string): NodeSums => ({
  digest: '',
  parts: {},
  files: {web: {sum, changedMs: 0}},
});

/** node3 has older files than the other two. */
const seenBy = (node: NodeName, owner: NodeName | null) => {
  const of = (name: NodeName) => ({sums: sums(name === node3 ? 'old' : 'new'), fault: ''});
  const [row] = filesView({
    service,
    node,
    findOwner: () => owner,
    isUp: node === owner,
    own: of(node).sums,
    of,
  });
  return [row?.state, row?.logs];
};

test('a passive node only compares its files with those of the active node', () => {
  expect(seenBy(node1, node1)).toEqual(['down', ['node3 need update']]);
  expect(seenBy(node2, node1)).toEqual(['up', []]);
  expect(seenBy(node3, node1)).toMatchSnapshot();
});

test('the files of all nodes count while no node runs the service', () => {
  expect(seenBy(node2, null)).toMatchSnapshot();
});
