/**
 * Checks that the provider has moved a service's addresses after a start or a switchover. The
 * daemon lets a start succeed without that, because it keeps repeating the claim, but the operator
 * must not be told that all is well.
 */

import {setTimeout as sleep} from 'node:timers/promises';
import {exitCodes} from '../../base/common/exit-codes.ts';
import type {NodeName} from '../../base/common/ids.ts';
import {Deadline} from '../../base/os/deadline.ts';
import type {DaemonView} from '../../operator/control/daemon-view.ts';
import {isPresent} from '../../operator/status/model.ts';
import type {ServiceView} from '../../state/view-services.ts';
import type {Invocation} from '../command-line/invocation.ts';
import {askPart, viewOf} from './ask.ts';

export interface Claimants {
  readonly service: string;
  /** The reachable nodes on which the service may run. */
  readonly nodes: readonly NodeName[];
}

interface Verdict {
  readonly node: NodeName | null;
  readonly exit: number;
  readonly text: string;
}

const askMs = 5_000;
const pauseMs = 250;
/** The daemon ends a claim after a minute, so a claim has a result by this time, ms. */
const waitMsMax = 70_000;

/** Returns nothing for a service without a claimed address. */
export function claimantsOf(view: DaemonView, {name, nodes, drpnodes = []}: ServiceView) {
  if (view.resources?.[name]?.some(({claim}) => claim !== undefined) !== true) return {};
  const present = view.nodes.filter(isPresent).map((one) => one.name);
  const asked = present.filter((node) => nodes.includes(node) || drpnodes.includes(node));
  return {claimants: {service: name, nodes: asked}};
}

/** Returns null if there is nothing to report. `signal` ends the wait for a pending claim. */
export async function awaitClaims(
  invocation: Invocation,
  claimants: Claimants,
  signal: AbortSignal,
): Promise<Verdict | null> {
  const deadline = Deadline.in(waitMsMax);
  for (;;) {
    const verdict = await judge(invocation, claimants);
    if (verdict?.exit !== exitCodes.running || deadline.isOver || signal.aborted) return verdict;
    await sleep(pauseMs);
  }
}

async function judge(invocation: Invocation, {service, nodes}: Claimants): Promise<Verdict | null> {
  const views = await Promise.all(
    nodes.map(async (node) => {
      const signal = AbortSignal.timeout(askMs);
      const answer = await askPart(invocation, {node, about: service}, {signal});
      return answer.ok ? viewOf(answer.value) : null;
    }),
  );
  const claims = nodes.flatMap((node, at) =>
    (views[at]?.resources?.[service] ?? []).flatMap(({claim, address, optional}) =>
      claim === undefined || claim.state === 'none' || optional ? [] : [{node, address, ...claim}],
    ),
  );
  const follow = `Follow it with: ha status ${service}`;
  const failed = claims.find((one) => one.state === 'failed');
  if (failed !== undefined) {
    const {node, address, detail} = failed;
    const text =
      `${service} runs on ${node}, but clients may not reach it, because the claim of ${address} ` +
      `has failed: ${detail}\n   ${node} keeps repeating the claim. ${follow}`;
    return {node, exit: exitCodes.failed, text};
  }
  const pending = claims.find(({state}) => state === 'pending');
  if (pending !== undefined) {
    const {node, address} = pending;
    const unconfirmed = `the provider has not yet confirmed that it routes ${address} to ${node}`;
    const text = `${unconfirmed}. ${follow}`;
    return {node, exit: exitCodes.running, text};
  }
  const silent = nodes.find((_, at) => views[at] === null);
  if (claims.length > 0 || silent === undefined) return null;
  const text = `not verified, because ${silent} did not answer. On that node, run: ha status`;
  return {node: silent, exit: exitCodes.done, text};
}
