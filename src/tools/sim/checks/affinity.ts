/**
 * Checks rule L13: a node stops a service that runs against its `hard_affinity` or
 * `hard_anti_affinity` within a time limit, even while faults last.
 */

import type {ServiceConfig} from '../../../config/types.ts';
import type {NodeName, ServiceName} from '../../../base/common/ids.ts';
import {isDown} from '../../../state/reports.ts';
import type {Observer, Turn} from '../observer.ts';
import {noteJudged} from './coverage.ts';
import type {Ledger} from './ledger.ts';
import * as duties from './duties.ts';
import {isExcused, type Excuse} from './rule.ts';

export const misplaced: readonly Excuse<duties.AtService>[] = [
  ...duties.unable,
  duties.oldFiles,
  {
    when:
      'A service that is named in `hard_affinity` is STOP_FAILED on the node, so it may still be ' +
      'running there.',
    covers: ({ledger, node, service}) =>
      service.placement.hardAffinity.some(
        (one) => ledger.state(node, one)?.state === 'STOP_FAILED',
      ),
  },
];

export class Affinity implements Observer {
  readonly #ledger: Ledger;

  constructor(ledger: Ledger) {
    this.#ledger = ledger;
  }

  onDecision({node, effects}: Turn): void {
    const ledger = this.#ledger;
    for (const name of duties.stoppedFor('affinity', effects)) {
      const {services} = ledger.world.configured(node).config;
      const service = services.find((one) => one.name === name);
      if (service === undefined || isExcused(misplaced, {ledger, node, service})) continue;
      noteJudged('L13');
    }
  }

  duties(): readonly duties.Duty[] {
    const ledger = this.#ledger;
    const text = 'the service still runs against its affinity';
    return ledger.world.nodes.flatMap((node) =>
      ledger.world
        .configured(node)
        .config.services.filter((service) => mustStop(ledger, node, service))
        .filter((service) => !isExcused(misplaced, {ledger, node, service}))
        .map(({name}): duties.Duty => ({rule: 'L13', node, service: name, text})),
    );
  }
}

function mustStop(ledger: Ledger, node: NodeName, {name, placement}: ServiceConfig): boolean {
  const runs = (service: ServiceName, on: NodeName): boolean =>
    ledger.state(on, service)?.state === 'STARTED';
  const {world} = ledger;
  const hasAffinity = placement.hardAffinity.length + placement.hardAntiAffinity.length > 0;
  if (!hasAffinity || world.daemon(node)?.paused !== false || !runs(name, node)) return false;
  const heard = world.nodes.filter((other) => other !== node && ledger.contactMs(node, other) > 0);
  const isBeside = (friend: ServiceName): boolean =>
    runs(friend, node) || ledger.state(node, friend)?.state === 'FROZEN_START';
  return (
    placement.hardAntiAffinity.some((foe) => runs(foe, node)) ||
    placement.hardAffinity.some(
      (friend) =>
        isDown(ledger.state(node, friend)?.state) ||
        (!isBeside(friend) && heard.some((other) => runs(friend, other))),
    )
  );
}
