/**
 * A scenario is a text that describes a cluster and what happens to it. When a scenario is played,
 * the decisions of the nodes are printed (docs/internals/scenarios.md). A random run that
 * breaks a rule is printed as a scenario, which can be saved.
 */

import {parseDuration} from '../../base/common/duration.ts';
import {err, ok, type Result} from '../../base/common/result.ts';
import {createChecks} from './checks/index.ts';
import {guarded} from './explore.ts';
import {parseAction} from './parse-action.ts';
import type {Action} from './actions.ts';
import {parseCluster, parseService} from './shape-text.ts';
import type {ClusterShape} from './shape.ts';
import {Transcript, type Wording} from './transcript.ts';
import {unknownNames} from './unknown-names.ts';
import {World} from './world.ts';

type Step =
  | {readonly kind: 'run'; readonly ms: number}
  /** Checks the final state. There must have been no fault during the last `ms` milliseconds. */
  | {readonly kind: 'settled'; readonly ms: number}
  | {readonly kind: 'do'; readonly action: Action};

interface Line {
  readonly lineNumber: number;
  readonly text: string;
  readonly step: Step;
}

interface Scenario {
  readonly shape: ClusterShape;
  /** The seed for small random deviations of clocks and timers. Null if everything is exact. */
  readonly noise: number | null;
  readonly lines: readonly Line[];
}

/** The maximum duration in a `run` line. A longer duration is probably a typo. */
const runMsMax = 86_400_000;

/** Parses a scenario. On failure, returns one error message per invalid line. */
export function parseScenario(text: string): Result<Scenario, string> {
  const faults: string[] = [];
  let shape: ClusterShape = parseCluster('', faults);
  let noise: number | null = null;
  const lines: Line[] = [];
  text.split('\n').forEach((raw, index) => {
    const line = raw.trim();
    if (line === '' || line.startsWith('#')) return;
    const [word = '', ...rest] = line.split(/\s+/);
    if (word === 'cluster') shape = {...parseCluster(rest.join(' '), faults), services: []};
    else if (word === 'service') {
      shape = {...shape, services: [...shape.services, parseService(rest.join(' '), faults)]};
    } else if (word === 'noise') noise = Number(rest[0]);
    else {
      const step = parseStep(line);
      if (step === null) faults.push(`line ${index + 1}: expected an action, found "${line}"`);
      else lines.push({lineNumber: index + 1, text: line, step});
    }
  });
  if (shape.services.length === 0)
    faults.push('the scenario does not define a service: add a line such as "service web"');
  return faults.length > 0 ? err(faults.join('\n')) : ok({shape, noise, lines});
}

/** Returns a message for each node, link, disk or service that an action names but is absent. */
export function unknownNamesIn({shape, lines}: Scenario): readonly string[] {
  const actions = lines.flatMap(({lineNumber, step}) =>
    step.kind === 'do' ? {lineNumber, action: step.action} : [],
  );
  return unknownNames(shape, actions);
}

function parseStep(line: string): Step | null {
  const [word = '', time = ''] = line.split(/\s+/);
  if (word === 'run' || word === 'settled') {
    const ms = parseDuration(time);
    return ms === null || ms > runMsMax ? null : {kind: word, ms};
  }
  const action = parseAction(line);
  return action === null ? null : {kind: 'do', action};
}

/**
 * Returns the transcript: each line of the scenario, followed by what the nodes have reported and
 * done. Without `wording` it has the sentences that an operator reads.
 */
export function playScenario(scenario: Scenario, wording?: Wording): string {
  const transcript = new Transcript(0, wording);
  let checks: ReturnType<typeof createChecks> | null = null;
  const world: World = new World({
    shape: scenario.shape,
    seed: scenario.noise ?? 0,
    noise: scenario.noise !== null,
    observers: (self) => {
      checks = createChecks(self, {hasAlerts: true});
      return [...checks.observers, transcript];
    },
  });
  const {violations} = checks!;
  const thrown = guarded(world, () => {
    for (const {text, step} of scenario.lines) {
      transcript.command(text);
      if (step.kind === 'do') world.apply(step.action);
      else if (step.kind === 'settled') checks!.checkEnd(step.ms);
      else world.runUntil(world.clock.nowMs() + step.ms);
    }
  });
  for (const {rule, atMs, text} of thrown === null ? violations : [...violations, thrown]) {
    transcript.note(`BROKEN ${rule}: ${text}`, atMs);
  }
  return transcript.text();
}
