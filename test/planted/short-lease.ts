/** Slips in the short lease, and in the request for the long one. */

import type {Defect} from './defect.ts';

export const shortLease: readonly Defect[] = [
  {
    name: 'short lease: the request of the guard is overlooked',
    file: 'ownership/short-lease.ts',
    find: 'peer.askedOn.has(id)',
    replace: 'peer.askedOn.has(id) && nowMs < 0',
    by: {scenario: 'short-lease-disk'},
  },
  {
    name: 'short lease: a node that has asked is taken for short',
    file: 'ownership/short-lease.ts',
    find: "peer.lease !== 'short' ||",
    replace: 'peer.lease === null ||',
    by: {scenario: 'short-lease-granted'},
  },
  {
    name: 'short lease: the disk counts before it has the request',
    file: 'lease/lease.ts',
    find: 'grants.isShortFor(id) ?',
    replace: 'grants.isShortFor(id) && id === stores.witness?.id ?',
    by: {scenario: 'short-lease-late-request'},
  },
  {
    name: 'short lease: etcd counts before it has the request',
    file: 'lease/lease.ts',
    find: 'grants.isShortFor(id) ?',
    replace: 'grants.isShortFor(id) && id !== stores.witness?.id ?',
    by: {scenario: 'short-lease-late-request-etcd'},
  },
  {
    name: 'short lease: an acknowledgement from before the request gives the long one',
    file: 'lease/grants.ts',
    find: 'sentMs > this.#first.atMs',
    replace: 'sentMs > 0',
    by: {test: 'test/lease/lease.test.ts', title: 'a later heartbeat'},
  },
  {
    name: 'short lease: the long one leaves its deadline',
    file: 'guard/guard.ts',
    find: 'this.#situation.grantedMs = nothingGranted;',
    replace: '',
    by: {test: 'test/guard/parts/process.test.ts', title: 'gets short again'},
  },
  {
    name: 'short lease: a request counts although it has ended late',
    file: 'guard/deadline-enforcer.ts',
    find: 'this.#hasNotActed && atMs < this.endMs',
    replace: 'this.#hasNotActed && atMs > 0',
    by: {test: 'test/guard/parts/process.test.ts', title: 'ends late'},
  },
  {
    name: 'short lease: a majority gives the long one without a request',
    file: 'lease/lease.ts',
    find: 'ackLastsMs(vote.terms, 0)',
    replace: 'vote.terms.ackMs',
    by: {scenario: 'short-lease-majority'},
  },
];
