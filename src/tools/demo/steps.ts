/**
 * The steps of the demo: a takeover with proof, and a switch back. Each step says what happens,
 * why, and what confirms it.
 */

import {
  answers,
  answersThroughout,
  daemonRuns,
  foundPeer,
  leaseExpiredBeforeStart,
  passedThrough,
  serverRuns,
  servesNoLonger,
  stateIs,
  type Expectation,
} from './expect.ts';
import type {World} from './world.ts';

export interface Step {
  readonly title: string;
  /**
   * Explains the step in one or two sentences to somebody who sees a failover for the first time.
   */
  readonly why: string;
  /**
   * The action of the step. Null if the step happens automatically, as a result of the previous
   * step.
   */
  readonly act: ((world: World) => Promise<void>) | null;
  /**
   * What must be observed before the next step begins. All expectations must be met at the same
   * moment.
   */
  readonly expected: readonly Expectation[];
}

export const story: readonly Step[] = [
  {
    title: 'two daemons start, with the service frozen on both',
    why: 'Frozen: no node starts, stops or takes over the service automatically.',
    act: (world) => world.startFrozen(),
    expected: [
      daemonRuns('node1', true),
      daemonRuns('node2', true),
      foundPeer('node1', 'alive'),
      foundPeer('node2', 'alive'),
      stateIs('node1', 'FROZEN_STOP'),
      stateIs('node2', 'FROZEN_STOP'),
      serverRuns(null),
      answers(null),
    ],
  },
  {
    title: 'ha unfreeze web on node1: web starts there',
    why:
      'node1 may start the service, because node2 is alive and does not run it. ' +
      'node1 first waits in START_READY, in case a preferred node wants to start the service.',
    act: (world) => world.ha('node1', ['unfreeze', 'web', '--node', 'node1']),
    expected: [
      passedThrough('node1', 'START_READY'),
      stateIs('node1', 'STARTED'),
      serverRuns('node1'),
      answers('node1'),
    ],
  },
  {
    title: 'ha unfreeze web on node2: node2 stands by',
    why: 'node1 runs the service, so node2 stays in STOPPED, ready to take over.',
    act: (world) => world.ha('node2', ['unfreeze', 'web', '--node', 'node2']),
    expected: [
      stateIs('node2', 'STOPPED'),
      stateIs('node1', 'STARTED'),
      serverRuns('node1'),
      answersThroughout('node1'),
    ],
  },
  {
    title: 'kill -9: node1 and its service are gone',
    why:
      'The daemon and the web server of node1 are killed ' +
      'together. To node2 this looks like a power failure.',
    act: (world) => world.killNode('node1'),
    expected: [daemonRuns('node1', false), servesNoLonger('node1')],
  },
  {
    title: 'silence: node2 no longer hears node1',
    why:
      'node2 gets no heartbeats over the two networks or the disk. ' +
      'But node1 might just be cut off and still run the service, so node2 waits for proof.',
    act: null,
    expected: [foundPeer('node2', 'silent')],
  },
  {
    title: 'proof: node2 waits until the disk lease has expired',
    why:
      'A node that cannot renew its lease on the disk stops its services. When the lease of ' +
      'node1 has expired, the service no longer runs on node1, even if that node is only cut off.',
    act: null,
    expected: [leaseExpiredBeforeStart('node2')],
  },
  {
    title: 'takeover: the service runs on node2',
    why:
      'The expired lease is the proof. node2 writes its decision to the journal, then starts ' +
      'the service.',
    act: null,
    expected: [
      passedThrough('node2', 'START_READY'),
      stateIs('node2', 'STARTED'),
      serverRuns('node2'),
      answers('node2'),
    ],
  },
  {
    title: 'node1 comes back, and the service stays on node2',
    why:
      'The daemon of node1 checks the resources, and hears that node2 runs the service. So node1 ' +
      'stays in STOPPED.',
    act: (world) => world.startDaemon('node1'),
    expected: [
      foundPeer('node1', 'alive'),
      foundPeer('node2', 'alive'),
      stateIs('node1', 'STOPPED'),
      stateIs('node2', 'STARTED'),
      serverRuns('node2'),
      answersThroughout('node2'),
    ],
  },
  {
    title: 'ha switch web --to node1: back to node1',
    why:
      'Both nodes are alive, so node2 stops the service first, confirms that it is down, and ' +
      'hands it over to node1.',
    act: (world) => world.ha('node2', ['switch', 'web', '--to', 'node1']),
    expected: [
      stateIs('node1', 'STARTED'),
      stateIs('node2', 'STOPPED'),
      serverRuns('node1'),
      answers('node1'),
    ],
  },
];
