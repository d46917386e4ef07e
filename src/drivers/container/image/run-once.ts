/**
 * Runs a task in a container, and waits for the container to exit. The daemon's child process is
 * only a client such as `docker run`. Killing this client, for example on a timeout, does not stop
 * the container. So the daemon also kills the container, which could otherwise keep writing to the
 * service's data after the service has stopped.
 */

import type {ContainerTaskResource} from '../../task/type.ts';
import {call, Deadline, outcomeOf, refused, sentence, stepOf, succeeded} from '../../kit.ts';
import type {Act, ActContext, Ran, StepOutcome} from '../../kit.ts';
import {storedVariables} from '../../kit/stored.ts';
import {engineOf} from '../engine.ts';
import {engineEnvironment as environment, runCommand, sharedNamespaces} from './driver.ts';
import {hiddenValues, maskedRun} from './masked.ts';
import {untilAnswered} from '../wait.ts';

/** Time limit for removing a container after its run, ms. */
const removeMsMax = 20_000;

export async function runContainer(act: Act<ContainerTaskResource>): Promise<StepOutcome> {
  const {host, context, resource} = act;
  const engine = await engineOf({host, context, resource: resource.container});
  const container = {...resource.container, engine};
  const namespaces = sharedNamespaces(container, context);
  // First remove any container of this task that is left from before a crash of the daemon.
  const left = typeof namespaces === 'string' ? namespaces : await removeContainer(act);
  if (left !== null || typeof namespaces === 'string') {
    return {...refused(left ?? ''), durationMs: 0};
  }
  const stored = await storedVariables(container, context);
  if (stored.fault !== null) return {...refused(stored.fault), durationMs: 0};
  const label = `--label=${labelOf(resource, context)}`;
  const argv = runCommand(container, [...namespaces, label], Object.keys(stored.environment));
  const own = {
    environment: {...stored.environment, ...environment},
    hidden: [...stored.hidden, ...hiddenValues(container)],
    shown: maskedRun(container, argv),
  };
  const result = await call({host, resource, context, action: 'run', argv, ...own});
  const outcome = outcomeOf(`${engine} run`, result);
  if (result.kind === 'exited' || !result.began) return outcome;
  const {signal} = new AbortController();
  const within = {...context, signal, deadline: Deadline.in(removeMsMax)};
  const fault = await removeContainer({...act, context: within});
  if (fault === null) return outcome;
  return {...outcome, detail: `${outcome.detail}; ${fault}`, lingering: true};
}

/**
 * Removes all containers of this task. Returns null once they are all gone, or an error message if
 * a container might still exist.
 */
export async function removeContainer(act: Act<ContainerTaskResource>): Promise<string | null> {
  const {host, resource, context} = act;
  const engine = await engineOf({host, context, resource: resource.container});
  const step = stepOf(act, removeMsMax);
  return untilAnswered(step.context, async () => {
    const ask = (...words: readonly string[]): Promise<Ran> => {
      const argv = [engine, ...words];
      return call({...step, action: 'status', argv, environment});
    };
    const filter = `--filter=label=${labelOf(resource, context)}`;
    const listed = await ask('ps', '--all', '--quiet', '--no-trunc', filter);
    if (listed.missing === true) return null;
    const isListed = succeeded(listed);
    const ids = listed.stdout.split('\n').filter((line) => line !== '');
    if (isListed && ids.length === 0) return null;
    if (isListed) await ask('kill', ...ids);
    // A successful `rm` does not prove that the containers are gone: only an empty list from `ps`
    // does. So this attempt returns a fault even if `rm` succeeds, which makes `untilAnswered` try
    // again and run `ps` once more.
    const result = isListed ? await ask('rm', '--force', ...ids) : listed;
    const program = `${engine} ${isListed ? 'rm' : 'ps'}`;
    const fault = sentence(program, result);
    return {
      fault: `the container of ${resource.rid} might still be running: ${fault}`,
      isFinal: false,
    };
  });
}

/**
 * Returns the label that marks the containers of this task. They are found by label and not by
 * name, because an unrelated container could have the same name.
 */
function labelOf({rid}: ContainerTaskResource, {service}: ActContext): string {
  return `ha.task=${service.name}/${rid}`;
}
