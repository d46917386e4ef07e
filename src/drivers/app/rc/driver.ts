/**
 * The driver for FreeBSD rc.d services, called through service(8). It uses `onestart`, `onestop`
 * and `onestatus`, which work even if the service is not enabled in rc.conf. The service should not
 * be enabled there, or it would start on every node at boot.
 */

import type {RcResource} from './type.ts';
import type {Driver, DriverContext, ProbeOutcome, StepOutcome} from '../../../failover/types.ts';
import {call, type DriverHost} from '../../kit/call.ts';
import {outcomeOf, sentence} from '../../kit/outcome.ts';
import {answer, lastActionCounts, unverifiable, verdictOf} from '../../kit/verdict.ts';
import type {Readiness} from '../../../base/common/readiness.ts';
import {notReady, ready, unknown} from '../../kit/ready/answers.ts';
import {withTools} from '../../kit/ready/programs.ts';
import {unlessProvided} from '../../kit/ready/provided.ts';

interface Order {
  readonly host: DriverHost;
  readonly resource: RcResource;
  readonly context: DriverContext;
}

export function createRcDriver(host: DriverHost): Driver<RcResource> {
  return {
    type: 'app.rc',
    label: ({service}) => service,
    describe: ({service}, action) => [`service ${service} one${action}`],
    probe: (resource, context) => probe({host, resource, context}),
    ready: (resource, context) => scriptReady({host, resource, context}),
    start: (resource, context) => act({host, resource, context}, 'start'),
    stop: (resource, context) => act({host, resource, context}, 'stop'),
  };
}

async function act(order: Order, action: 'start' | 'stop'): Promise<StepOutcome> {
  const {service} = order.resource;
  const result = await call({...order, action, argv: [program(order), service, `one${action}`]});
  const {deadlineMs} = order.context;
  return outcomeOf({program: `service ${service} one${action}`, result, deadlineMs});
}

/**
 * Runs `onestatus`. Exit code 1 means down. But if the script does not exist or has no status
 * command, the state is unknown.
 */
async function probe(order: Order): Promise<ProbeOutcome> {
  const {service} = order.resource;
  const argv = [program(order), service, 'onestatus'];
  const result = await call({...order, action: 'status', argv});
  const {deadlineMs} = order.context;
  const said = `${result.stdout}\n${result.stderr}`;
  if (/unknown directive/.test(said)) {
    return unverifiable(`${service} has no status command; ${lastActionCounts}`);
  }
  const verdict = verdictOf({program: `service ${service}`, result, deadlineMs, table: 'lsb'});
  if (!absentPattern.test(said)) return verdict;
  return answer('unknown', verdict.detail);
}

const absentPattern = /does not exist in \S*rc\.d/;

/** Only service(8) knows all folders in which the script may be. */
function scriptReady(order: Order): Promise<Readiness> {
  const {service} = order.resource;
  return withTools(order, [program(order)], async () => {
    const argv = [program(order), service, 'onestatus'];
    const result = await call({...order, action: 'status', argv});
    const {deadlineMs} = order.context;
    if (result.kind !== 'exited')
      return unknown(sentence({program: 'service', result, deadlineMs}));
    const isAbsent = absentPattern.test(`${result.stdout}\n${result.stderr}`);
    if (isAbsent) return unlessProvided(order, notReady(`there is no rc.d script ${service}`));
    return ready(`the rc.d script ${service} is there`);
  });
}

function program({host}: Order): string {
  return host.service ?? 'service';
}
