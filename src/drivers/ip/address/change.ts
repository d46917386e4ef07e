/**
 * Adds and removes one address: by a request to the kernel where that is possible, else with a
 * program. The log has the same command for both.
 */

import type {KnownPlacement} from '../../../base/os/parts/network.ts';
import {system} from '../../../base/os/system.ts';
import {call, done, failed, outcomeOf, refused, type Caller, type Untimed} from '../../kit.ts';
import type {Held, Interface} from '../../kit/network/interfaces.ts';
import {addressTable} from '../../kit/network/read-interfaces.ts';
import {removalOf, type Removal} from './removal.ts';

export async function addAddress(
  act: Caller,
  {index}: Interface,
  place: KnownPlacement,
): Promise<Untimed> {
  const argv = system.network.addCommand(place);
  const kernel = await addressTable();
  if (kernel === null || index === null) return byProgram(act, 'start', {argv});
  return byKernel(act, argv, () => kernel.add(index, place));
}

export async function removeHeld(act: Caller, found: Held): Promise<Untimed> {
  const removal = await removalOf(found, act.context.log);
  const kernel = await addressTable();
  const {index} = found.at;
  if (kernel === null || index === null || removal.input !== undefined) {
    return byProgram(act, 'stop', removal);
  }
  return byKernel(act, removal.argv, () => kernel.delete(index, found.held));
}

/** The request is over when it returns, so no later daemon has to find a record of it. */
function byKernel({context}: Caller, argv: readonly string[], ask: () => string | null): Untimed {
  const command = argv.join(' ');
  if (context.signal.aborted) return refused(`${command}: cancelled before it began`, 'cancelled');
  context.log(command);
  const fault = ask();
  if (fault === null) return done(`${command}: confirmed by the kernel`);
  context.log(`the kernel refused it: ${fault}`);
  return failed(`${command}: the kernel refused it: ${fault}`);
}

async function byProgram(act: Caller, action: 'start' | 'stop', what: Removal): Promise<Untimed> {
  const result = await call({...act, action, ...what});
  return outcomeOf(what.argv.join(' '), result);
}
