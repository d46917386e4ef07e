/** Actions on the links, the disks and the witness. */

import type {ClusterConfig} from '../../config/types.ts';
import {nodeName, type NodeName} from '../../base/common/ids.ts';
import type {Action} from './actions.ts';
import type {SimEtcd} from './witness.ts';
import {BlockDevice} from './block-device.ts';
import type {SharedDisk} from './disk.ts';
import type {StoreAction} from './store-faults.ts';
import type {Network} from './network.ts';

interface Media {
  readonly nodes: readonly NodeName[];
  readonly disks: readonly SharedDisk[];
  readonly etcd: SimEtcd | null;
}

export function applyToNetwork(
  network: Network,
  {links, nodes}: ClusterConfig,
  action: Action & {readonly verb: 'cut' | 'heal' | 'weather'},
): void {
  const {from, to} = 'from' in action ? action : {from: '*', to: '*'};
  for (const link of links) {
    if (action.link !== '*' && link.id !== action.link) continue;
    for (const [left, right] of pairs(nodes, from, to)) {
      const path = network.path(link.id, left, right);
      if (action.verb !== 'weather') path.cut = action.verb === 'cut';
      else {
        const {lossPercent, duplicatePercent, delayMs, jitterMs} = action;
        Object.assign(path, {lossPercent, duplicatePercent, delayMs, jitterMs});
      }
    }
  }
}

export function applyToDisks(
  {disks, etcd}: Media,
  action: Action & {readonly verb: 'disk' | 'rollback'},
): void {
  if (action.verb === 'rollback' && action.disk === 'etcd') etcd?.rollBack(action.ageMs);
  for (const disk of disks) {
    if (action.disk !== '*' && disk.config.id !== action.disk) continue;
    if (action.verb === 'rollback') disk.rollBack(action.ageMs);
    else if (action.mode !== 'tear') disk.setMode(nodeName(action.node), action.mode);
    else if (disk instanceof BlockDevice) disk.tearNextWrite(nodeName(action.node));
  }
}

export function applyToMedia(media: Media, action: StoreAction): void {
  const isMeant = (name: string): boolean => action.medium === '*' || action.medium === name;
  const disks = media.disks.filter(({config}) => isMeant(config.id));
  const etcd = isMeant('etcd') ? media.etcd : null;
  if (action.verb === 'replace') {
    for (const one of [...disks, etcd]) one?.replace(action.identifier === 'other', action.ageMs);
    return;
  }
  for (const node of media.nodes) {
    if (action.node !== '*' && action.node !== node) continue;
    for (const disk of disks) disk.setFault(node, action.mode, action.ms);
    etcd?.setFault(node, action.mode, action.ms);
  }
}

export function applyToEtcd(
  etcd: SimEtcd | null,
  nodes: readonly NodeName[],
  action: Action & {readonly verb: 'etcd' | 'etcd-members'},
): void {
  if (action.verb === 'etcd') {
    for (const node of nodes) {
      if (action.node === '*' || action.node === node) etcd?.setConnection(node, action.mode);
    }
  } else if (action.state === 'new-leader') etcd?.changeLeader();
  else if (action.state === 'empty') etcd?.replace(false, null);
  else etcd?.setMajority(action.state === 'majority');
}

function pairs(
  nodes: readonly NodeName[],
  from: string,
  to: string,
): readonly (readonly [NodeName, NodeName])[] {
  return nodes
    .flatMap((left) => nodes.map((right) => [left, right] as const))
    .filter(
      ([left, right]) =>
        left !== right && (from === '*' || left === from) && (to === '*' || right === to),
    );
}
