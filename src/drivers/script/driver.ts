/**
 * The driver for an OpenHA service script, which has the actions `start` and `stop`. An optional
 * check script runs before the start. Such a service can not be probed, unless the configuration
 * says that the script supports `status`.
 */

import type {ScriptResource} from './type.ts';
import type {Driver, DriverContext, ProbeOutcome, StepOutcome} from '../../failover/types.ts';
import {call, prepareCall, withRest, type DriverHost} from '../kit/call.ts';
import {outcomeOf} from '../kit/outcome.ts';
import {lastActionCounts, unverifiable, verdictOf} from '../kit/verdict.ts';
import {allOf} from '../kit/ready/answers.ts';
import {programReady} from '../kit/ready/programs.ts';

export function createScriptDriver(host: DriverHost): Driver<ScriptResource> {
  return {
    type: 'script',
    startsAgain: true,
    label: (resource) => resource.script,
    describe(resource, action) {
      const own = `${resource.script} ${action}`;
      return action === 'start' && resource.checkScript !== ''
        ? [`${resource.checkScript} start`, own]
        : [own];
    },
    prepare: ({script, checkScript}) => prepareCall(checkScript === '' ? script : checkScript),
    probe: (resource, context) => probe(host, {resource, context}),
    ready(resource, context) {
      const paths = [resource.script, resource.checkScript].filter((path) => path !== '');
      return allOf(...paths.map((path) => programReady({host, resource, context}, path)));
    },
    start: (resource, context) => start(host, {resource, context}),
    stop: (resource, context) => act(host, {resource, context}, 'stop'),
  };
}

interface Order {
  readonly resource: ScriptResource;
  readonly context: DriverContext;
}

async function start(host: DriverHost, order: Order): Promise<StepOutcome> {
  const sinceMs = performance.now();
  if (order.resource.checkScript !== '') {
    const refusal = await guard(host, order);
    if (refusal !== null) return refusal;
  }
  const context = withRest(order.context, sinceMs);
  const outcome = await act(host, {...order, context}, 'start');
  return {...outcome, durationMs: performance.now() - sinceMs};
}

/**
 * Runs the check script, which must not change anything. Returns null if the start may continue.
 */
async function guard(host: DriverHost, order: Order): Promise<StepOutcome | null> {
  const {resource, context} = order;
  const argv = [resource.checkScript, 'start'];
  const result = await call({host, resource, context, action: 'start', argv});
  const {deadlineMs} = context;
  const outcome = outcomeOf({program: resource.checkScript, result, deadlineMs});
  if (outcome.kind === 'done') return null;
  const detail = `the check script refused the start: ${outcome.detail}`;
  if (outcome.kind !== 'failed') return {...outcome, detail};
  return {...outcome, detail, untouched: true, ...(outcome.code === 'exited' && {code: 'vetoed'})};
}

async function act(host: DriverHost, order: Order, action: 'start' | 'stop'): Promise<StepOutcome> {
  const {resource, context} = order;
  const result = await call({host, ...order, action, argv: [resource.script, action]});
  return outcomeOf({program: resource.script, result, deadlineMs: context.deadlineMs});
}

async function probe(host: DriverHost, order: Order): Promise<ProbeOutcome> {
  const {resource, context} = order;
  if (resource.probe === 'none') {
    return unverifiable(`it has no status command (probe = none); ${lastActionCounts}`);
  }
  const result = await call({host, ...order, action: 'status', argv: [resource.script, 'status']});
  const {deadlineMs} = context;
  return verdictOf({program: `${resource.script} status`, result, deadlineMs, table: 'lsb'});
}
