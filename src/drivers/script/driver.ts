/**
 * The driver for an OpenHA service script, which has the actions `start` and `stop`. An optional
 * check script runs before the start. Such a service can not be probed, unless the configuration
 * says that the script supports `status`.
 */

import type {ScriptResource} from './type.ts';
import {allOf, call, defineDriver, lastActionCounts, prepareCall, programReady} from '../kit.ts';
import {runStep, stepOf, unverifiable, verdictOf} from '../kit.ts';
import type {Act, DefinedDriver, DriverHost, ProbeOutcome, StepOutcome} from '../kit.ts';

export function createScriptDriver(host: DriverHost): DefinedDriver<ScriptResource> {
  return defineDriver(host, {
    type: 'script',
    startsAgain: true,
    label: (resource) => resource.script,
    describe(resource, action) {
      const own = `${resource.script} ${action}`;
      return action === 'start' && resource.checkScript !== ''
        ? [`${resource.checkScript} start`, own]
        : [own];
    },
    prepare: ({script, checkScript}) => prepareCall(checkScript === '' ? script : checkScript),
    probe,
    ready(act) {
      const {resource} = act;
      const paths = [resource.script, resource.checkScript].filter((path) => path !== '');
      return allOf(...paths.map((path) => programReady(act, path)));
    },
    start,
    stop: (act) => change(act, 'stop'),
  });
}

async function start(act: Act<ScriptResource>): Promise<StepOutcome> {
  if (act.resource.checkScript !== '') {
    const refusal = await guard(act);
    if (refusal !== null) return refusal;
  }
  return change(stepOf(act), 'start');
}

/**
 * Runs the check script, which must not change anything. Returns null if the start may continue.
 */
async function guard(act: Act<ScriptResource>): Promise<StepOutcome | null> {
  const {resource} = act;
  const argv = [resource.checkScript, 'start'];
  const outcome = await runStep(act, 'start', argv, resource.checkScript);
  if (outcome.kind === 'done') return null;
  const detail = `the check script refused the start: ${outcome.detail}`;
  if (outcome.kind !== 'failed') return {...outcome, detail};
  return {...outcome, detail, untouched: true, ...(outcome.code === 'exited' && {code: 'vetoed'})};
}

async function change(act: Act<ScriptResource>, action: 'start' | 'stop'): Promise<StepOutcome> {
  const {resource} = act;
  return runStep(act, action, [resource.script, action], resource.script);
}

async function probe(act: Act<ScriptResource>): Promise<ProbeOutcome> {
  const {resource} = act;
  if (resource.probe === 'none') {
    return unverifiable(`it has no status command (probe = none); ${lastActionCounts}`);
  }
  const result = await call({...act, action: 'status', argv: [resource.script, 'status']});
  return verdictOf(`${resource.script} status`, result, 'lsb');
}
