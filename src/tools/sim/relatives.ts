/**
 * Random runs whose services are clones, have a primary and standbys, and are parents of each
 * other. They have seeds of their own, so that each other seed stays the run that it is.
 */

import {Chance} from '../../base/common/chance.ts';
import {defaultService, type ClusterShape, type ServiceShape} from './shape.ts';

/** The first of these seeds, and the first one after them. */
const [firstSeed, endSeed] = [2_000_000, 3_000_000];

export function isRelativesSeed(seed: number): boolean {
  return seed >= firstSeed && seed < endSeed;
}

export function withRelatives(seed: number, shape: ClusterShape): ClusterShape {
  if (!isRelativesSeed(seed)) return shape;
  const chance = new Chance(seed ^ 0xfa3117);
  const drawn =
    shape.services.length > 1
      ? shape.services
      : [...shape.services, {...defaultService, name: 's2'}];
  const services: ServiceShape[] = [];
  for (const service of drawn) {
    services.push({...drawKind(chance, service, shape.nodes), ...drawTie(chance, services)});
  }
  return {...shape, services};
}

function drawKind(chance: Chance, service: ServiceShape, nodeCount: number): ServiceShape {
  const {name, nodes, orchestrate, serviceClass, startMs, stopMs, stopLimitMs, restarts} = service;
  const plain = {
    ...defaultService,
    name,
    nodes,
    orchestrate,
    startMs,
    stopMs,
    stopLimitMs,
    restarts,
  };
  const kind = chance.pick(['failover', 'clone', 'promotable']);
  if (kind === 'failover') return {...plain, serviceClass};
  if (kind === 'promotable') {
    const weak = chance.pick([{}, {weak: [1]}, {weak: [2]}]);
    const proven = serviceClass === 'data' ? 'data' : 'exclusive';
    return {
      ...plain,
      ...weak,
      serviceClass: proven,
      promotable: true,
      resources: chance.between(2, 3),
    };
  }
  const most = nodes.length === 0 ? nodeCount : nodes.length;
  const target = chance.between(1, most);
  const flex = {min: chance.between(0, target), target, max: chance.between(target, most)};
  return {...plain, flex, serviceClass: flex.max === most ? 'none' : 'exclusive'};
}

/** Only earlier services are parents, so there is no circle. */
function drawTie(chance: Chance, earlier: readonly ServiceShape[]): Partial<ServiceShape> {
  if (earlier.length === 0) return {};
  const {name} = chance.pick(earlier);
  return chance.pick<Partial<ServiceShape>>([
    {},
    {parents: [name]},
    {parents: earlier.map((one) => one.name)},
    {parents: [`${name}@node1`]},
    {parents: [name], affinity: [name]},
    {softParents: [name]},
    {affinity: [name]},
  ]);
}
