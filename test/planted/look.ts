/**
 * Started by scratch.ts with a tree that has a defect: plays a scenario, or seeds of the swarm, and
 * prints what came of it as JSON.
 */

import {readFileSync} from 'node:fs';
import {pathToFileURL} from 'node:url';
import type {Outcome} from './scratch.ts';

type Scenarios = typeof import('../../src/tools/sim/scenario.ts');

const [tree = '', scenarioName = '', ...seeds] = process.argv.slice(2);

/** The module of the planted tree, typed as our own. */
async function load<T>(path: string): Promise<T> {
  return (await import(pathToFileURL(`${tree}/src/${path}`).href)) as T;
}

async function swarm(): Promise<Outcome> {
  const {runsOf} = await load<typeof import('../../src/tools/sim/runs.ts')>('tools/sim/runs.ts');
  const {runSchedule} =
    await load<typeof import('../../src/tools/sim/explore.ts')>('tools/sim/explore.ts');
  for (const seed of seeds.map(Number)) {
    for (const schedule of runsOf(seed, {nodes: null})) {
      const violation = runSchedule(schedule);
      if (violation === null) continue;
      const {rule, text} = violation;
      return {kind: 'found', rule, text, seed};
    }
  }
  return {kind: 'missed'};
}

/** The transcript must differ from the one of the sound tree, whatever the golden text says. */
async function play(name: string): Promise<Outcome> {
  const defective = await load<Scenarios>('tools/sim/scenario.ts');
  const path = new URL(`../scenarios/${name}.txt`, import.meta.url);
  const source = readFileSync(path, 'utf8').split('----\n')[0]!;
  const played = transcript(defective, source);
  const broken = /BROKEN (\w+): (.*)/.exec(played);
  if (broken !== null) {
    return {kind: 'found', rule: broken[1]!, text: broken[2]!, seed: null};
  }
  const sound = transcript(await import('../../src/tools/sim/scenario.ts'), source);
  if (played === sound) return {kind: 'missed'};
  const lines = sound.split('\n');
  const first = played.split('\n').find((line, index) => line !== lines[index]);
  return {kind: 'found', rule: 'transcript', text: (first ?? '').trim(), seed: null};
}

function transcript(room: Scenarios, source: string): string {
  const scenario = room.parseScenario(source);
  if (!scenario.ok) throw new Error(scenario.error);
  return room.playScenario(scenario.value);
}

const outcome = scenarioName === '' ? await swarm() : await play(scenarioName);
process.stdout.write(JSON.stringify(outcome));
