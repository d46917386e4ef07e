/** Which nodes belong to which site of a service, and which get its copies. */

import {describe, expect, it} from 'vitest';
import {mainNodes, siteNodes} from '../../src/config/times/sites.ts';
import {copyReceivers} from '../../src/base/common/copy-receivers.ts';
import {nodeName} from '../../src/base/common/ids.ts';
import {accept, twoLinks, webService} from './support.ts';

const [node1, node2, dr1] = ['node1', 'node2', 'dr1'].map(nodeName) as [never, never, never];
const service = {nodes: [node1, node2, dr1], drpnodes: [dr1]};

describe('the sites of a service', () => {
  it('are read from nodes and drpnodes', () => {
    const text = webService.replace(/nodes = .*/, 'nodes = node1\ndrpnodes = node2');
    const [web] = accept({'cluster.conf': twoLinks, 'web.conf': text}).services;
    expect(web).toMatchObject({nodes: ['node1', 'node2'], drpnodes: ['node2']});
  });

  it('are told apart', () => {
    expect(mainNodes(service)).toEqual([node1, node2]);
    expect(siteNodes(service, node2)).toEqual([node1, node2]);
    expect(siteNodes(service, dr1)).toEqual([dr1]);
  });

  it.each([
    [node1, ['nodes'], [node2]],
    [node1, ['drpnodes'], [dr1]],
    [node1, ['nodes', 'drpnodes'], [node2, dr1]],
    [node1, ['local'], []],
    // The way back.
    [dr1, ['nodes'], [node1, node2]],
    [dr1, ['drpnodes'], [node1, node2]],
  ])('get copies from %s by target = %j', (from, targets, receivers) => {
    expect(copyReceivers(service, {targets, from})).toEqual(receivers);
  });
});
