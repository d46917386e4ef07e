/** What the engine concludes from the witness, and what it tells an operator about it. */

import {describe, expect, it} from 'vitest';
import type {ClusterConfig} from '../../../src/config/types.ts';
import {view} from '../../../src/engine/index.ts';
import {witnessChecks} from '../../../src/engine/readiness/proofs.ts';
import {naming} from '../../naming.ts';
import {Site, siteWitness as witness, type Machine} from '../replication/copy-site.ts';
import {clusterConfig, disk, node1, node2} from '../rig.ts';

const alone = clusterConfig({serviceClass: 'exclusive', change: {witness}});
const besideDisk = clusterConfig({serviceClass: 'exclusive', disk: true, change: {witness}});
const unreachable = {write: 'unreachable: no answer', read: 'unreachable: no answer'};

/** Returns a cluster in which node1 runs the service. */
function pair(config: ClusterConfig): readonly [Site, Machine, Machine] {
  const site = new Site(config);
  const [one, two] = [...site.machines.values()] as [Machine, Machine];
  expect(one.state).toBe('STARTED');
  return [site, one, two];
}

const viewOf = ({desk}: Machine) => view(desk!.engine, desk!.nowMs);
const alarmsOf = (machine: Machine) =>
  viewOf(machine).alarms.filter(({code}) => /^(ARBITER|WITNESS)_/.test(code));
const readiness = ({desk}: Machine) => witnessChecks(desk!.engine).map(({word}) => word);

describe('a cluster with a disk and a witness', () => {
  const groups = [
    ['disk', disk, 'disk-unreadable'],
    ['witness', witness.id, 'arbiter-unreachable'],
  ] as const;

  it.each(groups)('takes nothing over until the %s works again', (_name, id, reason) => {
    const [site, one, two] = pair(besideDisk);
    two.faults.set(id, unreachable);
    one.desk = null;
    site.run(60_000);
    expect(two.state).toBe(reason);
    two.faults.clear();
    site.run(30_000);
    expect(two.state).toBe('STARTED');
  });

  it.each(groups)('keeps its lease without the link and the %s, but not without all', (_, id) => {
    const [site, one] = pair(besideDisk);
    one.hasLink = false;
    one.faults.set(id, unreachable);
    site.run(60_000);
    expect([one.state, one.starts.length]).toEqual(['STARTED', 1]);
    one.hasStore = false;
    site.run(witness.leaseMs);
    expect(one.isUp).toBe(false);
  });
});

describe('the status of the witness', () => {
  it('shows the leases, and does not list the witness among the links', () => {
    const [site, one, two] = pair(alone);
    const leases = () => viewOf(two).arbiter!.nodes.map(({lease}) => lease);
    expect(viewOf(two).arbiter).toMatchObject({state: 'held', ttlMs: 10_000, revision: 1});
    expect([leases(), alarmsOf(two), readiness(two)]).toEqual([['held', 'held'], [], ['ready']]);
    expect(viewOf(two).media.map(({id}) => id)).toEqual(['hb#1']);
    one.desk = null;
    site.run(30_000);
    expect([two.state, leases()]).toEqual(['STARTED', ['marked-out', 'held']]);
  });

  it('has an alarm once it has been unreachable for half a lease, until it answers', () => {
    const [site, one, two] = pair(alone);
    one.faults.set(witness.id, unreachable);
    site.run(witness.renewMs);
    expect(viewOf(one).arbiter).toMatchObject({state: 'failed', detail: unreachable.read});
    expect([alarmsOf(one), readiness(one)]).toEqual([[], ['ready']]);
    site.run(2 * witness.leaseMs);
    expect(alarmsOf(one)).toMatchObject([
      {code: 'ARBITER_FAILED', severity: 'warning', text: naming('no answer')},
    ]);
    expect([readiness(one), viewOf(one).arbiter!.leftMs]).toEqual([['not-ready'], null]);
    expect(viewOf(two).arbiter!.nodes[0]).toEqual({node: node1, lease: 'none'});
    expect(viewOf(two).nodes[0]!.state).toBe('alive');
    one.faults.clear();
    site.run(2 * witness.renewMs);
    expect([alarmsOf(one), viewOf(one).arbiter!.state]).toEqual([[], 'held']);
  });

  it('has a critical alarm at once if it refuses this node', () => {
    const [site, one] = pair(alone);
    const refusal = 'credentials: permission denied';
    one.faults.set(witness.id, {write: refusal, read: refusal});
    one.health = {...one.health, isRefused: true};
    site.run(witness.renewMs);
    expect(viewOf(one).arbiter).toMatchObject({state: 'failed', detail: refusal});
    expect(alarmsOf(one)).toMatchObject([{severity: 'critical', text: naming(refusal)}]);
    expect(readiness(one)).toEqual(['not-ready']);
  });

  it('has an alarm if it is full, and the witness then permits no takeover', () => {
    const [site, one, two] = pair(alone);
    const write = 'database space exceeded';
    two.faults.set(witness.id, {write});
    site.run(2 * witness.leaseMs);
    expect(viewOf(two).arbiter).toMatchObject({state: 'none', detail: '', writeFault: write});
    expect(alarmsOf(two)).toMatchObject([{text: naming('refuses writes', write)}]);
    expect(readiness(two)).toEqual(['not-ready']);
    one.desk = null;
    site.run(60_000);
    expect(two.state).toBe('arbiter-unreachable');
  });

  it('has an alarm for each warning while the answers have it, and stays ready', () => {
    const [site, one] = pair(alone);
    const codesAfter = (warnings: Machine['health']['warnings']) => {
      one.health = {...one.health, warnings};
      site.run(2 * witness.renewMs);
      return alarmsOf(one)
        .map(({code}) => code)
        .toSorted();
    };
    expect(codesAfter({space: 'little', certificate: 'expiring', version: 'old'})).toEqual([
      'WITNESS_CERTIFICATE',
      'WITNESS_SPACE',
      'WITNESS_VERSION',
    ]);
    expect(readiness(one)).toEqual(['ready']);
    expect(codesAfter({version: 'old'})).toEqual(['WITNESS_VERSION']);
  });
});

describe('a witness that was replaced', () => {
  function replace(site: Site): void {
    site.store(witness.id).identity = '2';
    site.store(witness.id).slots.clear();
  }
  const isReplaced = ({desk}: Machine) => desk!.engine.trust.get(witness.id)!.replaced !== null;

  it('grants no lease while the peer may use the original, until a reload accepts it', () => {
    const [site, one, two] = pair(alone);
    one.faults.set(witness.id, unreachable);
    replace(site);
    site.run(2 * witness.leaseMs);
    const detail = naming('replaced', `ha hb --reset ${witness.id}`);
    expect(viewOf(two).arbiter).toMatchObject({state: 'failed', detail, leftMs: null});
    expect(alarmsOf(two)).toMatchObject([{severity: 'critical', text: detail}]);
    two.desk!.give({type: 'reload', config: alone});
    site.run(2 * witness.renewMs);
    expect([viewOf(two).arbiter!.state, alarmsOf(two)]).toEqual(['held', []]);
  });

  it('is accepted by the reload of a node that runs a service only once the peer has left', () => {
    const [site, one, two] = pair(alone);
    two.faults.set(witness.id, unreachable);
    replace(site);
    site.run(witness.renewMs);
    one.desk!.give({type: 'reload', config: alone});
    expect([one.state, isReplaced(one)]).toEqual(['STARTED', true]);
    two.desk!.command({verb: 'shutdown', keep: false, keepMs: 0});
    site.run(1_000);
    expect(isReplaced(one)).toBe(true);
    one.desk!.give({type: 'reload', config: alone});
    expect([one.state, isReplaced(one)]).toEqual(['STARTED', false]);
  });

  it('is accepted without an operator once both nodes use it', () => {
    const [site, one, two] = pair(alone);
    replace(site);
    site.run(witness.leaseMs);
    expect([one, two].map((machine) => viewOf(machine).arbiter!.state)).toEqual(['held', 'held']);
    expect(viewOf(one).arbiter!.nodes[1]).toEqual({node: node2, lease: 'held'});
  });
});
