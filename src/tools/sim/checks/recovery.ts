/** Rule L1: when all faults are gone, the status of each node returns to OK without an operator. */

import {parentOf} from '../../../config/options/placement.ts';
import type {ServiceConfig} from '../../../config/types.ts';
import {view} from '../../../engine/index.ts';
import type {DaemonView} from '../../../operator/control/daemon-view.ts';
import {headline, type Level} from '../../../operator/status/headline.ts';
import {problemsOf, type Problem} from '../../../operator/status/problems.ts';
import type {World} from '../world.ts';
import {noteJudged} from './coverage.ts';
import {simulatedHolds, type Lasting} from './needs-operator.ts';
import {isExcused, type Report} from './rule.ts';

/** The longest pause before a stop is repeated, then that before a start, then the mark. */
const patienceMs = 15 * 60_000;
const strideMs = 5_000;
/** How long the operator waits after a command: for its end, and for the next probe. */
const commandMs = 15_000;
const stepsMax = 20;

/** UNPROTECTED follows from the hardware of the cluster, and from no fault. */
const isWell = (level: Level): boolean => level === 'OK' || level === 'UNPROTECTED';

/**
 * Lets time pass until the status is OK, or all that is left needs an operator. After edits one is
 * there: `operate` does what the nodes advise, and returns that.
 */
export function checkRecovery(
  world: World,
  report: Report,
  operate = (): string | null => null,
): void {
  const endMs = world.clock.nowMs() + patienceMs;
  for (let steps = 0; ;) {
    const advice = operate();
    if (advice !== null) steps += 1;
    const text = `the advice does not help: ${advice}`;
    const found =
      advice === null ? unwell(world) : {rule: 'L1' as const, node: null, service: null, text};
    if (found === null) return;
    if (world.clock.nowMs() >= endMs || steps > stepsMax) return report(found);
    world.runUntil(world.clock.nowMs() + (advice === null ? strideMs : commandMs));
  }
}

function unwell(world: World): Parameters<Report>[0] | null {
  const views = world.config.nodes.flatMap((node) => {
    const daemon = world.daemon(node);
    return daemon === null ? [] : [view(daemon.engine, daemon.nowMs()) as DaemonView];
  });
  for (const seen of views) {
    const {level, text} = headline(seen, null);
    if (isWell(level)) {
      noteJudged('L1');
      continue;
    }
    const problems = problemsOf(seen).filter((one) => !isWell(one.level));
    for (const problem of problems.length === 0 ? [null] : problems) {
      const lasting = lastingOf(world, views, problem);
      if (isExcused(simulatedHolds, lasting)) continue;
      noteJudged('L1');
      const what = problem === null ? text : [problem.title, ...problem.sentences].join('; ');
      const about = {node: seen.node, service: lasting.services[0]?.name ?? null};
      return {
        rule: 'L1',
        ...about,
        text: `${level}: ${what}`,
        kind: problem === null ? level : `${problem.code} ${problem.variant}`.trimEnd(),
      };
    }
  }
  return null;
}

function lastingOf(world: World, views: readonly DaemonView[], problem: Problem | null): Lasting {
  const services = withRelatives(world, problem?.service ?? null);
  const seen = views.flatMap((one) =>
    one.services.filter(({name}) => services.some((service) => service.name === name)),
  );
  const own: Lasting['own'] = (name) =>
    seen.flatMap((one) =>
      one.name === name ? one.instances.filter(({local}) => local !== null) : [],
    );
  const directives = [...views, ...seen].flatMap((one) => one.orders ?? []);
  return {world, problem, services, own, orders: directives};
}

function withRelatives(world: World, name: string | null): readonly ServiceConfig[] {
  // Only its daemon still knows a service that was removed while it ran.
  const kept = world.nodes.flatMap((node) => world.daemon(node)?.engine.services ?? []);
  const services = [...world.config.services, ...kept.map(({config}) => config)];
  const names = new Set([name]);
  const found: ServiceConfig[] = [];
  for (const next of names) {
    const service = services.find((one) => one.name === next);
    if (service === undefined) continue;
    const {parents, hardAffinity, hardAntiAffinity} = service.placement;
    for (const one of parents) names.add(parentOf(one).service);
    for (const one of [...hardAffinity, ...hardAntiAffinity]) names.add(one);
    found.push(service);
  }
  return found;
}
