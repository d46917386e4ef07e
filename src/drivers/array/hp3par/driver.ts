/**
 * The driver for `[sync#N]` with `type = hp3par`. A start makes the volumes on this node's array
 * writable if they are not. A stop does not change the replication. The replication status is
 * shown, but it does not decide whether the service is up.
 */

import {groupIn} from '../rules/find-group.ts';
import {reconcile} from '../io/reconcile.ts';
import {roundMs} from '../io/array-questions.ts';
import {createArrayPool, type ArrayPool} from '../io/array-pool.ts';
import {copyCommand} from '../rules/copy-commands.ts';
import type {CopyIntent, GroupSight} from '../rules/copy-types.ts';
import {judgeCopy} from '../rules/judge-copy.ts';
import {groupReadiness} from '../rules/ready-copy.ts';
import type {Hp3parResource} from './type.ts';
import type {ReadyContext} from '../../../failover/types.ts';
import {proofNeeded, proofRank} from '../../../base/common/proof.ts';
import {actOf, answer, defineDriver, done, timed} from '../../kit.ts';
import type {Act, ActContext, DefinedDriver, DriverContext, DriverHost} from '../../kit.ts';
import type {ProbeOutcome, Readiness, StepOutcome, Untimed} from '../../kit.ts';
import {lastRunOf} from '../../kit/last-run.ts';

/** A request from `ha sync`. */
export interface CopyRun {
  /**
   * The requested action. The value `'start'` is always a dry run: it shows what would happen if
   * the service were started.
   */
  readonly intent: CopyIntent;
  readonly scheduled: boolean;
  readonly dryRun: boolean;
}

export interface CopyDriver extends DefinedDriver<Hp3parResource> {
  run(resource: Hp3parResource, context: DriverContext, how: CopyRun): Promise<StepOutcome>;
  close(): void;
}

export interface CopyHost extends Pick<DriverHost, 'lastRun'> {
  readonly pool: ArrayPool;
  readonly wallMs?: () => number;
  readonly pauseMs?: number;
}

export function createHp3parDriver(given: DriverHost & Partial<CopyHost>): CopyDriver {
  const pool = given.pool ?? createArrayPool({find: given.findArray ?? (() => null)});
  const host = {...given, pool};
  const driver = defineDriver<Hp3parResource>(host, {
    type: 'sync.hp3par',
    label: ({mode, here}) => `hp3par ${mode} ${here.group}`,
    describe,

    probe: ({resource, context}) => probe(host, resource, context),
    ready: ({resource, context}) => ready(host, resource, context),
    start: (act) => bring(host, act, {intent: 'start', scheduled: false, dryRun: false}),
    stop: async () => done('replication continues'),
  });
  return {
    ...driver,
    close: () => pool.close(),
    run: (resource, context, how) => {
      const dryRun = how.dryRun || how.intent === 'start';
      return timed(() => bring(host, actOf(host, resource, context), {...how, dryRun}));
    },
  };
}

function describe({here, others}: Hp3parResource, action: 'start' | 'stop'): readonly string[] {
  if (action === 'stop') return [];
  const line = (kind: 'reverse' | 'failover'): string =>
    copyCommand(kind, 'local', here.group).words.join(' ');
  const stops = others.map(({array, group}) => {
    const words = copyCommand('stop', 'remote', group).words.join(' ');
    return `# on ${array}, before the next command: ${words}`;
  });
  return [
    `# no command is run if the role of ${here.group} on ${here.array} is Primary`,
    '# if the role is not Primary, and the arrays are connected:',
    ...stops,
    line('reverse'),
    '# only with --force, if the role is not Primary and the arrays are split: ' + line('failover'),
  ];
}

/** An answer of the array that is at most `maxAgeMs` old is used again. */
async function look(
  {pool}: CopyHost,
  {here, others}: Hp3parResource,
  {signal, deadline, service}: ActContext,
  maxAgeMs: number,
): Promise<GroupSight> {
  const array = pool.get(here.array, {service: service.name, group: here.group});
  const late = deadline.signal(signal);
  const read =
    array === null
      ? ({ok: false, error: `cluster.conf has no section [array#${here.array}]`} as const)
      : await array.groups(maxAgeMs, late);
  return groupIn(read, {name: here.group, targets: others.map((one) => one.array)});
}

async function probe(
  host: CopyHost,
  resource: Hp3parResource,
  context: ActContext,
): Promise<ProbeOutcome> {
  const {here, mode, delayMs} = resource;
  const {state, lines} = judgeCopy(
    await look(host, resource, context, roundMs),
    {array: here.array, group: here.group, mode, delayMs},
    (host.wallMs ?? Date.now)(),
  );
  return answer(state === 'warn' ? 'unknown' : state, lines.join('; '));
}

/** Asks only the array of this node, and shares the answer with the probes of all services. */
async function ready(
  host: CopyHost,
  resource: Hp3parResource,
  context: ActContext<ReadyContext>,
): Promise<Readiness> {
  const {name, readyMs = roundMs} = context.service;
  const sight = await look(host, resource, context, context.isForMove ? 0 : readyMs);
  const nowMs = (host.wallMs ?? Date.now)();
  return groupReadiness(sight, {...resource, service: name, run: lastRunOf(host, context), nowMs});
}

async function bring(
  host: CopyHost,
  {resource, context}: Act<Hp3parResource>,
  {intent, scheduled, dryRun}: CopyRun,
): Promise<Untimed> {
  const {here, others, autoTakeover, forceSync: finalSync} = resource;
  const {deadline, signal, log, service} = context;
  const {kind, detail, untouched} = await reconcile({
    order: {
      intent,
      service: service.name,
      scheduled,
      here,
      others,
      autoTakeover,
      finalSync,
      forced: intent === 'start' && context.forced === true,
    },
    arrays: ({array, group}) => host.pool.get(array, {service: service.name, group}),
    wallMs: host.wallMs ?? Date.now,
    deadlineMs: deadline.leftMs,
    signal,
    log,
    dryRun,
    ...(host.pauseMs === undefined ? {} : {pauseMs: host.pauseMs}),
    ...(intent === 'start' && !dryRun
      ? {forbids: ({words}) => lacksProof(context, words.join(' '))}
      : {}),
  });
  return {kind, detail, ...(untouched && kind !== 'done' ? {untouched} : {})};
}

/**
 * Checks whether a start is allowed to send the array command `line`, which takes the volumes away
 * from another node. This needs proof that the other node is off or was reset (P3), regardless of
 * the service's class. Returns an error message if that proof is missing, otherwise null.
 */
export function lacksProof({proof}: ActContext, line: string): string | null {
  if (proof !== undefined && proofRank(proof) >= proofRank(proofNeeded.data)) return null;
  const has = proof === undefined ? 'there is none' : 'this start has only a weaker guarantee';
  const needs = 'this command needs confirmation that the other node is powered off or was reset';
  return `"${line}" was not run: ${needs}, but ${has}`;
}
