/** The edits of an operator in service files. One that names what is not there changes nothing. */

import type {ClusterConfig} from '../../../config/types.ts';
import {thingsOf} from '../../../drivers/things.ts';
import {defaultService} from '../shape.ts';
import {heldBy, samples} from './samples.ts';
import {
  defaultsOf,
  freeName,
  isSample,
  keysOf,
  type Keys,
  type Sections,
  type Texts,
} from './texts.ts';

type Services = Texts['services'];
type Rewriter = (texts: Texts, words: readonly string[], config: ClusterConfig) => Partial<Texts>;

/** Each edit, with the words that follow it in a scenario (docs/internals/scenarios.md). */
const rewriters = {
  set: ({services}, [service = '', section = '', key = '', ...value]) => {
    const keys = services[service]?.[section];
    if (keys === undefined) return {};
    const rest = without(keys, key);
    const next = value.length === 0 ? rest : {...rest, [key]: value.join(' ')};
    return {services: withSection(services, [service, section], next)};
  },
  add: ({services}, [service = '', section = '', sample = '']) =>
    service in services && isSample(sample)
      ? {services: withSection(services, [service, section], keysOf(sample))}
      : {},
  new: ({services, members}, [name = '', sample = '']) => {
    if (!isSample(sample)) return {};
    const sections = {
      DEFAULT: defaultsOf(defaultService, members),
      [freeName({}, sample)]: keysOf(sample),
    };
    return {services: {[name]: sections, ...services}};
  },
  drop: ({services}, [service = '', section = '']) =>
    service in services ? {services: withSection(services, [service, section], undefined)} : {},
  move: ({services}, [service = '', section = '', other = '', place = '']) => {
    const [keys, theirs] = [services[service]?.[section], services[other]?.[place]];
    if (keys === undefined || !(other in services)) return {};
    const isSame = service === other && section === place;
    const left = withSection(services, [service, section], isSame ? undefined : theirs);
    return {services: withSection(left, [other, place], keys)};
  },
  repeat: ({services}, [service = '', section = '', other = '', place = ''], config) => {
    const keys = withoutPrograms(services, service, config)?.[section];
    return keys && other in services ? {services: withSection(services, [other, place], keys)} : {};
  },
  copy: ({services}, [service = '', name = ''], config) => {
    const sections = withoutPrograms(services, service, config);
    return sections ? {services: {[name]: sections, ...services}} : {};
  },
  rename: ({services}, [service = '', name = '']) =>
    service in services && !(name in services)
      ? {services: {...without(services, service), [name]: services[service]!}}
      : {},
  remove: ({services}, [service = '']) => ({services: without(services, service)}),
  expel: ({services, members}, [node]) => {
    const others = (nodes: readonly string[]) => nodes.filter((one) => one !== node);
    const files = Object.entries(services).flatMap(([name, {DEFAULT: keys, ...sections}]) => {
      const nodes = others(keys!['nodes']!.split(' ')).join(' ');
      return nodes === '' ? [] : [[name, {DEFAULT: {...keys, nodes}, ...sections}] as const];
    });
    return members.length > 1
      ? {members: others(members), services: Object.fromEntries(files)}
      : {};
  },
  // Removes the services that have nothing to move, or that claim what an earlier one does.
  untangle: ({services}, _words, config) => {
    const seen = new Set<string | undefined>();
    const files = config.services.flatMap(({name, resources}) => {
      const things = resources.flatMap((one) => [
        ...[heldBy(one) ?? []].flat(),
        ...thingsOf(one, config).flatMap(({id, scope}) => (scope === 'service' ? [] : id)),
      ]);
      const isEmpty = resources.every((one) => one.disabled || one.standby || one.neutral);
      if (isEmpty || things.some((thing) => seen.has(thing))) return [];
      for (const thing of things) seen.add(thing);
      return [[name, services[name]!] as const];
    });
    return {services: Object.fromEntries(files)};
  },
} satisfies Record<string, Rewriter>;

export function isRewrite(verb: string): boolean {
  return Object.hasOwn(rewriters, verb);
}

/** `config` is what the reader has made of `texts`. */
export function rewritten(texts: Texts, words: readonly string[], config: ClusterConfig): Texts {
  const [verb = '', ...rest] = words;
  const rewriter: Rewriter = rewriters[verb as keyof typeof rewriters];
  return isRewrite(verb) ? {...texts, ...rewriter(texts, rest, config)} : texts;
}

/** Two services may name one script, and the simulator would take that for one program. */
function withoutPrograms(
  services: Services,
  service: string,
  config: ClusterConfig,
): Sections | undefined {
  const resources = config.services.find(({name}) => name === service)?.resources ?? [];
  return resources
    .filter(({type}) => samples.get(type)?.isAmbiguous === true)
    .reduce((rest, {rid}) => rest && without(rest, rid), services[service]);
}

/** A section that is new comes last. Without keys it is taken out. */
function withSection(
  services: Services,
  [service, section]: readonly [string, string],
  keys: Keys | undefined,
): Services {
  const before: Sections = services[service] ?? {};
  const sections = keys === undefined ? without(before, section) : {...before, [section]: keys};
  return {...services, [service]: sections};
}

function without<Value>(all: Readonly<Record<string, Value>>, key: string): Record<string, Value> {
  return Object.fromEntries(Object.entries(all).filter(([name]) => name !== key));
}
