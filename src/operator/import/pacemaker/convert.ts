/**
 * Converts a Pacemaker configuration to understudy's configuration files. The heartbeat links are
 * taken from the corosync configuration.
 */

import {isName} from '../../../base/common/ids.ts';
import {limits} from '../../../base/common/limit-table.ts';
import {unicastLinks, unknownNetwork, type Network} from '../links.ts';
import {Notes} from '../notes.ts';
import type {Key, Plan, PlannedSection} from '../plan.ts';
import {isWorkload} from './agents.ts';
import {alertsOf} from './alerts.ts';
import type {Cib} from './cib.ts';
import type {Context} from './context.ts';
import {Differences} from './differences.ts';
import {fencesOf} from './fences.ts';
import {nameProperties} from './properties.ts';
import {refusalsOf, type Refusal} from './refusals.ts';
import {nameMeta} from './sections.ts';
import {servicesOf, type UnitService} from './services.ts';
import {below} from './xml.ts';

export interface PacemakerSource {
  readonly path: string;
  readonly cib: Cib;
  readonly nodes: readonly string[];
  readonly networks: readonly Network[];
  readonly notes: Notes;
}

/**
 * Maps Pacemaker's `no-quorum-policy` to our `no_quorum`. The setting only matters in clusters of
 * three nodes or more.
 */
const quorum: Readonly<Record<string, string>> = {
  ignore: 'ignore',
  freeze: 'freeze',
  stop: 'stop',
  demote: 'stop',
  suicide: 'self-fence',
  fence: 'self-fence',
};

/** Each round leaves out what the check has refused in the round before. */
const roundsMax = 16;

export function planOf(source: PacemakerSource): Plan {
  const {path, cib, notes} = source;
  const nodes = source.nodes.slice(0, limits.cluster.nodes.most);
  nameProperties(cib, notes);
  for (const one of below(cib.root, 'rsc_defaults')) {
    nameMeta(cib.defaults, {...cib.placeOf(one), title: 'rsc_defaults'}, notes);
  }
  const head = headOf({...source, nodes});
  const others = [...fencesOf(cib, nodes, notes), ...alertsOf(cib, notes)];
  const refused = new Map<string, string>();
  for (let round = 1; ; round += 1) {
    const context = {cib, nodes, notes: new Notes(), differences: new Differences()};
    const {services, ping} = servicesOf(context, refused);
    nameAbsentNodes(context, source.nodes);
    nameUnfenced(context, services, others);
    const plan = {
      source: path,
      cluster: [...head, ...ping, ...others],
      services,
      notes: [...context.differences.list(), ...notes.list(), ...context.notes.list()],
    };
    const refusals = round === roundsMax ? [] : refusalsOf(plan, nodes[0]!);
    const hasChanged = refusals.some(({owner}) => owner === 'cluster')
      ? commentOut(others, refusals)
      : leaveOut(services, refusals, refused);
    if (!hasChanged) return plan;
  }
}

function headOf({cib, nodes, networks, notes}: PacemakerSource): readonly PlannedSection[] {
  const links = unicastLinks(networks, nodes, notes);
  const name = cib.properties.get('cluster-name') ?? '';
  const policy = quorum[cib.properties.get('no-quorum-policy') ?? 'stop'];
  const keys: readonly Key[] = [
    ['name', isName(name) ? name : 'ha'],
    ['nodes', nodes.join(' ')],
    ...(nodes.length > 2 && policy !== undefined ? [['no_quorum', policy] as const] : []),
  ];
  return [{name: 'cluster', keys}, ...(links.length === 0 ? [unknownNetwork] : links)];
}

function nameAbsentNodes({cib, nodes, notes, differences}: Context, all: readonly string[]): void {
  const absent = [...new Set([...cib.nodes, ...all])].filter((node) => !nodes.includes(node));
  if (absent.length === 0) return;
  const limit = `A cluster has up to ${limits.cluster.nodes.most} nodes: choose them with --nodes.`;
  notes.changed(`${absent.join(', ')}: not in the new cluster. ${limit}`);
  const text = `no longer on ${absent.join(', ')}.`;
  differences.add(cib.primitives.filter(isWorkload), {effect: 'fewer', nodes: absent}, text);
}

function nameUnfenced(
  {differences}: Context,
  services: readonly UnitService[],
  sections: readonly PlannedSection[],
): void {
  const fenced = sections
    .filter(({incomplete}) => incomplete === undefined)
    .flatMap(({name}) => [name, name.replace(/\.\d$/, '')]);
  for (const {unit} of services) {
    const nodes = [...unit.scores.keys()].filter((node) => !fenced.includes(`fence#${node}`));
    if (!unit.runs || nodes.length === 0 || unit.scores.size <= (unit.instances ?? 1)) continue;
    const text =
      `not taken over from a silent ${nodes.join(' or ')} without another proof, because no ` +
      'fence device was imported for it.';
    differences.add(unit.enabled, {effect: 'fewer'}, text);
  }
}

/** Turns refused sections of cluster.conf into comments. False if there is none. */
function commentOut(sections: PlannedSection[], refusals: readonly Refusal[]): boolean {
  const found = refusals
    .map(({section, why}) => ({at: sections.findIndex(({name}) => name === section), why}))
    .filter(({at}) => at >= 0);
  for (const {at, why} of found) sections[at] = {...sections[at]!, incomplete: why};
  return found.length > 0;
}

/** Adds the primitives of refused sections to `refused`. False if there is none. */
function leaveOut(
  services: readonly UnitService[],
  refusals: readonly Refusal[],
  refused: Map<string, string>,
): boolean {
  const before = refused.size;
  // An error in [DEFAULT] may only say that it names another service, which is refused.
  const causes = refusals.filter(({section}) => section !== 'DEFAULT');
  for (const {owner, section, why} of causes.length > 0 ? causes : refusals) {
    const service = services.find(({name}) => name === owner);
    if (service === undefined) continue;
    const {members} = service.unit;
    const member = members[service.sections.findIndex(({name}) => name === section) - 1];
    for (const {id} of member === undefined ? members : [member]) refused.set(id, why);
  }
  return refused.size > before;
}
