/** Slips with clones, with primary and standby, and in the order between services. */

import type {Defect} from './defect.ts';

export const relatives: readonly Defect[] = [
  {
    name: 'a primary is bound by no lease, like its standby (S19)',
    file: 'ownership/node-lease.ts',
    find: 'leaseCount: this.#leaseCount,',
    replace: 'leaseCount: service.config.resources[0]?.standby ? 0 : this.#leaseCount,',
    by: {scenario: 'one-primary'},
  },
  {
    name: 'an instance on a silent node does not count against flex_max (S20)',
    file: 'ownership/instance.ts',
    find: 'if (!passed.ok) holders.set(peer, passed);',
    replace: 'if (!passed.ok) isAlive(peer) && holders.set(peer, passed);',
    by: {scenario: 'never-above-max'},
  },
  {
    name: 'the instance of a lost node keeps its place (L17)',
    file: 'engine/clones/instance-count.ts',
    find: 'isLeftAlone(engine, service, peer) ? peer.name : []',
    replace: 'peer.name',
    by: {scenario: 'number-kept'},
  },
  {
    name: 'a parent waits only for the children on its own node (S21)',
    file: 'engine/service/children-first.ts',
    find: 'const {isDryRun} = engine',
    replace: 'const isDryRun = !engine.isDryRun',
    by: {scenario: 'children-first'},
  },
  {
    name: 'a child takes each parent for a soft one (L18)',
    file: 'engine/service/follow-parents.ts',
    find: '!stopsChild(engine, tie)',
    replace: "tie.kind !== 'beside'",
    by: {scenario: 'children-first'},
  },
];
