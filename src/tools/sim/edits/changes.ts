/** What the operator changes in the files, as random lines for `rewrite.ts`. */

import type {Chance} from '../../../base/common/chance.ts';
import type {KeyTable} from '../../../config/read/key-spec.ts';
import {serviceClasses, type ResourceConfig} from '../../../config/types.ts';
import type {Files} from '../files.ts';
import {numbered, samples} from '../texts/samples.ts';
import {freeName, type Sections} from '../texts/texts.ts';
import {ownKeysOf, serviceKeys, sharedKeys, valuesOf} from '../texts/values.ts';

export interface Desk {
  readonly chance: Chance;
  /** Counts the things, so that each new one has a number of its own. */
  readonly counter: {last: number};
  /** The files as they would be if each node had got each edit. */
  files: Files;
}

/** The lines that are written before the next reload. */
export type Change = (desk: Desk) => readonly string[];

interface Spot {
  readonly service: string;
  readonly sections: Sections;
  readonly resource: ResourceConfig;
  /** The service and the section, as an edit names them. */
  readonly at: string;
}

const types = [...samples.keys()];
const holding = types.filter((type) => samples.get(type)!.holds !== undefined);
const isAmbiguous = (type: string): boolean => samples.get(type)?.isAmbiguous === true;

/** Half of the sections are of the commonest types, so that two of one type meet. */
export function drawSample({chance, counter}: Omit<Desk, 'files'>, mustHold = false): string {
  const some = chance.percent(50) ? ['ip', 'fs', 'app'] : mustHold ? holding : types;
  return `${chance.pick(some)}:${(counter.last += 1)}`;
}

function spotsOf({files: {config, texts}}: Desk): readonly Spot[] {
  return config.services.flatMap(({name: service, resources}) => {
    const sections = texts!.services[service]!;
    const written = resources.filter(({rid}) => rid in sections);
    return written.map((resource) => ({
      service,
      sections,
      resource,
      at: `${service} ${resource.rid}`,
    }));
  });
}

/** A change that begins at a section, or at two. */
function atSpot(change: (desk: Desk, spot: Spot, other: Spot) => readonly string[]): Change {
  return (desk) => {
    const spots = spotsOf(desk);
    if (spots.length === 0) return addService(desk);
    const spot = desk.chance.pick(spots);
    const foreign = spots.filter(({service}) => service !== spot.service);
    const isForeign = foreign.length > 0 && desk.chance.percent(80);
    return change(desk, spot, desk.chance.pick(isForeign ? foreign : spots));
  };
}

function setAny({chance, counter}: Desk, at: string, keys: KeyTable): readonly string[] {
  if (Object.keys(keys).length === 0) return [];
  const [key, spec] = chance.pick(Object.entries(keys));
  const value = numbered(chance.pick(valuesOf(key, spec)), (counter.last += 1));
  return [`set ${at} ${key} ${value}`];
}

function toggle(key: string): Change {
  return atSpot((desk, spot) => {
    const isSet = ({sections, resource}: Spot): boolean => key in sections[resource.rid]!;
    const set = spotsOf(desk).find(isSet);
    return [set === undefined ? `set ${spot.at} ${key} yes` : `set ${set.at} ${key}`];
  });
}

function addService(desk: Desk): readonly string[] {
  const sample = drawSample(desk, true);
  return [`new new${desk.counter.last} ${sample}`];
}

const ownKey = atSpot((desk, {at, resource}) => setAny(desk, at, ownKeysOf(resource)));

/** A key that the sample has. Most of these say what the resource holds. */
const writtenKey = atSpot((desk, {at, resource, sections}) => {
  const keys = Object.entries(ownKeysOf(resource));
  const written = keys.filter(([key]) => key in sections[resource.rid]!);
  return setAny(desk, at, Object.fromEntries(written));
});

const move = atSpot((_desk, {at, resource}, {service, sections}) => [
  `move ${at} ${service} ${freeName(sections, resource.rid)}`,
]);

/** Two sections of one family change places, or else one moves to the end of its file. */
const swap = atSpot((desk, spot) => {
  const family = ({resource}: Spot): string => resource.rid.split('#')[0]!;
  const alike = spotsOf(desk).filter((one) => family(one) === family(spot) && one.at !== spot.at);
  return [`move ${spot.at} ${(alike.length === 0 ? spot : desk.chance.pick(alike)).at}`];
});

const add = atSpot((desk, {service, sections, at}) => {
  const sample = drawSample(desk);
  const name = freeName(sections, sample);
  const replaces = at.includes(` ${name.split('#')[0]}#`) && desk.chance.percent(50);
  return [`add ${replaces ? at : `${service} ${name}`} ${sample}`];
});

/** The copy has programs of its own. All else is then claimed twice. */
const copy = atSpot((desk, {service}) => {
  const name = `copy${(desk.counter.last += 1)}`;
  const own = spotsOf(desk)
    .filter((one) => one.service === service && isAmbiguous(one.resource.type))
    .map(({resource: {rid, type}}) => `add ${name} ${rid} ${type}:${(desk.counter.last += 1)}`);
  return [`copy ${service} ${name}`, ...own];
});

/** A second service gets a section too, and the first may lose it later. */
const copySection = atSpot((_desk, {at, resource}, {service, sections}) => [
  isAmbiguous(resource.type)
    ? `drop ${at}`
    : `repeat ${at} ${service} ${freeName(sections, resource.rid)}`,
]);

const nodes = atSpot(({chance, files}, {service}) => {
  const all = files.config.nodes;
  const some = chance.pick([all, all.toReversed(), all.slice(1), all.slice(0, -1)]);
  return [`set ${service} DEFAULT nodes ${some.join(' ')}`];
});

export const rollback: Change = () => ['rollback'];

export const changes: readonly Change[] = [
  ownKey,
  ownKey,
  writtenKey,
  writtenKey,
  atSpot((desk, {at}) => setAny(desk, at, sharedKeys)),
  atSpot((desk, {service}) => setAny(desk, `${service} DEFAULT`, serviceKeys)),
  toggle('disable'),
  toggle('disable'),
  toggle('standby'),
  toggle('optional'),
  add,
  atSpot((_desk, {at}) => [`drop ${at}`]),
  atSpot((_desk, {at, service, sections, resource}) => [
    `move ${at} ${service} ${freeName(sections, resource.rid)}`,
  ]),
  move,
  move,
  move,
  swap,
  swap,
  copySection,
  copy,
  atSpot(({counter}, {service}) => [`rename ${service} name${(counter.last += 1)}`]),
  atSpot((_desk, {service}) => [`remove ${service}`]),
  addService,
  nodes,
  ({chance, files}) => [`expel ${chance.pick(files.config.nodes)}`],
  atSpot(({chance}, {service}) => [`set ${service} DEFAULT class ${chance.pick(serviceClasses)}`]),
];
