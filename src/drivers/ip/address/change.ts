/**
 * Adds and removes one address: by a request to the kernel where that is possible, else with a
 * program. The log has the same command for both.
 */

import type {KnownPlacement} from '../../../base/os/parts/network.ts';
import {system} from '../../../base/os/system.ts';
import {call, withRest, type Call} from '../../kit/call.ts';
import {outcomeOf, refused, type Untimed} from '../../kit/outcome.ts';
import type {Held, Interface} from '../interfaces.ts';
import {kernelAddresses} from '../read-interfaces.ts';
import {removalOf, type Removal} from './removal.ts';

type Order = Pick<Call, 'host' | 'resource' | 'context'>;

export async function addAddress(
  order: Order,
  {index}: Interface,
  place: KnownPlacement,
): Promise<Untimed> {
  const argv = system.network.addCommand(place);
  const kernel = await kernelAddresses();
  if (kernel === null || index === null) return byProgram(order, 'start', {argv});
  return byKernel(order, argv, () => kernel.add(index, place));
}

export async function removeHeld(order: Order, found: Held): Promise<Untimed> {
  const sinceMs = performance.now();
  const removal = await removalOf(found, order.context.log);
  const kernel = await kernelAddresses();
  const {index} = found.at;
  if (kernel === null || index === null || removal.input !== undefined) {
    return byProgram({...order, context: withRest(order.context, sinceMs)}, 'stop', removal);
  }
  return byKernel(order, removal.argv, () => kernel.delete(index, found.held));
}

/** The request is over when it returns, so no later daemon has to find a record of it. */
function byKernel({context}: Order, argv: readonly string[], ask: () => string | null): Untimed {
  const command = argv.join(' ');
  if (context.signal.aborted) return refused(`${command}: cancelled before it began`, 'cancelled');
  context.log(command);
  const fault = ask();
  if (fault === null) return {kind: 'done', detail: `${command}: confirmed by the kernel`};
  context.log(`the kernel refused it: ${fault}`);
  return {kind: 'failed', detail: `${command}: the kernel refused it: ${fault}`};
}

async function byProgram(order: Order, action: 'start' | 'stop', what: Removal): Promise<Untimed> {
  const result = await call({...order, action, ...what});
  return outcomeOf({program: what.argv.join(' '), result, deadlineMs: order.context.deadlineMs});
}
