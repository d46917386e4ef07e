/** What copies on a schedule answer when they are asked whether they are ready. */

import {copyReadiness, type LastRun} from '../../base/common/copy-readiness.ts';
import {copyReceivers} from '../../base/common/copy-receivers.ts';
import type {NodeName} from '../../base/common/ids.ts';
import type {CopyOrigin} from '../../base/common/readiness.ts';
import type {DriverContext, DriverHost, Readiness} from '../kit.ts';
import {lastRunOf} from '../kit/last-run.ts';
import type {CopyBase} from './config/copy.ts';

/** One resource with a scheduled copy, on one node. */
export interface Scheduled {
  readonly host: Pick<DriverHost, 'node' | 'lastRun' | 'copied'>;
  readonly resource: CopyBase;
  readonly context: Pick<DriverContext, 'service'>;
}

/** The last run, if it was on another node that sends its data here. Otherwise null. */
export function senderOf({host, resource: {targets}, context}: Scheduled): LastRun | null {
  const run = lastRunOf(host, context);
  if (run === null) return null;
  return copyReceivers(context.service, {targets, from: run.node}).includes(host.node) ? run : null;
}

/** Call this when the last transfer of a stop has arrived on `to`. */
export function reportCopied(
  {host, resource: {rid}, context: {service}}: Scheduled,
  to: NodeName,
): void {
  host.copied?.({service: (service.current ?? service).name, rid, to});
}

/** The answer where `senderOf` is null, so that no data is expected here. */
export function withoutSender({host, context}: Scheduled): Readiness {
  const writer = lastRunOf(host, context)?.node;
  if (writer === host.node) return copyReadiness({writer, isWhole: true, lacks: {}}, 'flowing');
  const detail =
    writer === undefined ? 'it has not run yet' : `${writer} does not replicate to this node`;
  return {word: 'n/a', detail};
}

/** What a scheduled copy has. */
export type Held =
  | {readonly kind: 'never-whole'}
  /** The service has written here, and has then run elsewhere without those writes. */
  | {readonly kind: 'diverged'}
  /** It has the writes up to `asOfMs`, and all writes of the epoch `final`, if these are known. */
  | {readonly kind: 'whole'; readonly asOfMs: number | null; readonly final: number | null};

export function scheduledReadiness(
  {resource, context}: Scheduled,
  run: LastRun,
  held: Held,
  why?: string,
): Readiness {
  const verb = held.kind === 'diverged' ? 'resync' : 'update';
  const how = `--rid ${resource.rid}${verb === 'resync' ? ' --dry-run' : ''} --node ${run.node}`;
  const notes = {remedy: `ha sync ${verb} ${context.service.name} ${how}`, ...(why && {why})};
  return copyReadiness(originOf(run, held), {allowedMs: resource.maxDelayMs}, notes);
}

function originOf({node: writer, epoch, upMs}: LastRun, held: Held): CopyOrigin {
  if (held.kind === 'never-whole') return {writer, isWhole: false, lacks: null};
  if (held.kind === 'diverged') return {writer, isWhole: true, lacks: null, isDiverged: true};
  if (upMs === null && held.final === epoch) return {writer, isWhole: true, lacks: {}};
  // After the clock was set back, a copy must not look younger than it is.
  const ms = held.asOfMs === null ? null : Math.max(1, Math.abs(Date.now() - held.asOfMs));
  return {writer, isWhole: true, lacks: ms === null ? null : {ms}};
}

/** Says why a start is refused on a copy that was never whole. */
export function neverWholeText(
  what: string,
  {host, resource, context}: Scheduled,
  from: NodeName,
): string {
  const {name} = context.service;
  return (
    `${what} on ${host.node} has never received a complete copy from ${from}. To keep all ` +
    `data, let ${name} run on ${from}, and run there: ` +
    `ha sync update ${name} --rid ${resource.rid}. To continue without that data, run: ` +
    `ha start ${name} --node ${host.node} --force`
  );
}

/** Adds to a readiness result that only an operator may accept the loss. */
export function byOrder(found: Readiness, autoTakeover: boolean): Readiness {
  if (autoTakeover || found.word !== 'ready' || found.copy?.lacks?.ms === undefined) return found;
  return {...found, detail: `${found.detail}, so it needs "ha start --force"`};
}
