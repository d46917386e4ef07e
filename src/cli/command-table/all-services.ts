/**
 * Runs a command for one of OpenSVC's predefined groups of services. For example, `allupservices`
 * are the services that run on this node, and `allprimaryservices` are those that list this node
 * first in `nodes`. With `--node`, that node takes the place of this one. If the command fails for
 * one service, it still runs for the others. After Ctrl-C it does not.
 */

import {exitCodes} from '../../base/common/exit-codes.ts';
import type {ServiceView} from '../../state/view-services.ts';
import {printable} from '../../operator/status/text.ts';
import {askView, nodeFlag} from '../ask-daemon/ask.ts';
import type {Invocation, Verb} from '../command-line/invocation.ts';
import {needDaemon} from '../ask-daemon/need-daemon.ts';

type Takes = (service: ServiceView, node: string) => boolean;

const runsOn: Takes = ({instances}, node) =>
  instances.some(
    (one) => one.node === node && (one.state === 'STARTED' || one.state === 'FROZEN_START'),
  );
const isPrimary: Takes = ({nodes}, node) => nodes[0] === node;

const catchAll: Readonly<Record<string, Takes>> = {
  allservices: () => true,
  allupservices: runsOn,
  alldownservices: (service, node) => !runsOn(service, node),
  allprimaryservices: isPrimary,
  allsecondaryservices: (service, node) => !isPrimary(service, node),
};

/**
 * Runs the command for each service in the group. Returns the exit code of the first failure, or 0.
 */
export async function runForAll(invocation: Invocation, verb: Verb): Promise<number> {
  const [name = ''] = invocation.operands;
  const local = {...invocation, flags: {...invocation.flags, node: undefined}};
  const seen = await needDaemon(invocation, () => askView(local, null));
  if (typeof seen === 'number') return seen;
  const node = nodeFlag(invocation) ?? seen.node;
  const meant = seen.services.filter((service) => catchAll[name]!(service, node));
  if (meant.length === 0) {
    invocation.world.stderr.write(
      `ha: ${printable(name)}: this selector does not match any service on ${printable(node)}\n`,
    );
    return exitCodes.noSuch;
  }
  const names = meant.map((service) => service.name);
  return runInTurn(invocation, verb, names);
}

async function runInTurn(
  invocation: Invocation,
  verb: Verb,
  names: readonly string[],
): Promise<number> {
  const [, ...rest] = invocation.operands;
  const interrupt = new AbortController();
  // A command takes Ctrl-C only for the end of its own wait.
  const onInterrupt = (listener: () => void): (() => void) =>
    invocation.world.onInterrupt(() => {
      interrupt.abort();
      listener();
    });
  const world = {...invocation.world, onInterrupt};
  let exit: number = exitCodes.done;
  for (const [index, name] of names.entries()) {
    if (interrupt.signal.aborted) {
      const left = names.slice(index).map(printable).join(', ');
      world.stderr.write(`ha: interrupted, so nothing was done for: ${left}\n`);
      return exitCodes.failed;
    }
    const ended = await verb({...invocation, world, operands: [name, ...rest]});
    if (exit === exitCodes.done) exit = ended;
  }
  return exit;
}
