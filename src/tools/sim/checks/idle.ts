/**
 * Rule L7: a service that is stopped on all nodes must be started soon by one that hears the others
 * well, even while other parts of the cluster have faults.
 */

import type {ServiceConfig} from '../../../config/types.ts';
import type {NodeName} from '../../../base/common/ids.ts';
import type {Contact} from './contact.ts';
import * as duties from './duties.ts';
import type {Ledger} from './ledger.ts';
import {flexService, isExcused, type Excuse} from './rule.ts';
import {activeStates} from '../../../base/common/words.ts';

type Idler = duties.AtService & {readonly contact: Contact};

export const idleExcuses: readonly Excuse<Idler>[] = [
  duties.notAutomatic,
  duties.tied,
  flexService,
  duties.noInstance,
  duties.unclearProbe,
  ...duties.unable,
  duties.drained,
  {
    when: 'The node is at the disaster recovery site, or the service last ran at that site.',
    covers: ({ledger, node, service: {name, drpnodes}}) =>
      drpnodes.some((one) => one === node || ledger.facts(one, name)?.owner === true),
  },
  {
    when: 'The service is START_FAILED on the node, and only `ha clear` can end that state.',
    covers: ({ledger, node, service: {name, retry, failureMemoryMs}}) =>
      ledger.state(node, name)?.state === 'START_FAILED' &&
      (ledger.facts(node, name)?.tries?.latched === true ||
        (retry === undefined && failureMemoryMs === 0)),
  },
  {
    when: 'A start has failed on the node, and the start script is still faulty.',
    covers: (idler) => hasFailed(idler) && duties.hasFaultyStart(idler),
  },
  {
    when: 'The service requires quorum, and the node cannot reach a majority of the nodes.',
    covers: ({ledger, contact, node, service: {serviceClass}}) => {
      const {quorum, nodes, timing} = ledger.world.config;
      if (quorum?.leaseMs == null || !['exclusive', 'data'].includes(serviceClass)) return false;
      const heard = nodes.filter(
        (other) => other === node || contact.contactMs(node, [other]) >= timing.deadMs,
      );
      return heard.length < quorum.needed;
    },
  },
  duties.unsettled,
];

export function idleDuties(ledger: Ledger, contact: Contact): readonly duties.Duty[] {
  const {world} = ledger;
  const resting = world.config.services.filter((service) =>
    world.nodes.every((node) => rests(ledger, node, service)),
  );
  return resting.flatMap((service) =>
    service.nodes.flatMap((node) => {
      const idler = {ledger, contact, node, service};
      const others = service.nodes.filter((other) => other !== node);
      const isHeard = contact.contactMs(node, others) >= world.config.timing.deadMs;
      if (!isHeard || isExcused(idleExcuses, idler)) return [];
      const why = world.daemon(node)!.engine.byName.get(service.name)?.waiting?.detail ?? '-';
      const text = `the service stays down, although this node could run it: ${why}`;
      return {rule: 'L7', node, service: service.name, text, limitMs: limitMs(idler)} as const;
    }),
  );
}

/** A node that is none of the service's may have a copy that was started by hand. */
function rests(ledger: Ledger, node: NodeName, {name, nodes}: ServiceConfig): boolean {
  const state = ledger.state(node, name)?.state;
  if (!nodes.includes(node)) return state === undefined || !activeStates.includes(state);
  return state === 'STOPPED' || state === 'START_READY' || state === 'START_FAILED';
}

function hasFailed({ledger, node, service: {name}}: Idler): boolean {
  const isFailed = ledger.state(node, name)?.state === 'START_FAILED';
  return isFailed || ledger.facts(node, name)?.tries !== undefined;
}

/**
 * In the worst case the node has lost its lease, and must hold a new one for four dead times. After
 * a failed start the longest retry delay and one more try are added. The choice of a primary may
 * wait for the whole start of an instance.
 */
function limitMs(idler: Idler): number {
  const {deadMs, graceMs} = idler.ledger.world.config.timing;
  const {resources, retry, failureMemoryMs} = idler.service;
  const tryMs = resources.reduce((sum, one) => sum + one.startMs + 2 * one.stopMs, 0);
  const retryMs = hasFailed(idler) ? tryMs + (retry?.retryDelayMaxMs ?? failureMemoryMs) : 0;
  const instances = resources.filter(({part}) => part === 'instance');
  return 4 * deadMs + 3 * graceMs + instances.reduce((sum, one) => sum + one.startMs, retryMs);
}
