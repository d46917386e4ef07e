/**
 * `ha dr failover` moves a service with its data to another node. If the active node answers, its
 * latest writes are replicated first. Otherwise the service starts from the replica as it is, and
 * the operator must accept the data loss.
 *
 * `ha dr failback` prepares the move back: it replicates the data from the node that now runs the
 * service to the other nodes.
 */

import type {DaemonView} from '../../operator/control/daemon-view.ts';
import type {ServiceView} from '../../state/view-services.ts';
import {exitCodes} from '../../base/common/exit-codes.ts';
import type {NodeName} from '../../base/common/ids.ts';
import {newestNode} from '../../operator/status/copy-states.ts';
import {isPresent} from '../../operator/status/model.ts';
import {askView, nodeFlag} from '../ask-daemon/ask.ts';
import {confirm} from '../ask-daemon/confirm.ts';
import {findService} from '../config/find-service.ts';
import type {Invocation} from '../command-line/invocation.ts';
import {needDaemon} from '../ask-daemon/need-daemon.ts';
import {misuse} from '../command-line/usage.ts';
import {start, switchOver} from './change.ts';
import {sync} from './sync.ts';

interface Seen {
  readonly view: DaemonView;
  readonly service: ServiceView;
}

async function look(invocation: Invocation, name: string): Promise<Seen | number> {
  const view = await needDaemon(invocation, () => askView(invocation, name, {withChecks: true}));
  if (typeof view === 'number') return view;
  const service = findService(invocation.world, view, name);
  return typeof service === 'number' ? service : {view, service};
}

/** Returns a copy of the invocation with other operands. `flags` adds or overrides options. */
function as(
  invocation: Invocation,
  operands: readonly string[],
  flags: Invocation['flags'] = {},
): Invocation {
  return {...invocation, operands, flags: {...invocation.flags, ...flags}};
}

/** Sends intermediate messages to stderr, so that stdout has only the result. */
function aside(invocation: Invocation): Invocation {
  const {world} = invocation;
  return {...invocation, world: {...world, stdout: world.stderr}};
}

/** Refuses a `--node` that is none of the nodes that would act. Returns the exit code, or null. */
function otherThanAsked(invocation: Invocation, acting: readonly string[]): number | null {
  const asked = nodeFlag(invocation);
  if (asked === null || acting.includes(asked)) return null;
  const text = `this would act on ${acting.join(' and ')}, but --node names ${asked}`;
  return misuse(invocation.world, invocation.command, text);
}

export async function failover(invocation: Invocation, name: string): Promise<number> {
  const seen = await look(invocation, name);
  if (typeof seen === 'number') return seen;
  const {view, service} = seen;
  const {owner} = service;
  const isThere = (node: NodeName): boolean =>
    view.nodes.some((one) => one.name === node && isPresent(one));
  const {to} = invocation.flags;
  const first = service.nodes.find((one) => one !== owner && isThere(one));
  const node = typeof to === 'string' ? to : first && newestNode(view, service, first);
  if (node === undefined) {
    invocation.world.stderr.write(`ha: no other node can start ${name} now\n`);
    return exitCodes.noProof;
  }
  const isDown = owner === null || !isThere(owner);
  const refused = otherThanAsked(invocation, isDown ? [node] : [owner, node]);
  if (refused !== null) return refused;
  if (isDown) {
    // No reachable node runs the service, so its latest changes can not be copied. Continue as a
    // forced `ha start`, which shows what data would be lost and asks for confirmation.
    return start(as(invocation, [name], {node, force: true}));
  }
  const {world} = invocation;
  world.stderr.write(
    `${name} runs on ${owner}. ` +
      `Its latest writes will be copied to ${node} before the move, so no data is lost\n`,
  );
  // Copy most of the data now, while the service still runs, to keep the downtime short.
  const copied = await sync(aside(as(invocation, ['update', name], {node: owner})));
  if (copied !== exitCodes.done && copied !== exitCodes.noSuch) return copied;
  return switchOver(as(invocation, [name], {node: owner, to: node}));
}

/**
 * Copies the service's data from the active node to its other nodes. Data that exists only on those
 * nodes is deleted.
 */
export async function failback(invocation: Invocation, name: string): Promise<number> {
  const seen = await look(invocation, name);
  if (typeof seen === 'number') return seen;
  const {owner} = seen.service;
  if (owner === null) {
    invocation.world.stderr.write(
      `ha: ${name} is not running anywhere, so ha does not know which node to copy the data ` +
        'from. First start the service on the node with the newest data.\n',
    );
    return exitCodes.unsafe;
  }
  const elsewhere = otherThanAsked(invocation, [owner]);
  if (elsewhere !== null) return elsewhere;
  const line = ['resync', name];
  const listed = await sync(aside(as(invocation, line, {'node': owner, 'dry-run': true})));
  if (listed !== exitCodes.done || invocation.flags['dry-run'] === true) return listed;
  const refused = await confirm(invocation, {
    flag: 'yes',
    warning:
      `This overwrites the replicas on the other nodes with ${owner}'s data. Data ` +
      'that only those nodes have will be deleted: see the list above.',
  });
  if (refused !== null) return refused;
  const done = await sync(as(invocation, line, {node: owner, force: true}));
  if (done === exitCodes.done) {
    invocation.world.stderr.write(
      `To move the service back, run: ha dr failover ${name} --to NODE\n`,
    );
  }
  return done;
}
