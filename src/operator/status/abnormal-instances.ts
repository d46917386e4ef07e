/** A clone without its number of instances, and a standby that is none, as items of the status. */

import type {DaemonView} from '../control/daemon-view.ts';
import type {InstanceView, ServiceView} from '../../state/view-services.ts';
import {countText} from './instances.ts';
import type {Item} from './item.ts';
import {isFrozenInstance, isMoving, isPresent, isRunning, runningNodes} from './model.ts';
import {checkText} from './readiness.ts';
import {remediesFor} from './remedies.ts';
import {causeText} from './sentences.ts';

/** A clone without any instance is down, or stopped by order. Both have their own items. */
export function countItems(view: DaemonView, service: ServiceView): readonly Item[] {
  const {flex, name, instances, orchestrate} = service;
  if (flex === undefined || flex.up === 0 || view.joining) return [];
  const {up, min, max, target} = flex;
  const title = `${name} has ${countText(flex)}`;
  const item = {subject: name, title, ageMs: null};
  if (up > max) {
    const sentences = [`That is more than flex_max = ${max}.`];
    const commands = [
      `ha explain ${name}`,
      `ha stop ${name} --node ${runningNodes(service).at(-1)}`,
    ];
    return [{...item, code: 'ABOVE_MAX', sentences, commands}];
  }
  // A start or a restart is not over yet, so it is too early to count it as missing.
  const soon = up + instances.filter(isMoving).length;
  if (soon >= (orchestrate === 'no' ? min : target)) return [];
  const gaps = instances.filter((one) => !isRunning(one)).map((one) => gapOn(view, service, one));
  const sentences = gaps.map(({text}) => text);
  const commands = [...new Set([`ha explain ${name}`, ...gaps.flatMap(({cures = []}) => cures)])];
  const kept = view.nodes.filter(
    (node) =>
      node.keeping && instances.some((one) => one.node === node.name && one.state === 'UNKNOWN'),
  );
  if (soon + kept.length >= min) return [{...item, code: 'BELOW_TARGET', sentences, commands}];
  return [
    {
      ...item,
      code: 'BELOW_MIN',
      title: `${title}, which is fewer than flex_min = ${min}`,
      sentences,
      commands,
    },
  ];
}

/** Why a node has no instance. A freeze, a drain and a failure have their commands elsewhere. */
function gapOn(
  {nodes}: DaemonView,
  {name, orchestrate}: ServiceView,
  instance: InstanceView,
): {readonly text: string; readonly cures?: readonly string[]} {
  const {node, state, local, readiness} = instance;
  const there = nodes.find((one) => one.name === node);
  if (there !== undefined && !isPresent(there)) {
    if (there.state === 'left') return {text: `${node} has left`};
    if (there.state === 'dead') return {text: `${node} is powered off`};
    return {text: `${node} is unreachable, so it is not known whether ${name} runs there`};
  }
  if (there?.drained === true) return {text: `${node} is drained`};
  if (there?.frozen === true || isFrozenInstance(instance))
    return {text: `It is frozen on ${node}`};
  if (state !== 'STOPPED') return {text: `It is ${state} on ${node}`};
  if (orchestrate !== 'ha') {
    return {text: `${node} starts it only by command`, cures: [`ha start ${name} --node ${node}`]};
  }
  if (local?.waiting != null) {
    const peer = nodes.find((one) => one.state === 'silent')?.name ?? null;
    const cures = remediesFor(local.waiting.reason, {service: name, node, peer});
    return {text: `${node} does not start an instance, because ${causeText(local.waiting)}`, cures};
  }
  const why = readiness?.why == null ? '' : `: ${checkText(readiness.why)}`;
  return {text: `${node} has not started it${why}`};
}

/** A node that passes its checks, although no probe has found a standby there. */
export function standbyItems({name, instances}: ServiceView): readonly Item[] {
  if (!instances.some(isRunning)) return [];
  return instances
    .filter(({role, readiness}) => role && role.word !== 'standby' && readiness?.word === 'ready')
    .map(({node, role}) => ({
      code: 'NO_STANDBY',
      subject: name,
      node,
      where: node,
      title: `${node} should be a standby of ${name}, but its instance is ${role!.word}`,
      ageMs: null,
      sentences: [],
      commands: [`ha explain ${name}`],
    }));
}
