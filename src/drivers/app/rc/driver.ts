/**
 * The driver for FreeBSD rc.d services, called through service(8). It uses `onestart`, `onestop`
 * and `onestatus`, which work even if the service is not enabled in rc.conf. The service should not
 * be enabled there, or it would start on every node at boot.
 */

import type {RcResource} from './type.ts';
import {answer, call, defineDriver, lastActionCounts, notReady, outcomeOf} from '../../kit.ts';
import {ready, sentence, unknown, unlessProvided, unverifiable, verdictOf} from '../../kit.ts';
import {withTools} from '../../kit.ts';
import type {Act, DefinedDriver, DriverHost, ProbeOutcome, Readiness} from '../../kit.ts';
import type {StepOutcome} from '../../kit.ts';

export function createRcDriver(host: DriverHost): DefinedDriver<RcResource> {
  return defineDriver(host, {
    type: 'app.rc',
    label: ({service}) => service,
    describe: ({service}, action) => [`service ${service} one${action}`],
    probe,
    pids,
    ready: scriptReady,
    start: (act) => change(act, 'start'),
    stop: (act) => change(act, 'stop'),
  });
}

async function change(act: Act<RcResource>, action: 'start' | 'stop'): Promise<StepOutcome> {
  const {service} = act.resource;
  const argv = [program(act), service, `one${action}`];
  const result = await call({...act, action, argv});
  const outcome = outcomeOf(`service ${service} one${action}`, result);
  const isGone =
    outcome.code === 'exited' && gonePattern.test(`${result.stdout}\n${result.stderr}`);
  return action === 'stop' && isGone ? {...outcome, kind: 'done'} : outcome;
}

/** With these words rc.subr(8) fails a stop for which it has found no process. */
const gonePattern = /^\S+ not running\?/m;

/**
 * Runs `onestatus`. Exit code 1 means down. But if the script does not exist or has no status
 * command, the state is unknown.
 */
async function probe(act: Act<RcResource>): Promise<ProbeOutcome> {
  const {service} = act.resource;
  const argv = [program(act), service, 'onestatus'];
  const result = await call({...act, action: 'status', argv});
  const said = `${result.stdout}\n${result.stderr}`;
  if (/unknown directive/.test(said)) {
    return unverifiable(`${service} has no status command; ${lastActionCounts}`);
  }
  const verdict = verdictOf(`service ${service}`, result, 'lsb');
  if (!absentPattern.test(said)) return verdict;
  return {...answer('unknown', verdict.detail), missing: true};
}

const absentPattern = /does not exist in \S*rc\.d/;

/** service(8) clears the environment, so only rc.subr(8) can tell which processes are meant. */
async function pids(act: Act<RcResource>): Promise<readonly number[]> {
  const argv = [program(act), act.resource.service, 'onestatus'];
  const {stdout} = await call({...act, action: 'status', argv});
  const named = [...stdout.matchAll(/^\S+ is running as pid (\d+(?: +\d+)*)\.$/gm)];
  return named.flatMap(([, list]) => list!.split(/ +/).map(Number));
}

/** Only service(8) knows all folders in which the script may be. */
function scriptReady(act: Act<RcResource>): Promise<Readiness> {
  const {service} = act.resource;
  return withTools(act, [program(act)], async () => {
    const argv = [program(act), service, 'onestatus'];
    const result = await call({...act, action: 'status', argv});
    if (result.kind !== 'exited') return unknown(sentence('service', result));
    const isAbsent = absentPattern.test(`${result.stdout}\n${result.stderr}`);
    if (isAbsent) return unlessProvided(act, notReady(`there is no rc.d script ${service}`));
    return ready(`the rc.d script ${service} is there`);
  });
}

function program({host}: Act<RcResource>): string {
  return host.service ?? 'service';
}
