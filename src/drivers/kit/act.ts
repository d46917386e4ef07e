/** How a driver is made, and what it gets for each call. */

import type {KillTarget} from '../../base/common/kill-target.ts';
import type {Readiness} from '../../base/common/readiness.ts';
import type {ResourceConfig} from '../../config/types.ts';
import type {
  Driver,
  DriverContext,
  ProbeOutcome,
  ReadyContext,
  StepOutcome,
} from '../../failover/types.ts';
import {call, type Call, type DriverHost} from './call.ts';
import {begun, type ActContext} from './context.ts';
import {LastOutput} from './last-output.ts';
import {outcomeOf, sentence, succeeded, timed, type Ran, type Untimed} from './outcome.ts';

/** One call of a driver. All its commands share `context.deadline`. */
export interface Act<
  Config extends ResourceConfig = ResourceConfig,
  Given extends DriverContext = DriverContext,
> {
  readonly host: DriverHost;
  readonly resource: Config;
  readonly context: ActContext<Given>;
}

/** The deadline runs from now. */
export function actOf<Config extends ResourceConfig, Given extends DriverContext>(
  host: DriverHost,
  resource: Config,
  context: Given,
): Act<Config, Given> {
  return {host, resource, context: begun(context)};
}

/** An `Act`, or one with only the parts of the resource that a command needs. */
export type Caller = Pick<Call, 'host' | 'resource' | 'context'>;

/** Runs a command that only reads. Returns why it failed, unless its exit code is 0. */
export async function runQuery(
  act: Caller,
  argv: readonly string[],
  program = argv.join(' '),
): Promise<Ran | string> {
  const result = await call({...act, action: 'status', argv});
  return succeeded(result) ? result : sentence(program, result);
}

/** Runs a command that changes something. It is recorded first, and logged. */
export async function runStep(
  act: Caller,
  action: 'start' | 'stop' | 'run',
  argv: readonly string[],
  program = argv.join(' '),
): Promise<StepOutcome> {
  return outcomeOf(program, await call({...act, action, argv}));
}

/** What a type writes. `Driver` says what each function means. */
export interface Ways<Config extends ResourceConfig> extends Omit<
  Driver<Config>,
  'probe' | 'ready' | 'start' | 'stop' | 'foresee' | 'killTarget' | 'clear' | 'pids'
> {
  readonly probe: (act: Act<Config>) => Promise<ProbeOutcome>;
  readonly ready: (act: Act<Config, ReadyContext>) => Promise<Readiness>;
  readonly start: (act: Act<Config>) => Promise<Untimed>;
  readonly stop: (act: Act<Config>) => Promise<Untimed>;
  readonly foresee?: (act: Act<Config>, action: 'start' | 'stop') => Promise<readonly string[]>;
  readonly killTarget?: (act: Act<Config>) => Promise<KillTarget>;
  readonly pids?: (act: Act<Config>) => Promise<readonly number[]>;
  /** The last lines that the program has written since that time. A failure quotes them. */
  readonly output?: (act: Act<Config>, sinceMs: number) => Promise<string>;
}

const defined: unique symbol = Symbol('defined');

/** Only `defineDriver` makes one, and the list of types accepts no other driver. */
export interface DefinedDriver<Config extends ResourceConfig> extends Driver<Config> {
  readonly [defined]: true;
}

function quoting<Config extends ResourceConfig>({output, ...ways}: Ways<Config>): Ways<Config> {
  if (output === undefined) return ways;
  const last = new LastOutput(output);
  return {
    ...ways,
    probe: (act) => last.probe(act, ways.probe),
    start: (act) => last.start(act, ways.start),
    stop: (act) => last.stop(act, ways.stop),
  };
}

export function defineDriver<Config extends ResourceConfig>(
  host: DriverHost,
  ways: Ways<Config>,
): DefinedDriver<Config> {
  const {probe, ready, start, stop, foresee, killTarget, pids, ...plain} = quoting(ways);
  return {
    ...plain,
    [defined]: true,
    probe: (...asked) => probe(actOf(host, ...asked)),
    ready: (...asked) => ready(actOf(host, ...asked)),
    start: (...asked) => timed(() => start(actOf(host, ...asked))),
    stop: (...asked) => timed(() => stop(actOf(host, ...asked))),
    ...(foresee && {
      foresee: (resource, action, context) => foresee(actOf(host, resource, context), action),
    }),
    ...(killTarget && {killTarget: (...asked) => killTarget(actOf(host, ...asked))}),
    ...(pids && {pids: (...asked) => pids(actOf(host, ...asked))}),
  };
}
