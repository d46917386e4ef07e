/**
 * What a simulated daemon checks regularly: its ping targets, its client-facing interfaces, and the
 * load of its machine.
 */

import {isPlacedByLoad} from '../../config/options/placement.ts';
import type {ClusterConfig, PingConfig} from '../../config/types.ts';
import type {Input} from '../../state/inputs.ts';
import {interfaceLookMs} from '../../base/common/reach.ts';
import type {Machine} from './machine.ts';
import type {Life} from './life.ts';

export interface SensesPorts {
  readonly life: Life;
  readonly machine: Machine;
  readonly config: ClusterConfig;
  /** True if the ping target answers now. */
  readonly hasPing: () => boolean;
  readonly give: (input: Input) => void;
}

const loadEveryMs = 30_000;

export function beginSenses(ports: SensesPorts): void {
  const {config, machine} = ports;
  const targets = config.pings.get(machine.node);
  if (targets !== undefined) ping(ports, targets);
  if (config.services.some(({track}) => track !== undefined)) lookAtClients(ports, null);
  if (isPlacedByLoad(config.services)) ports.life.later(loadEveryMs, () => tellLoad(ports));
}

/** Pings the targets once per interval, and passes the engine the list of targets that answered. */
function ping(ports: SensesPorts, config: PingConfig): void {
  const askedMs = ports.life.nowMs();
  const answers = ports.hasPing() ? config.targets.map((target) => ({target, askedMs})) : [];
  ports.give({type: 'pinged', answers, fault: null});
  ports.life.later(config.intervalMs, () => ping(ports, config));
}

/** Polls the client-facing interface. Only changes are reported, as in the real daemon. */
function lookAtClients(ports: SensesPorts, told: boolean | null): void {
  const {hasClients} = ports.machine;
  const fault = hasClients ? null : 'no carrier on eth1';
  if (hasClients !== told) ports.give({type: 'interfaces', words: [{device: 'eth1', fault}]});
  ports.life.later(interfaceLookMs, () => lookAtClients(ports, hasClients));
}

function tellLoad(ports: SensesPorts): void {
  ports.give({type: 'load', load: ports.machine.load});
  ports.life.later(loadEveryMs, () => tellLoad(ports));
}
