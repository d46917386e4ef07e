/** Connects `ha apply` to the engine and to the rest of the daemon. */

import {activeNode, admit, type Engine} from '../../engine/index.ts';
import {activeDirectives} from '../../state/directive-record.ts';
import type {ConfFiles, ConfFilesPorts} from '../reload/conf-files.ts';
import type {Log} from '../log/log.ts';
import {resourcesOutdatedBy} from '../../engine/inventory/differences.ts';
import {Applier} from './applier.ts';
import type {ApplyPorts} from '../files/ports.ts';
import {isAlive} from '../../state/peer.ts';

export interface ApplierSetup extends Pick<
  ApplyPorts,
  'node' | 'place' | 'wallMs' | 'config' | 'peer' | 'reload' | 'changed' | 'registry'
> {
  readonly log: Pick<Log, 'warn'>;
  readonly files: () => Pick<ConfFiles, 'inForce' | 'proposed' | 'watch' | 'hasError'>;
  readonly engine: () => Engine;
  readonly note: ConfFilesPorts['note'];
}

export function createApplier({log, engine, files, note, ...ports}: ApplierSetup): Applier {
  return new Applier({
    ...ports,
    watch: () => files().watch,
    inForce: () => files().inForce,
    isProposing: () => files().proposed !== null,
    hasFileError: () => files().hasError,
    isSkewed: () => [...engine().peers.values()].some((peer) => isAlive(peer) && peer.isSkewed),
    peers: () => new Map([...engine().peers.values()].map(({name, state}) => [name, state])),
    nodeOf: (service) => activeNode(engine(), service),
    olderUnder: (config) => resourcesOutdatedBy(engine(), config),
    frozen: () =>
      new Set(activeDirectives(engine().standing.record).flatMap(({service}) => service ?? [])),
    admit: (config) => admit(config, engine()),
    warn: (text) => log.warn(text),
    note: (detail, data) => note({reason: 'operator-order', detail}, data),
  });
}
