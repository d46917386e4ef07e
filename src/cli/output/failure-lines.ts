/** What happens if a node fails, in an operator's words, for `ha check` and `ha timeline`. */

import {someOf} from '../../base/common/plural.ts';
import {isStrictPair} from '../../config/times/strict-mode.ts';
import {classMeanings, classNeeds, sourceWords} from '../../base/common/proof.ts';
import type {Takeover} from '../../config/times/takeover.ts';
import type {ServiceGrade} from '../../config/times/timeline.ts';
import type {ClusterConfig} from '../../config/types.ts';
import {needsOrder} from '../../drivers/traits.ts';
import {diskName} from '../../operator/forecast/faults.ts';
import {blank, dim, paragraph, strong, type Line} from '../../operator/status/lines.ts';
import {formatWait} from '../../operator/status/model.ts';
import {table} from '../../operator/status/table.ts';

type Config = Pick<ClusterConfig, 'services' | 'takeover' | 'nodes' | 'disks' | 'witness'>;

/** The most paragraphs, and the most names in one. */
const shownMax = 8;

interface Fate {
  readonly text: string;
  readonly isDown: boolean;
}

const down = (why: string): Fate => ({text: `stays down: ${why}`, isDown: true});

function fateOfClass(config: Config, takeover: Takeover & {readonly startMs?: number}): Fate {
  const {serviceClass, source, worstMs, usualMs = 0, startMs = 0} = takeover;
  if (config.nodes.length < 2) return down('there is no other node');
  if (worstMs === null) {
    if (config.takeover === 'manual') return down('takeover = manual');
    // An unguarded service has a lease that does not count. A warning says why.
    const isLeased = config.disks.length > 0 || config.witness !== null;
    const lacks = serviceClass === 'exclusive' && isLeased;
    return down(lacks ? 'its lease is not enough' : `needs ${classNeeds[serviceClass]}`);
  }
  const by = sourceWords(source, diskName(config).replace('shared ', ''));
  const how = `${by}, usually ${formatWait(usualMs + startMs)}`;
  return {text: `moves within ${formatWait(worstMs + startMs)} (${how})`, isDown: false};
}

/** What becomes of a service if the node that runs it loses power. */
export function fateOf(config: Config, grade: ServiceGrade): Fate {
  const service = config.services.find(({name}) => name === grade.service)!;
  const {flex, orchestrate} = service;
  if (grade.nodes.length < 2) return down('no other node can take it over');
  if (flex !== undefined && flex.target > 1) {
    return {text: 'keeps running as instances on other nodes', isDown: false};
  }
  if (orchestrate !== 'ha') return down(`orchestrate = ${orchestrate}`);
  if (flex !== undefined && flex.max > 1) return {text: 'starts on another node', isDown: false};
  const fate = fateOfClass(config, grade);
  if (!fate.isDown && needsOrder(service.resources))
    return down('a takeover would lose the latest writes, so it needs "ha start --force"');
  if (fate.isDown || !isStrictPair(service)) return fate;
  const limit = 'but confirms no commits until the failed node is back (synchronous_strict)';
  return {...fate, text: `${fate.text}, ${limit}`};
}

const whichClass =
  `A service with disks or replication has class data, so it ${classMeanings.data}. Any ` +
  `other service has class exclusive, so it ${classMeanings.exclusive}. If it is safe for a ` +
  'service to run on two nodes at once, set class = address or class = none in its file.';

/** One line for each class, for a configuration that has no service yet. */
function classLines(config: Config, takeovers: readonly Takeover[]): readonly Line[] {
  const rows = takeovers.map((takeover) => {
    const {text, isDown} = fateOfClass(config, takeover);
    return [strong(takeover.serviceClass), {text, tone: isDown ? 'warn' : 'plain'} as const];
  });
  const header = ['class', 'if the node of a service fails'].map(dim);
  return [...table([header, ...rows]), blank, ...paragraph(whichClass)];
}

/** Services that fare alike share a paragraph. Those that stay down come first. */
function fateLines(config: Config, services: readonly ServiceGrade[]): readonly Line[] {
  const fates = services
    .map((grade) => ({...grade, ...fateOf(config, grade)}))
    .toSorted((left, right) => Number(right.isDown) - Number(left.isDown));
  const alike = [...Map.groupBy(fates, (one) => `${one.serviceClass} ${one.text}`).values()];
  const lines = alike.slice(0, shownMax).flatMap((group) => {
    const {serviceClass, text, isDown} = group[0]!;
    const names = someOf(
      group.map(({service}) => service),
      shownMax,
    );
    const what = `class ${serviceClass}, ${classMeanings[serviceClass]}`;
    return paragraph(`${names} (${what}): ${text}`, 2, isDown ? 'warn' : 'plain');
  });
  const more = alike.length > shownMax ? [[dim('  other services: ha check --all')]] : [];
  return [[strong('If the node of a service fails:')], ...lines, ...more];
}

/** By service, or by class while there is no service. */
export function failureLines(
  config: Config,
  {services, takeovers}: {services: readonly ServiceGrade[]; takeovers: readonly Takeover[]},
): readonly Line[] {
  return services.length === 0 ? classLines(config, takeovers) : fateLines(config, services);
}
