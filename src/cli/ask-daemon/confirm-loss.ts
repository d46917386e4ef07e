/**
 * Shows which data would be lost if a service started on a given node, and asks for a confirmation.
 */

import type {DaemonView} from '../../operator/control/daemon-view.ts';
import type {CopyState, ServiceView} from '../../state/view-services.ts';
import {formatAge} from '../../base/common/duration.ts';
import {exitCodes} from '../../base/common/exit-codes.ts';
import type {NodeName} from '../../base/common/ids.ts';
import {acceptedCharsMax} from '../../operator/control/text-limits.ts';
import {copyOn, copySentences, lossSentences} from '../../operator/status/copy-states.ts';
import {isPresent} from '../../operator/status/model.ts';
import {printable, printableLines} from '../../operator/status/text.ts';
import type {Invocation} from '../command-line/invocation.ts';
import {ask, askPart, explainFailure, viewOf} from './ask.ts';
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

/** A start on one node. */
export interface Start {
  readonly view: DaemonView;
  readonly service: ServiceView;
  readonly node: NodeName;
}

export interface Consent {
  /** What the operator was shown. */
  readonly loss: readonly string[];
  /** Absent if nothing is lost, or if the daemon of that node could not read it. */
  readonly accepted?: string;
}

/** The state of all copies, and what the start may lose. Empty if it loses nothing. */
export function copyLoss({view, service, node}: Start): readonly string[] {
  const loss = service.owner === null ? lossSentences(view, service, node) : [];
  return loss.length === 0 ? [] : [...copySentences(view, service), ...loss];
}

/**
 * Shows which data a forced start may lose, and asks. A start at the other site asks even if none
 * is lost. Returns an exit code if the start must not go on.
 */
export async function confirmLoss(invocation: Invocation, start: Start): Promise<Consent | number> {
  const {view, service, node} = start;
  const {flags, world} = invocation;
  const copy = copyOn(service, node);
  const isAcross = changesSite(service, node);
  if (!isAcross && copy?.word === 'complete') return {loss: []};
  const listed = await listedLoss(invocation, start);
  if (typeof listed === 'number') return listed;
  const loss = [...copyLoss(start), ...listed, ...(isAcross ? siteLoss(start) : [])];
  if (loss.length === 0 && !isAcross) return {loss};
  if (loss.length > 0) world.stderr.write(`${printableLines(loss.join('\n'))}\n`);
  // Scripts have never needed --yes for a copy that follows each write. They do if it is not the
  // best one that can be had.
  const isBest = copy?.newer.length === 0 && copy.uncompared.length === 0;
  const isScript = !world.canAsk || flags['json'] === true;
  if (!isScript || !isBest || isAcross || listed.length > 0) {
    const warning = warningOf(start, loss);
    const refused = await confirm(invocation, {flag: 'yes', warning});
    if (refused !== null) return refused;
  }
  if (loss.length === 0 || flags['dry-run'] === true) return {loss};
  const now = copy && (await copyNow(invocation, start));
  if (now === undefined) return {loss};
  const known = [...(copy?.newer ?? []), ...(copy?.uncompared ?? [])];
  const [better] = now.newer.filter((other) => !known.includes(other));
  if (better !== undefined) {
    const refusal = `nothing was done, because ${better} now has a newer replica.`;
    const text = `${refusal} To start on that node`;
    world.stderr.write(`ha: refused: ${text}: ha start ${service.name} --node ${better} --force\n`);
    return exitCodes.unsafe;
  }
  const accepted = [...lossSentences(view, service, node), ...listed].join(' ');
  return {loss, accepted: printable(accepted.replaceAll('\n', ' ')).slice(0, acceptedCharsMax)};
}

function warningOf({service, node}: Start, loss: readonly string[]): string {
  const what = `This starts ${service.name} on ${node}`;
  if (!changesSite(service, node)) {
    return `${what}, using that node's replica. The data listed above may be lost.`;
  }
  const site = service.drpnodes?.includes(node) === true ? 'its disaster site' : 'its main site';
  return `${what} at ${site}, using that node's data${loss.length > 0 ? ': see above' : ''}.`;
}

/** What the node itself says after the question, during which another one may have come back. */
async function copyNow(
  invocation: Invocation,
  {view, service: {name}, node}: Start,
): Promise<CopyState | undefined> {
  const question = {node: node === view.node ? null : node, about: name, withChecks: true};
  const answer = await askPart(invocation, question);
  const service = (answer.ok ? viewOf(answer.value) : null)?.services.find(
    (one) => one.name === name,
  );
  return service && copyOn(service, node);
}

function siteLoss({view, service, node}: Start): readonly string[] {
  const {name, nodes, drpnodes = []} = service;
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
  return [
    ...ages.map((text) => `replica on ${node} of ${text}`),
    ...silent.map(
      (other) =>
        `${other} is unreachable, so any data that exists only on ${other} will be missing ` +
        `on ${node}`,
    ),
  ];
}

/** What the `sync#` resources say about the loss. Returns an exit code if they can not be asked. */
async function listedLoss(
  invocation: Invocation,
  {service: {name}, node}: Start,
): Promise<readonly string[] | number> {
  const question = {op: 'sync', node, service: name, verb: 'verify', rid: null} as const;
  const how = {force: true, dryRun: true} as const;
  const answer = await ask(invocation, {...question, ...how}, {silenceMs: lossMs});
  if (!answer.ok) return explainFailure(invocation, answer.error);
  const {exit, text} = answer.value;
  if (exit === exitCodes.noSuch) return [];
  if (exit === exitCodes.done) return [text];
  invocation.world.stderr.write(`${printableLines(text)}\n`);
  return exit;
}
