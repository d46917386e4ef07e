/** Plays a scenario in the simulator, and keeps the journals that the real engine writes. */

import {view, type Engine} from '../../../src/engine/index.ts';
import {parseScenario} from '../../../src/tools/sim/scenario.ts';
import {World} from '../../../src/tools/sim/world.ts';
import type {EventRecord} from '../../../src/operator/status/events.ts';
import {presentOf} from '../../../src/operator/status/history/lanes.ts';
import type {Present} from '../../../src/operator/status/history/stretches.ts';
import {healthy} from '../views.ts';

export const bootMs = Date.parse('2026-11-20T22:00:00Z');
const dateOf = (ms: number): string => new Date(bootMs + ms).toISOString();

export interface Played {
  readonly records: readonly EventRecord[];
  /** What that node sees at the end. */
  readonly presentOn: (node: string) => Present;
}

export function play(text: string): Played {
  const scenario = parseScenario(text);
  if (!scenario.ok) throw new Error(scenario.error);
  const engines = new Map<string, Engine>();
  const records: EventRecord[] = [];
  const world = new World({
    shape: scenario.value.shape,
    seed: 1,
    noise: false,
    observers: () => [
      {
        onEffects({node, engine, effects, atMs}) {
          engines.set(node, engine);
          for (const effect of effects) {
            if (effect.type === 'record') records.push({...effect.entry, at: dateOf(atMs)});
          }
        },
      },
    ],
  });
  for (const {step} of scenario.value.lines) {
    if (step.kind === 'do') world.apply(step.action);
    else world.runUntil(world.clock.nowMs() + step.ms);
  }
  const presentOn = (node: string): Present => {
    const engine = engines.get(node)!;
    const {nodes, services} = view(engine, engine.nowMs);
    return presentOf(healthy({nodes, services, at: dateOf(world.clock.nowMs())}));
  };
  return {records, presentOn};
}
