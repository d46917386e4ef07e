/** Files that drop a node need a proof about it, on whichever way they come. */

import {describe, expect, it} from 'vitest';
import {nodeName} from '../../src/base/common/ids.ts';
import type {ClusterConfig} from '../../src/config/types.ts';
import {admit, view, type NodeFacts} from '../../src/engine/index.ts';
import {noNodeFacts} from '../../src/state/saved-state.ts';
import {naming} from '../naming.ts';
import {clusterConfig, Desk, node1, node2, run, whyRefused} from './rig.ts';

const node3 = nodeName('node3');
const serviceClass = 'data';
const digest = 'fedcba9876543210';
const pair = clusterConfig({serviceClass});
const alone = clusterConfig({
  serviceClass,
  service: {nodes: [node1]},
  change: {nodes: [node1], digest},
});
const pinned = clusterConfig({serviceClass, service: {nodes: [node1]}, change: {digest}});
const met = {
  peers: [node2, node3].map((node) => ({node, incarnation: 1, sequence: 1, keepingUntil: null})),
};
const isUsed = ({effects}: Desk): boolean => effects.some(({type}) => type === 'use-config');

describe('a node that this daemon has never heard', () => {
  it('leaves the cluster only when it is known to be off', () => {
    const desk = new Desk(pair, {nodeFacts: met});
    desk.runUntil(60_000);
    expect(whyRefused(desk.engine, alone)?.[1]).toContain('ha confirm-dead node2');
    desk.command({verb: 'confirm-dead', node: node2});
    expect(whyRefused(desk.engine, alone)).toBeNull();
  });

  it('is not known to be off by a confirmation from before the boot', () => {
    const confirmed = [{node: node2, by: 'root', incarnation: 1, bootId: 'boot-0'}];
    const desk = new Desk(pair, {nodeFacts: {...met, confirmed}});
    expect(whyRefused(desk.engine, alone)).not.toBeNull();
  });

  it.each([
    ['has made the change meanwhile', [], true],
    ['is itself behind', [node2], false],
  ])('and a living node without it that %s', (_, skewed, isAdmitted) => {
    const three = clusterConfig({serviceClass, change: {nodes: [node1, node2, node3]}});
    const files = {...pair, digest};
    const one = new Desk(three, {nodeFacts: {...met, skewed}});
    run([one, new Desk(files, {node: node2})], 6_000);
    expect(whyRefused(one.engine, files) === null).toBe(isAdmitted);
  });
});

describe('a daemon that starts with other files', () => {
  const wayOf = (files: ClusterConfig, node: Partial<NodeFacts>): string => {
    const saved = {services: new Map(), node: {...noNodeFacts, ...node}};
    return admit(files, {config: pair, saved, bootId: 'boot-1'}).way;
  };

  it('only proposes them if they drop a node that it has met', () => {
    expect([alone, pinned].map((files) => wayOf(files, met))).toEqual(['propose', 'propose']);
    expect([alone, pinned].map((files) => wayOf(files, {}))).toEqual(['try', 'try']);
    expect(wayOf({...pair, digest}, met)).toBe('try');
  });

  it('says what to type, and uses them as soon as the proof is there', () => {
    const [one, two] = [
      new Desk(pair, {nodeFacts: met, proposed: alone}),
      new Desk(pair, {node: node2}),
    ];
    two.probe('down');
    run([one, two], 20_000);
    const alarm = view(one.engine, one.nowMs).alarms.find(({code}) => code === 'CONFIG_PENDING');
    expect([alarm?.text, isUsed(one)]).toEqual([naming('node2', 'ha daemon stop'), false]);
    one.runUntil(40_000);
    expect(isUsed(one)).toBe(false);
    one.command({verb: 'confirm-dead', node: node2});
    expect(isUsed(one)).toBe(true);
  });

  it('starts nothing by the old files while the nodes agree on the new ones', () => {
    const end = {iface: null, address: null, listen: [], sendTo: []};
    const ends = new Map([node1, node2].map((node) => [node, end]));
    const links = pair.links.map((link) => ({...link, ends}));
    const proposed = clusterConfig({service: {nodes: [node2]}, change: {digest, links}});
    const desks = [node1, node2].map((node) => new Desk({...pair, links}, {node, proposed}));
    for (const desk of desks) desk.probe('down');
    run(desks, 3_000);
    expect(desks.map((desk) => [desk.state(), isUsed(desk)])).toEqual([
      ['STOPPED', true],
      ['STOPPED', true],
    ]);
  });
});
