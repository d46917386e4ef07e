/** What a driver gets for one action: its commands share one deadline, and are logged and timed. */

import type {RunResult} from '../../base/host/run.ts';
import type {ResourceConfig} from '../../config/types.ts';
import type {Driver, DriverContext, ProbeOutcome, StepOutcome} from '../../failover/types.ts';
import {call, withRest, type Call, type DriverHost} from './call.ts';
import {outcomeOf, sentence, timed, type Untimed} from './outcome.ts';
import type {Asking} from './ready/answers.ts';

type Argv = readonly string[];

export interface Act<Config extends ResourceConfig> extends Asking<Config> {
  /** The same with the time that is left, for a function that runs commands itself. */
  readonly rest: () => Asking<Config>;
  /** Runs a command that only reads. Returns why it failed, unless its exit code is 0. */
  readonly ask: (argv: Argv) => Promise<RunResult | string>;
  /** Runs a command that changes something. It is recorded first, and logged. */
  readonly change: (argv: Argv) => Promise<StepOutcome>;
  /** The same, where an exit code has a meaning. It is null if the command did not exit. */
  readonly changeWithCode: (argv: Argv) => Promise<readonly [StepOutcome, number | null]>;
}

/** The deadline runs from now. */
export function actOf<Config extends ResourceConfig>(
  asking: Asking<Config>,
  action: Call['action'] = 'status',
): Act<Config> {
  const sinceMs = performance.now();
  const rest = () => ({...asking, context: withRest(asking.context, sinceMs)});
  const run = async (argv: Argv, as: Call['action']) => {
    const result = await call({...rest(), action: as, argv});
    const code = result.kind === 'exited' ? result.code : null;
    return {program: argv.join(' '), result, code, deadlineMs: asking.context.deadlineMs};
  };
  return {
    ...asking,
    rest,
    ask: (argv) => run(argv, 'status').then((ran) => (ran.code === 0 ? ran.result : sentence(ran))),
    change: (argv) => run(argv, action).then(outcomeOf),
    changeWithCode: (argv) => run(argv, action).then((ran) => [outcomeOf(ran), ran.code]),
  };
}

/** A driver whose actions get an `Act`. */
interface Acting<Config extends ResourceConfig> extends Omit<
  Driver<Config>,
  'probe' | 'start' | 'stop'
> {
  probe(act: Act<Config>): Promise<ProbeOutcome>;
  start(act: Act<Config>): Promise<Untimed>;
  stop(act: Act<Config>): Promise<Untimed>;
}

export function defineDriver<Config extends ResourceConfig>(
  host: DriverHost,
  own: Acting<Config>,
): Driver<Config> {
  const step = (action: 'start' | 'stop') => (resource: Config, context: DriverContext) =>
    timed(() => own[action](actOf({host, resource, context}, action)));
  return {
    ...own,
    probe: (resource, context) => own.probe(actOf({host, resource, context})),
    start: step('start'),
    stop: step('stop'),
  };
}
