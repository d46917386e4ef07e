/** A copy is promoted only by the newest record that can exist, wherever that record is. */

import {describe, expect, it} from 'vitest';
import {allOf} from '../../../src/replica/record.ts';
import {nodeName, resourceId, type NodeName} from '../../../src/base/common/ids.ts';
import {primaryRid} from '../../../src/replica/roles.ts';
import type {ClusterConfig, FenceConfig, ResourceConfig} from '../../../src/config/types.ts';
import {decodeFrame} from '../../../src/heartbeat/decode-frame.ts';
import {encodeFrame} from '../../../src/heartbeat/encode-frame.ts';
import {appResource} from '../../drivers/scripts.ts';
import {clusterConfig, node1, node2, web} from '../rig.ts';
import {siteWitness, Site, type Machine} from './copy-site.ts';

const node3 = nodeName('node3');
const script = appResource({keepsCopy: true});
const service = {resources: [script], monitorMs: 1_000};
const stores = {
  witness: clusterConfig({
    serviceClass: 'exclusive',
    service,
    change: {witness: siteWitness},
  }),
  disk: clusterConfig({serviceClass: 'exclusive', service, disk: true}),
};
const bare = clusterConfig({serviceClass: 'data', service});

function pair(config: ClusterConfig): readonly [Site, Machine, Machine, Machine] {
  const site = new Site(config);
  const [one, two, three] = [...site.machines.values()] as [Machine, Machine, Machine];
  expect(one.state).toBe('STARTED');
  return [site, one, two, three];
}

function cut(machine: Machine, isCut = true): void {
  machine.hasLink = machine.hasStore = !isCut;
}

/** The machine loses its power, and an operator says so on the others. */
function lose(site: Site, node = node1): void {
  site.machines.get(node)!.desk = null;
  // The confirmation is refused within the dead time of a store, which is 10 s for the witness.
  site.run(15_000);
  for (const {desk} of site.machines.values()) desk?.command({verb: 'confirm-dead', node});
  site.run(10_000);
}

function start(site: Site, machine: Machine, force = false): string {
  machine.desk!.command({verb: 'start', service: web, force});
  site.run(4_000);
  return machine.state;
}

describe.each(Object.entries(stores))('with the record on the %s', (_, config) => {
  it('a complete standby takes over', () => {
    const [site, one, two] = pair(config);
    one.desk = null;
    site.run(40_000);
    expect(two.starts).toMatchObject([{record: {writer: node2, copies: []}}]);
  });

  it('a writer that was cut off does not come back on its old copy', () => {
    const [site, one, two] = pair(config);
    cut(one);
    site.run(40_000);
    expect(two.state).toBe('STARTED');
    two.desk = null;
    cut(one, false);
    site.run(90_000);
    expect([one.state, one.starts.length]).toEqual(['copy-behind', 1]);
    expect(start(site, one, true)).toBe('STARTED');
  });

  it('it does come back if the other node has died without a takeover', () => {
    const [site, one, two] = pair(config);
    cut(one);
    two.desk = null;
    site.run(40_000);
    cut(one, false);
    site.run(90_000);
    expect([one.state, one.starts.length]).toEqual(['STARTED', 2]);
  });

  it('a takeover is stored before it begins', () => {
    const [site, one, two] = pair(config);
    cut(one);
    site.run(40_000, () => (two.hasStore &&= two.state !== 'START_READY'));
    expect([two.hasStore, two.starts]).toEqual([false, []]);
  });

  it('commits go on without a silent standby, which then takes nothing over', () => {
    const [site, one, two] = pair(config);
    cut(two);
    one.says = {behind: true};
    site.run(10_000);
    expect(one.isAlone).toBe(true);
    one.desk = null;
    cut(two, false);
    site.run(90_000);
    expect([two.state, two.starts]).toEqual(['copy-behind', []]);
  });

  it('commits wait while the record can not be stored', () => {
    const [site, one, two] = pair(config);
    cut(one);
    one.says = {behind: true};
    site.run(40_000, () => expect(one.isAlone).toBe(false));
    expect(two.state).toBe('STARTED');
  });

  it('a confirmation does not replace a record that can not be read', () => {
    const [site, one, two] = pair(config);
    cut(two);
    one.says = {behind: true};
    site.run(10_000);
    lose(site);
    expect([two.state, two.starts]).toEqual(['copy-unheard', []]);
  });
});

const device = (node: NodeName): FenceConfig => ({
  node,
  level: 1,
  method: {kind: 'command', off: ['off'], status: ['status']},
  action: 'off',
  timeoutMs: 10_000,
  retries: 0,
  delayMs: null,
  place: {file: 'cluster.conf', line: 1},
});
const fenced = Object.entries(stores).map(([name, config]) => {
  const services = config.services.map((one) => ({...one, serviceClass: 'data' as const}));
  return [name, {...config, services, fences: config.nodes.map(device)}] as const;
});

describe.each(fenced)('with fencing as the proof, and the record on the %s', (_, config) => {
  it('commits go on without a silent standby, which then takes nothing over', () => {
    const [site, one, two] = pair(config);
    cut(two);
    one.says = {behind: true};
    site.run(2_000);
    expect(one.isAlone).toBe(true);
    one.desk = null;
    cut(two, false);
    lose(site);
    expect([two.state, two.starts]).toEqual(['copy-behind', []]);
  });

  it('a standby that can not read the record takes nothing over', () => {
    const [site, one, two] = pair(config);
    cut(two);
    one.says = {behind: true};
    site.run(10_000);
    lose(site);
    expect([two.state, two.starts]).toEqual(['copy-unheard', []]);
  });

  it('a complete standby reads it at once, and takes over', () => {
    const [site, one, two] = pair(config);
    one.desk = null;
    site.run(20_000);
    two.desk!.command({verb: 'confirm-dead', node: node1});
    site.run(500);
    expect(two.starts).toHaveLength(1);
  });

  it('a medium that was away before stops no takeover', () => {
    const [site, , two] = pair(config);
    two.hasStore = false;
    site.run(15_000);
    lose(site);
    expect(two.state).toBe('STARTED');
  });

  it('commits wait for a standby that has said that it can not read it', () => {
    const [site, one, two] = pair(config);
    two.hasStore = false;
    site.run(15_000);
    cut(two);
    one.says = {behind: true};
    site.run(20_000, () => expect(one.isAlone).toBe(false));
  });

  it('the promise holds until the writer has heard its end', () => {
    const [site, one, two] = pair(config);
    two.hasStore = false;
    two.garble = () => new Uint8Array();
    site.run(15_000);
    two.hasLink = false;
    one.says = {behind: true};
    site.run(3_000);
    expect(one.isAlone).toBe(true);
    lose(site);
    expect([two.state, two.starts]).toEqual(['copy-unheard', []]);
  });

  it('commits wait for a standby that has promised nothing', () => {
    const [site, one, two] = pair(config);
    const {auth} = two.desk!.engine;
    two.garble = (bytes) => {
      const frame = decodeFrame(bytes, auth);
      if (!frame.ok) throw new Error(frame.error);
      const reports = frame.value.reports.map(({replica, ...report}) => ({
        ...report,
        replica: {record: replica!.record, isUnsure: false, follows: false},
      }));
      return encodeFrame({...frame.value, reports}, {auth, budgetBytes: 1_200}).bytes;
    };
    two.hasStore = false;
    site.run(1_500);
    cut(two);
    one.says = {behind: true};
    site.run(20_000, () => expect(one.isAlone).toBe(false));
  });
});

describe('a node with a new daemon', () => {
  function afterBoth(prepare: (one: Machine, two: Machine) => void): ReturnType<typeof pair> {
    const found = pair(bare);
    const [site, one, two] = found;
    const early = one.facts;
    lose(site);
    site.boot(node1);
    site.run(15_000);
    two.refuses = true;
    site.boot(node2);
    one.facts = early;
    prepare(one, two);
    return found;
  }

  it.each([
    ['restored', (): void => undefined],
    ['lost', (one: Machine): void => void (one.facts = undefined)],
  ])('is not promoted by a record that its %s state knows nothing of', (_, prepare) => {
    const [site, one, two] = afterBoth(prepare);
    expect(two.facts?.copies?.record).toMatchObject({writer: node2, copies: [node1]});
    site.boot(node1);
    site.run(10_000);
    // For all that node2 knows, node1 has taken over while it was off, and has forgotten that.
    expect([start(site, two), start(site, one)]).toEqual(['copy-unheard', 'copy-behind']);
    two.refuses = false;
    expect(start(site, two, true)).toBe('STARTED');
    lose(site, node2);
    expect(one.state).toBe('STARTED');
  });

  /** All nodes lose their power during a start on `node`. node2 has saved no new record. */
  function cutInStart(node: NodeName, before?: (site: Site) => void): ReturnType<typeof pair> {
    const found = pair(bare);
    const [site, one, two] = found;
    const early = two.facts!.copies!;
    before?.(site);
    const starter = site.machines.get(node)!;
    starter.hangs = true;
    if (node === node1) site.boot(node1);
    else one.desk!.command({verb: 'switch', service: web, to: node});
    site.run(15_000);
    expect(starter.state).toBe('STARTING');
    expect(one.facts!.copies!.record).toMatchObject({writer: node, acks: 1});
    starter.hangs = false;
    two.facts = {...two.facts!, copies: early};
    for (const name of [node1, node2]) site.boot(name);
    site.run(30_000);
    return found;
  }

  it('may have lost the first record of a start in a power cut', () => {
    const [, one, two] = cutInStart(node1);
    expect([one.state, two.facts!.copies!.unsure]).toEqual(['STARTED', undefined]);
  });

  it('looks restored if it lacks a record before that one too', () => {
    const [, one, two] = cutInStart(node1, (site) => {
      for (const says of [{behind: true}, {shared: true}] as const) {
        site.machines.get(node1)!.says = says;
        site.run(5_000);
      }
    });
    expect([one.state, two.state]).toEqual(['copy-unheard', 'copy-behind']);
  });

  it('looks restored if it lacks the record of its own start', () => {
    const [, , two] = cutInStart(node2);
    expect([two.facts!.copies!.unsure, two.starts]).toEqual([true, []]);
  });

  it('does not forget the last writer when an edit takes that out of the service', () => {
    const [site, one, two] = afterBoth(() => undefined);
    two.desk = null;
    const alone = {nodes: [node1]};
    site.config = clusterConfig({
      serviceClass: 'data',
      service: {...service, ...alone},
      change: alone,
    });
    site.boot(node1);
    site.run(40_000);
    expect(start(site, one)).toBe('copy-unheard');
  });

  it('promotes nothing while two records name different writers of one epoch', () => {
    const [site, one, two] = pair(bare);
    const {record} = one.facts!.copies!;
    two.facts = {...two.facts!, copies: {record: {...record, writer: node2, ...allOf([node1])}}};
    for (const node of [node1, node2]) site.boot(node);
    site.run(30_000);
    expect([one.state, two.state]).toEqual(['copy-behind', 'copy-behind']);
    expect(start(site, two, true)).toBe('STARTED');
  });

  it('starts again after a takeover that has failed before it wrote', () => {
    const [site, one, two] = pair(bare);
    two.refuses = true;
    lose(site);
    site.boot(node1);
    site.run(30_000);
    expect([two.state, one.state]).toEqual(['START_FAILED', 'STARTED']);
  });
});

describe('a peer that announces no record', () => {
  function beOld(machine: Machine): void {
    const {auth} = machine.desk!.engine;
    machine.garble = (bytes) => {
      const frame = decodeFrame(bytes, auth);
      if (!frame.ok) throw new Error(frame.error);
      const reports = frame.value.reports.map(({replica: _copy, ...report}) => report);
      return encodeFrame({...frame.value, reports}, {auth, budgetBytes: 1_200}).bytes;
    };
  }

  it('is not left behind by a record that it can not read', () => {
    const [site, one, two] = pair(stores.witness);
    beOld(two);
    site.run(3_000);
    cut(two);
    one.says = {behind: true};
    site.run(20_000);
    expect([one.state, one.isAlone]).toEqual(['STARTED', false]);
  });
});

function promotable(resource: ResourceConfig, nodes = [node1, node2]): ClusterConfig {
  const resources = [
    {...resource, keepsCopy: false, part: 'instance', standby: true},
    {...resource, rid: primaryRid(resource.rid), part: 'primary'},
  ] as ResourceConfig[];
  return clusterConfig({
    serviceClass: 'data',
    service: {...service, resources, nodes},
    change: {nodes},
  });
}

describe('a record that awaits one of two copies', () => {
  function three(): ReturnType<typeof pair> {
    const found = pair(promotable(script, [node1, node2, node3]));
    const [site, one, two, third] = found;
    one.says = {quorum: {copies: [node2, node3], acks: 1}};
    two.desk!.ready = {word: 'ready', detail: '', score: 7};
    third.desk!.ready = {word: 'ready', detail: '', score: 9};
    site.run(3_000);
    return found;
  }

  it('promotes the further one', () => {
    const [site, , two, third] = three();
    lose(site);
    expect([two.starts, third.state]).toEqual([[], 'STARTED']);
  });

  it('promotes none that can not compare itself with the other', () => {
    const [site, one, , third] = three();
    one.desk = null;
    lose(site, node2);
    lose(site);
    expect([third.state, third.starts]).toEqual(['copy-behind', []]);
  });
});

describe('a copy that gets its writes later', () => {
  const agent = promotable({
    ...script,
    type: 'app.ocf',
    parameters: new Map(),
  } as unknown as ResourceConfig);
  const copy = {rid: resourceId('sync#1'), targets: ['nodes'], src: ['/srv/'], dst: '/srv'};
  const folder = (change = {}): ClusterConfig => {
    const resources = [{...script, type: 'fs.handover', copy: {...copy, ...change}}];
    return clusterConfig({
      serviceClass: 'data',
      service: {...service, resources: resources as unknown as ResourceConfig[]},
    });
  };

  it('of an agent is not promoted after it has missed a writer, however high its score', () => {
    const [site, one, two] = pair(agent);
    lose(site);
    expect(two.state).toBe('STARTED');
    for (const node of [node1, node2]) site.boot(node);
    one.desk!.ready = {word: 'ready', detail: '', score: 1_000};
    site.run(30_000);
    expect([one.starts.length, two.state]).toEqual([1, 'STARTED']);
    lose(site, node2);
    expect(one.state).toBe('STARTED');
  });

  it('of an agent comes back alone if no other one has followed it', () => {
    const [site, one] = pair(agent);
    lose(site, node2);
    site.boot(node1);
    lose(site, node2);
    expect([one.state, one.starts.length]).toEqual(['STARTED', 2]);
  });

  it.each([
    ['no transfer', {}, false, 'copy-behind'],
    ['a transfer', {}, true, 'STARTED'],
    ['no transfer of a backup', {dst: '/backup'}, false, 'STARTED'],
    ['transfers only to another site', {targets: ['drpnodes']}, false, 'STARTED'],
  ])('by schedule, after %s', (_, change, isCopied, state) => {
    const [site, one, two] = pair(folder(change));
    if (isCopied) one.desk!.give({type: 'copied', service: web, rid: copy.rid, to: node2});
    site.run(1_000);
    lose(site);
    expect(two.state).toBe(state);
  });

  it.each([
    ['waits for an operator', {}, 'copy-unheard'],
    ['starts if the nodes share their storage', {targets: ['drpnodes']}, 'STARTED'],
  ])('by schedule %s, when a node that may have written has lost its state', (_, change, state) => {
    const [site, one, two] = pair(folder(change));
    one.desk!.give({type: 'copied', service: web, rid: copy.rid, to: node2});
    site.run(1_000);
    lose(site);
    expect(two.state).toBe('STARTED');
    two.facts = undefined;
    for (const node of [node1, node2]) site.boot(node);
    site.run(30_000);
    expect(one.state).toBe(state);
  });
});
