/**
 * Shows which data would be lost if a service started on a given node, and asks for a confirmation.
 */

import type {DaemonView} from '../../operator/control/daemon-view.ts';
import type {ServiceView} from '../../state/view.ts';
import {formatAge} from '../../base/common/duration.ts';
import {exitCodes} from '../../base/common/exit-codes.ts';
import type {NodeName} from '../../base/common/ids.ts';
import {isPresent} from '../../operator/status/model.ts';
import {printableLines} from '../../operator/status/text.ts';
import type {Invocation} from '../command-line/invocation.ts';
import {ask, explainFailure} from './ask.ts';
import {confirm} from './confirm.ts';

/**
 * How long to wait for the list of data that would be lost, ms. The daemon may have to ask storage
 * arrays for it.
 */
const lossMs = 120_000;

/**
 * True if starting the service on `node` would move it between the main site and the disaster site.
 * That is, the service is down now, and it last ran at the site that `node` is not in.
 */
export function changesSite(service: ServiceView, node: NodeName): boolean {
  const {drpnodes = [], instances, owner} = service;
  if (drpnodes.length === 0 || owner !== null) return false;
  const last = instances.find((instance) => instance.owner)?.node;
  const wasThere = last !== undefined && drpnodes.includes(last);
  return drpnodes.includes(node) !== wasThere;
}

/**
 * Shows which data a forced start would lose, and asks for confirmation. Returns null if the start
 * may continue, otherwise an exit code.
 */
export async function confirmLoss(
  invocation: Invocation,
  service: ServiceView,
  node: NodeName,
): Promise<number | null> {
  const exit = await showLoss(invocation, service, node);
  // Here `noSuch` means that the service has no replicas, so a start can not lose any data.
  if (exit === exitCodes.noSuch) return null;
  if (exit !== exitCodes.done) return exit;
  const warning =
    `This starts ${service.name} on ${node}, ` +
    "using that node's replica. The data listed above will be lost.";
  return confirm(invocation, {flag: 'yes', warning});
}

/**
 * Asks for a confirmation before a start at the other site, even if no data would be lost. Returns
 * null if the start may continue, otherwise an exit code.
 */
export async function confirmSite(
  invocation: Invocation,
  {view, service}: {readonly view: DaemonView; readonly service: ServiceView},
  node: NodeName,
): Promise<number | null> {
  const {name, nodes, drpnodes = []} = service;
  const exit = await showLoss(invocation, service, node);
  if (exit !== exitCodes.done && exit !== exitCodes.noSuch) return exit;
  const ages = (view.copies ?? [])
    .filter((copy) => copy.service === name && !copy.disabled)
    .flatMap(({rid, lags = []}) => lags.map((lag) => ({rid, ...lag})))
    .filter((lag) => lag.node === node)
    .map(({rid, ageMs}) => `${rid}: ${ageMs === null ? 'no copy' : `${formatAge(ageMs)} old`}`);
  const isThere = drpnodes.includes(node);
  const silent = nodes.filter((other) => {
    const seen = view.nodes.find((one) => one.name === other);
    return drpnodes.includes(other) !== isThere && seen !== undefined && !isPresent(seen);
  });
  const lines = [
    ...ages.map((text) => `replica on ${node} of ${text}`),
    ...silent.map(
      (other) =>
        `${other} does not answer: any data that exists ` +
        `only on ${other} will be missing on ${node}`,
    ),
  ];
  if (lines.length > 0) invocation.world.stderr.write(`${printableLines(lines.join('\n'))}\n`);
  const site = isThere ? 'its disaster site' : 'its main site';
  const what = `This starts ${name} on ${node} at ${site}, using that node's data`;
  const warning = exit === exitCodes.done || lines.length > 0 ? `${what}: see above.` : `${what}.`;
  return confirm(invocation, {flag: 'yes', warning});
}

/**
 * Asks the daemon what would be lost, and prints the answer. Returns the exit code, which is
 * `noSuch` if the service has no copies.
 */
async function showLoss(
  invocation: Invocation,
  {name}: ServiceView,
  node: NodeName,
): Promise<number> {
  const question = {op: 'sync', node, service: name, verb: 'verify', rid: null} as const;
  const how = {force: true, dryRun: true} as const;
  const answer = await ask(invocation, {...question, ...how}, {silenceMs: lossMs});
  if (!answer.ok) return explainFailure(invocation, answer.error);
  const {exit, text} = answer.value;
  if (exit !== exitCodes.noSuch) invocation.world.stderr.write(`${printableLines(text)}\n`);
  return exit;
}
