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
import {listBytesMax} from '../../../base/common/limits.ts';
import {actOf, answer, call, defineDriver, done, failed, outcomeOf, refused} from '../../kit.ts';
import {sentence, succeeded, timed, unknown, unsure} from '../../kit.ts';
import type {Act, DefinedDriver, DriverContext, DriverHost, ProbeOutcome} from '../../kit.ts';
import type {StepOutcome, Untimed} from '../../kit.ts';
import {lastRunOf} from '../../kit/last-run.ts';
import {refreshDisks} from '../../storage/refresh-disks.ts';
import {lacksProof, type CopyRun} from '../hp3par/driver.ts';

export interface SrdfDriver extends DefinedDriver<SymsrdfsResource> {
  run(resource: SymsrdfsResource, context: DriverContext, how: CopyRun): Promise<StepOutcome>;
}

const programs = '/usr/symcli/bin';
const pauseMs = 2_000;
/** Makes symrdf retry up to 4 times, every 15 s, if another command has locked the array. */
const patience = ['-i', '15', '-c', '4'];

export function createSymsrdfsDriver(host: DriverHost): SrdfDriver {
  const driver = defineDriver<SymsrdfsResource>(host, {
    type: 'sync.symsrdfs',
    label: ({group}) => `symsrdfs symdg ${group}`,
    describe: (resource, action) =>
      action === 'stop'
        ? []
        : [
            `# no command is run if ${resource.group} already has type RDF1 (the sending side)`,
            commandOf(resource, ['failover', '-establish']).join(' '),
          ],
    probe,
    ready: async (act) => {
      const {context} = act;
      const sight = await look(act);
      if (typeof sight === 'string') return unknown(sight);
      return srdfReadiness(sight, {service: context.service.name, run: lastRunOf(host, context)});
    },
    start: (act) => bring(act, {intent: 'start', dryRun: false}),
    stop: async () => done('replication continues'),
  });
  return {
    ...driver,
    run: (resource, context, {intent, dryRun}) => {
      const how = {intent, dryRun: dryRun || intent === 'start'};
      return timed(() => bring(actOf(host, resource, context), how));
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
export async function look(act: Act<SymsrdfsResource>): Promise<SrdfSight | string> {
  const {group, rdfGroup} = act.resource;
  const form = ['-output', 'xml_e'];
  const questions = [
    [`${programs}/symdg`, '-g', group, 'list', 'ld', ...form],
    [`${programs}/symrdf`, '-g', group, '-rdfg', String(rdfGroup), 'query', ...form],
  ];
  const answers: string[] = [];
  for (const argv of questions) {
    const asked = {argv, action: 'status', outputBytesMax: listBytesMax} as const;
    const result = await call({...act, ...asked});
    if (!succeeded(result)) {
      return sentence(argv[0]!, result);
    }
    answers.push(result.stdout);
  }
  const read = readSrdf(answers[0]!, answers[1]!);
  return read.ok ? read.value : read.error;
}

async function probe(act: Act<SymsrdfsResource>): Promise<ProbeOutcome> {
  const sight = await look(act);
  if (typeof sight === 'string') return answer('unknown', sight);
  const {state, lines} = judgeSrdf(sight);
  return answer(state === 'warn' ? 'unknown' : state, lines.join('; '));
}

/**
 * Reads the state of the group and sends the command that this state requires. Repeats this until
 * nothing is left to do.
 */
async function bring(
  act: Act<SymsrdfsResource>,
  {intent, dryRun}: Pick<CopyRun, 'intent' | 'dryRun'>,
): Promise<Untimed> {
  const {resource, context} = act;
  const ran: string[] = [];
  const forced = context.forced === true;
  for (;;) {
    const sight = await look(act);
    const fail = (text: string): Untimed => (ran.length === 0 ? refused(text) : unsure(text));
    if (typeof sight === 'string') return fail(sight);
    const about = {intent, forced, ran, service: context.service.name};
    const decision = decideSrdf(sight, about);
    const text = `${resource.group} is ${decision.text}`;
    if (decision.kind === 'done') return usable(act, {sight, text, intent, dryRun});
    if (decision.kind === 'refused') return fail(text);
    if (context.signal.aborted) return fail(`cancelled: ${text}`);
    if (decision.kind === 'wait') {
      if (context.deadline.leftMs <= pauseMs) return fail(`timed out: ${text}`);
      context.log(text);
      await sleep(pauseMs);
      continue;
    }
    const sent = await send(act, decision, {isStart: intent === 'start', dryRun});
    if (sent !== null) return sent;
    ran.push(decision.words.join(' '));
  }
}

/** Sends a command to the array. Returns null if the array reported success. */
async function send(
  {host, resource, context}: Act<SymsrdfsResource>,
  {words, takes, text}: Extract<SrdfDecision, {readonly kind: 'run'}>,
  {isStart, dryRun}: {readonly isStart: boolean; readonly dryRun: boolean},
): Promise<Untimed | null> {
  const argv = commandOf(resource, words);
  const line = argv.join(' ');
  if (dryRun) return done(`would send ${line}: ${resource.group} is ${text}`);
  const why = isStart && takes ? lacksProof(context, line) : null;
  if (why !== null) return refused(why);
  const result = await call({host, resource, context, action: isStart ? 'start' : 'run', argv});
  const program = `symrdf ${words.join(' ')}`;
  const outcome = outcomeOf(program, result);
  return outcome.kind === 'done' ? null : outcome;
}

/**
 * Rescans the disks after a start, so that the kernel sees that they are no longer write-protected.
 */
async function usable(
  act: Act<SymsrdfsResource>,
  about: {
    readonly sight: SrdfSight;
    readonly text: string;
    readonly intent: CopyRun['intent'];
    readonly dryRun: boolean;
  },
): Promise<Untimed> {
  const {sight, text, intent, dryRun} = about;
  const faults = intent === 'start' && !dryRun ? await refreshDisks(sight.devices, act) : [];
  if (faults.length === 0) return done(text);
  return failed(`${text}; ${faults.join('; ')}`);
}
