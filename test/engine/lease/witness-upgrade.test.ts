/** The rules for a peer of release 0.6, which has an entry on the witness in place of a slot. */

import {describe, expect, it} from 'vitest';
import type {OldWitnessEntry} from '../../../src/arbitration/witness.ts';
import {frameBytesMax} from '../../../src/base/common/limits.ts';
import {primaryRid} from '../../../src/replica/roles.ts';
import type {ClusterConfig, ResourceConfig} from '../../../src/config/types.ts';
import {decodeFrame} from '../../../src/heartbeat/decode-frame.ts';
import {encodeFrame} from '../../../src/heartbeat/encode-frame.ts';
import {recordBytes} from '../../../src/heartbeat/layout.ts';
import {appResource} from '../../drivers/scripts.ts';
import {bothFences} from '../fenced-pair.ts';
import {Site, siteWitness as witness, type Machine} from '../replication/copy-site.ts';
import {clusterConfig, Desk, node1, node2, web} from '../rig.ts';
import {view} from '../../../src/engine/index.ts';
import {naming} from '../../naming.ts';

const plain = clusterConfig({serviceClass: 'exclusive', change: {witness}});
const entry: OldWitnessEntry = {revision: 41, incarnation: 1, holdsLease: true, services: []};

/** Makes the heartbeats of a machine look like those of release 0.6. */
function sendOldHeartbeats(machine: Machine): void {
  const {auth} = machine.desk!.engine;
  machine.garble = (bytes) => {
    const decoded = decodeFrame(bytes, auth);
    if (!decoded.ok) throw new Error(decoded.error);
    const {usesWitnessSlots: _flag, ...frame} = decoded.value;
    return encodeFrame({...frame, receipts: []}, {auth, budgetBytes: frameBytesMax}).bytes;
  };
}

function pair(config: ClusterConfig): readonly [Site, Machine, Machine] {
  const site = new Site(config);
  const [one, two] = [...site.machines.values()] as [Machine, Machine];
  expect(one.state).toBe('STARTED');
  return [site, one, two];
}

describe('an owner of release 0.6 that becomes unreachable', () => {
  /** Returns node2 a minute after it has lost node1, whose slot on the witness is outdated. */
  function lose(config: ClusterConfig, shown: OldWitnessEntry | null): readonly [Site, Machine] {
    const [site, one, two] = pair(config);
    if (shown === null) sendOldHeartbeats(one);
    else site.store(witness.id).oldEntries.set(node1, shown);
    one.hasStore = false;
    site.run(10_000);
    one.desk = null;
    site.run(60_000);
    return [site, two];
  }

  it.each([
    ['its heartbeats', null],
    ['the witness', {...entry, holdsLease: false}],
  ])('loses no service on its lease if %s showed the release', (_source, shown) => {
    const [, two] = lose(plain, shown);
    expect([two.state, two.starts]).toEqual(['arbiter-no-member', []]);
  });

  it('is fenced only once it holds no lease of etcd', () => {
    const [site, two] = lose({...plain, fences: bothFences}, entry);
    expect([two.state, two.fenced]).toEqual(['peer-disk-alive', []]);
    site.store(witness.id).oldEntries.set(node1, {...entry, holdsLease: false});
    site.run(60_000);
    expect(two.fenced).toEqual([node1]);
  });
});

describe('a primary whose standby becomes unreachable', () => {
  const service = {resources: [appResource({keepsCopy: true})], monitorMs: 1_000};
  const config = clusterConfig({serviceClass: 'exclusive', service, change: {witness}});

  it.each([
    ['continues alone if the standby has promised to read the record', false],
    ['does not rely on that promise from release 0.6', true],
  ])('%s', (_title, isOld) => {
    const [site, one, two] = pair(config);
    if (isOld) sendOldHeartbeats(two);
    site.run(3_000);
    expect(one.desk!.engine.services[0]!.replication.heard.get(node2)?.readsStore).toBe(true);
    two.desk = null;
    one.says = {behind: true};
    site.run(30_000);
    expect([one.state, one.isAlone]).toEqual(['STARTED', !isOld]);
  });
});

/** Gives the desk one read of the witness, in which node2 has this entry or else this slot. */
function read(desk: Desk, shown: OldWitnessEntry | Uint8Array): void {
  const slot = shown instanceof Uint8Array ? {bytes: shown} : {bytes: blank, oldEntry: shown};
  const {id: disk} = witness;
  desk.give({type: 'slot', disk, node: node2, ...slot});
  desk.give({
    type: 'disk-state',
    disk,
    action: 'read',
    issuedMs: desk.nowMs,
    fault: null,
    identity: '1',
  });
}

const blank = new Uint8Array(recordBytes);

describe('the entry of a peer that has sent no heartbeat', () => {
  const resource = appResource({keepsCopy: true});
  const resources = [
    {...resource, keepsCopy: false, part: 'instance', standby: true},
    {...resource, rid: primaryRid(resource.rid), part: 'primary'},
  ] as ResourceConfig[];
  const config = clusterConfig({serviceClass: 'data', service: {resources}, change: {witness}});
  const record = {epoch: 7, version: 2, writer: node2, copies: [node1], acks: 1};
  const having = (isStarting: boolean): OldWitnessEntry => ({
    ...entry,
    services: [{name: web, record, isStarting}],
  });

  function started(): Desk {
    const desk = new Desk(config);
    desk.probe('down');
    desk.runUntil(1_000);
    return desk;
  }

  it('supplies its record and its incarnation', () => {
    const desk = started();
    read(desk, having(false));
    const {replica} = desk.engine.services[0]!;
    expect(replica.record).toEqual(record);
    expect(desk.engine.peers.get(node2)!.latestIncarnation).toBe(entry.incarnation);
  });

  it('stands in for its report, unless it was starting the service', () => {
    const desk = started();
    const {heard} = desk.engine.services[0]!.replication;
    read(desk, having(false));
    expect(heard.get(node2)).toMatchObject({record});
    read(desk, having(true));
    expect(heard.has(node2)).toBe(false);
  });
});

describe('the history of the witness', () => {
  const trustOf = ({engine}: Desk) => engine.trust.get(witness.id)!;

  /** Returns the first slot that node2 writes with the current release. */
  function slotOfNode2(): Uint8Array {
    const desk = new Desk(plain, {node: node2, incarnation: 2});
    desk.runUntil(1_000);
    return desk.effects.find((effect) => effect.type === 'write-slot')!.bytes;
  }

  /** Returns a daemon whose predecessor of release 0.6 has saved etcd's revisions. */
  function upgraded(): Desk {
    const seen = ['*', node1, node2].map((writer) => ({writer, incarnation: 0, sequence: 41}));
    const location = 'http://192.0.2.1:2379 /understudy';
    const media = [{id: witness.id, location, identity: '1', seen, verified: [node2]}];
    return new Desk(plain, {nodeFacts: {media}});
  }

  it('shows a restore by the revision of the entry', () => {
    const desk = new Desk(plain);
    for (const revision of [41, 41, 42]) read(desk, {...entry, revision});
    expect(trustOf(desk).replaced).toBeNull();
    read(desk, entry);
    expect(trustOf(desk).replaced).not.toBeNull();
  });

  it('is not broken by a downgrade of the peer', () => {
    const desk = upgraded();
    read(desk, slotOfNode2());
    expect(trustOf(desk).seen.get(node2)).toMatchObject({incarnation: 2});
    read(desk, {...entry, incarnation: 3});
    expect(trustOf(desk)).toMatchObject({replaced: null, brokenMs: -Infinity});
  });

  it.each([
    ['the same entry', () => entry],
    ['the first slot of the peer', slotOfNode2],
  ])('continues from the revisions that release 0.6 has saved with %s', (_title, shown) => {
    const desk = upgraded();
    read(desk, shown());
    expect(trustOf(desk)).toMatchObject({replaced: null, brokenMs: -Infinity});
  });

  it('shows a restore by the revisions that release 0.6 has saved', () => {
    const desk = upgraded();
    read(desk, {...entry, revision: 40});
    expect(trustOf(desk).replaced).not.toBeNull();
  });

  it('does not cost the lease between the retirement of an entry and the first slot', () => {
    const desk = upgraded();
    read(desk, blank);
    // The witness could also have lost the entry, so it proves nothing about earlier times.
    expect(trustOf(desk)).toMatchObject({replaced: null, brokenMs: desk.nowMs});
  });
});

it.each([
  ['is refused if release 0.5 has written it', {isTooOld: true}, true],
  ['is accepted if release 0.6 has written it', {}, false],
] as const)('a peer that is known only by its entry %s', (_, mark, isRefused) => {
  const desk = new Desk(plain);
  read(desk, {...entry, ...mark});
  desk.runUntil(desk.nowMs + 2 * plain.timing.deadMs);
  expect(desk.engine.peers.get(node2)!.isSkewed).toBe(isRefused);
  const skews = view(desk.engine, desk.nowMs).alarms.filter(({code}) => code === 'CONFIG_SKEW');
  expect(skews).toMatchObject(isRefused ? [{text: naming(`${node2} to 0.6`)}] : []);
});
