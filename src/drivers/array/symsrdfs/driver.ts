/**
 * `[sync#N]` with `type = symsrdfs`. A start makes the devices on this node's array writable if
 * they are not. A stop does not change replication. The replication status does not decide whether
 * the service is up.
 */

import {setTimeout as sleep} from 'node:timers/promises';
import {decideSrdf, type SrdfDecision} from '../rules/decide-srdf.ts';
import {srdfReadiness} from '../rules/ready-copy.ts';
import {judgeSrdf, readSrdf, type SrdfSight} from '../rules/srdf-pairs.ts';
import type {SymsrdfsResource} from './type.ts';
import type {Driver, DriverContext, ProbeOutcome, StepOutcome} from '../../../failover/types.ts';
import {listBytesMax} from '../../../base/common/limits.ts';
import {call, withRest, type DriverHost} from '../../kit/call.ts';
import {lastRunOf} from '../../copy/origin.ts';
import {outcomeOf, refused, sentence, timed, type Untimed} from '../../kit/outcome.ts';
import {answer} from '../../kit/verdict.ts';
import {refreshDisks} from '../refresh-disks.ts';
import {lacksProof, type CopyRun} from '../hp3par/driver.ts';

export interface SrdfDriver extends Driver<SymsrdfsResource> {
  run(resource: SymsrdfsResource, context: DriverContext, how: CopyRun): Promise<StepOutcome>;
}

interface Order {
  readonly host: DriverHost;
  readonly resource: SymsrdfsResource;
  readonly context: DriverContext;
}

const programs = '/usr/symcli/bin';
const pauseMs = 2_000;
/** Makes symrdf retry up to 4 times, every 15 s, if another command has locked the array. */
const patience = ['-i', '15', '-c', '4'];

export function createSymsrdfsDriver(host: DriverHost): SrdfDriver {
  return {
    type: 'sync.symsrdfs',
    label: ({group}) => `symsrdfs symdg ${group}`,
    describe: (resource, action) =>
      action === 'stop'
        ? []
        : [
            `# no command is run if ${resource.group} already has type RDF1 (the sending side)`,
            commandOf(resource, ['failover', '-establish']).join(' '),
          ],
    probe: (resource, context) => probe({host, resource, context}),
    ready: async (resource, context) => {
      const sight = await look({host, resource, context});
      if (typeof sight === 'string') return {word: 'unknown', detail: sight};
      return srdfReadiness(sight, {service: context.service.name, run: lastRunOf(host, context)});
    },
    start: (resource, context) =>
      timed(() => bring({host, resource, context}, {intent: 'start', dryRun: false})),
    stop: async () => ({kind: 'done', detail: 'replication continues', durationMs: 0}),
    run: (resource, context, {intent, dryRun}) => {
      const how = {intent, dryRun: dryRun || intent === 'start'};
      return timed(() => bring({host, resource, context}, how));
    },
  };
}

function commandOf(
  {group, rdfGroup}: SymsrdfsResource,
  words: readonly string[],
): readonly string[] {
  const head = [`${programs}/symrdf`, '-g', group, '-rdfg', String(rdfGroup), '-noprompt'];
  return [...head, ...words, ...patience];
}

/** Reads the group's state. Returns an error message if the array does not report it. */
export async function look({host, resource, context}: Order): Promise<SrdfSight | string> {
  const {group, rdfGroup} = resource;
  const form = ['-output', 'xml_e'];
  const questions = [
    [`${programs}/symdg`, '-g', group, 'list', 'ld', ...form],
    [`${programs}/symrdf`, '-g', group, '-rdfg', String(rdfGroup), 'query', ...form],
  ];
  const answers: string[] = [];
  const sinceMs = performance.now();
  for (const argv of questions) {
    const rest = withRest(context, sinceMs);
    const asked = {argv, action: 'status', outputBytesMax: listBytesMax} as const;
    const result = await call({host, resource, context: rest, ...asked});
    if (result.kind !== 'exited' || result.code !== 0) {
      return sentence({program: argv[0]!, result, deadlineMs: rest.deadlineMs});
    }
    answers.push(result.stdout);
  }
  const read = readSrdf(answers[0]!, answers[1]!);
  return read.ok ? read.value : read.error;
}

async function probe(order: Order): Promise<ProbeOutcome> {
  const sight = await look(order);
  if (typeof sight === 'string') return answer('unknown', sight);
  const {state, lines} = judgeSrdf(sight);
  return answer(state === 'warn' ? 'unknown' : state, lines.join('; '));
}

/**
 * Reads the state of the group and sends the command that this state requires. Repeats this until
 * nothing is left to do.
 */
async function bring(
  order: Order,
  {intent, dryRun}: Pick<CopyRun, 'intent' | 'dryRun'>,
): Promise<Untimed> {
  const {resource, context} = order;
  const sinceMs = performance.now();
  const ran: string[] = [];
  const forced = intent === 'start' && context.forced === true;
  for (;;) {
    const rest = {...order, context: withRest(context, sinceMs)};
    const sight = await look(rest);
    const fail = (text: string): Untimed =>
      ran.length === 0 ? refused(text) : {kind: 'unknown', detail: text};
    if (typeof sight === 'string') return fail(sight);
    const about = {intent, forced, ran, service: context.service.name};
    const decision = decideSrdf(sight, about);
    const text = `${resource.group} is ${decision.text}`;
    if (decision.kind === 'done') return usable(rest, {sight, text, intent, dryRun});
    if (decision.kind === 'refused') return fail(text);
    if (context.signal.aborted) return fail(`cancelled: ${text}`);
    if (decision.kind === 'wait') {
      if (rest.context.deadlineMs <= pauseMs) return fail(`timed out: ${text}`);
      context.log(text);
      await sleep(pauseMs);
      continue;
    }
    const sent = await send(rest, decision, {isStart: intent === 'start', dryRun});
    if (sent !== null) return sent;
    ran.push(decision.words.join(' '));
  }
}

/** Sends a command to the array. Returns null if the array reported success. */
async function send(
  {host, resource, context}: Order,
  {words, takes, text}: Extract<SrdfDecision, {readonly kind: 'run'}>,
  {isStart, dryRun}: {readonly isStart: boolean; readonly dryRun: boolean},
): Promise<Untimed | null> {
  const argv = commandOf(resource, words);
  const line = argv.join(' ');
  if (dryRun) return {kind: 'done', detail: `would send ${line}: ${resource.group} is ${text}`};
  const why = isStart && takes ? lacksProof(context, line) : null;
  if (why !== null) return refused(why);
  const result = await call({host, resource, context, action: isStart ? 'start' : 'run', argv});
  const program = `symrdf ${words.join(' ')}`;
  const outcome = outcomeOf({program, result, deadlineMs: context.deadlineMs});
  return outcome.kind === 'done' ? null : outcome;
}

/**
 * Rescans the disks after a start, so that the kernel sees that they are no longer write-protected.
 */
async function usable(
  order: Order,
  about: {
    readonly sight: SrdfSight;
    readonly text: string;
    readonly intent: CopyRun['intent'];
    readonly dryRun: boolean;
  },
): Promise<Untimed> {
  const {sight, text, intent, dryRun} = about;
  const faults = intent === 'start' && !dryRun ? await refreshDisks(sight.devices, order) : [];
  if (faults.length === 0) return {kind: 'done', detail: text};
  return {kind: 'failed', detail: `${text}; ${faults.join('; ')}`};
}
