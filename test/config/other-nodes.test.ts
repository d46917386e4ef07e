/** A service file is checked with the values of each of its nodes, not only of this one. */

import {describe, expect, it} from 'vitest';
import {readService} from './opensvc/read.ts';

const app = '[app#1]\nstart = /a\nstop = /b\ncheck = /c\n';
const disk = '[fs#1]\ntype = ext4\nmnt = /srv\n';

describe('an error that only another node finds', () => {
  it.each([
    ['nodes = node1 node2', 'dev@node1 = /dev/sdb'],
    ['nodes = node1\ndrpnodes = node2', 'dev@nodes = /dev/sdb'],
  ])('is a warning here: %j, %j', (nodes, lines) => {
    const {service, codes} = readService(`${disk}${lines}\n${app}[DEFAULT]\n${nodes}\n`);
    expect(service).not.toBeNull();
    expect(codes).toEqual(['1 HA_CONF_OTHER_NODE']);
  });

  it('is not repeated if this node finds it too', () => {
    const {codes} = readService(`${disk}${app}[DEFAULT]\nnodes = node1 node2\n`);
    expect(codes).toEqual(['1 HA_CONF_MISSING_KEY']);
  });

  it('is not looked for on a node that does not run the service', () => {
    const {codes} = readService(`${disk}dev@node1 = /dev/sdb\n${app}[DEFAULT]\nnodes = node1\n`);
    expect(codes).toEqual([]);
  });
});
