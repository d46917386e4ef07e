/** Forecasts what each fault of one node does to a clone that runs on the first of its nodes. */

import type {NodeName} from '../../base/common/ids.ts';
import {plural} from '../../base/common/plural.ts';
import type {Flex} from '../../config/options/flex.ts';
import type {ClusterConfig, ServiceConfig} from '../../config/types.ts';
import {forecastContender} from './contender.ts';
import {faultSpecs, type FaultSpec} from './faults.ts';
import {forecastOwner} from './owner.ts';
import {forecastFaults, forecastService, spanText} from './play.ts';
import type {FaultForecast, Ground, ServiceForecast} from './types.ts';

export function forecastClone(
  config: ClusterConfig,
  service: ServiceConfig,
  weak: ReadonlySet<NodeName>,
): ServiceForecast {
  const {name, nodes, orchestrate} = service;
  const flex = service.flex!;
  if (nodes.length < 2) return forecastService(config, service, weak);
  const target = Math.max(1, flex.target);
  const spare = orchestrate === 'ha' ? (nodes[target] ?? null) : null;
  const ground = {config, service, weak, owner: nodes[0]!, contender: spare ?? nodes[1]!};
  const faults = forecastFaults(ground).map((plain) => {
    const spec = faultSpecs.find(({id}) => id === plain.fault);
    const isAsFailover = spare !== null && (target === flex.max || spec === undefined);
    if (plain.outcome === 'absent') return plain;
    const fate = isAsFailover ? plain : {...plain, ...withoutProof(ground, spec, spare)};
    return withOthers(fate, flex);
  });
  const notes = [`Each row is about the instance on ${ground.owner}, one of ${target}.`];
  return {service: name, owner: ground.owner, contender: spare, flex, notes, faults};
}

/** Below `flex_max` silence is enough for a new instance, and the old one may well go on. */
function withoutProof(
  ground: Ground,
  spec: FaultSpec | undefined,
  spare: NodeName | null,
): Omit<FaultForecast, 'fault' | 'title'> {
  const {owner, service} = ground;
  const {runsOn = true, moments = []} = spec ? forecastOwner(ground, spec.signs, spec.owner) : {};
  const lax = {...ground, service: {...service, serviceClass: 'none'}} as const;
  const start = spec && spare !== null ? forecastContender(lax, spec.signs).start : null;
  const base = {condition: null, proof: null, start, moments};
  if (start === null) {
    return runsOn && spec?.owner !== 'asleep'
      ? {...base, outcome: 'stays', summary: `It stays on ${owner}.`}
      : {...base, outcome: 'down', summary: `It is missing until ${owner} is back.`};
  }
  const begins = {...start, node: ground.contender, text: `starts ${service.name}`, reason: null};
  const surplus = runsOn ? ` When ${owner} is reachable again, one instance is stopped.` : '';
  return {
    ...base,
    outcome: 'moves',
    moments: [...moments, begins].sort((left, right) => left.fromMs - right.fromMs),
    summary: `A new instance starts on ${spare} ${spanText(start)}.${surplus}`,
  };
}

/** These hit all nodes alike, so what ends one instance ends all. */
const everywhere = ['network-cut', 'arbiter-loss'];

function withOthers(one: FaultForecast, {min, max, target}: Flex): FaultForecast {
  const {outcome, fault, summary} = one;
  if (outcome === 'split') return {...one, summary: `${summary} That passes flex_max = ${max}.`};
  if (outcome !== 'down' || target < 2 || everywhere.includes(fault)) return one;
  const left = `The clone continues with ${plural(target - 1, 'instance')}`;
  const few = target > min ? '' : `, fewer than flex_min = ${min}`;
  return {...one, outcome: 'fewer', summary: `${left}${few}. ${summary.replace('It', 'This one')}`};
}
