/** Whose files count for the row about the files of a service. */

import {expect, test} from 'vitest';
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

/** node3 has older files than the other two. */
const seenBy = (node: NodeName, owner: NodeName | null) => {
  const differing = new Map(
    [node1, node2, node3].map((name) => {
      const differs = (name === node3) !== (node === node3);
      return [name, new Set(differs ? ['web.d'] : ['db.conf'])];
    }),
  );
  const [row] = filesView({
    service,
    node,
    findOwner: () => owner,
    isUp: node === owner,
    differing,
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
