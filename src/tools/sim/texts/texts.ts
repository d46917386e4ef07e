/** The service files of a cluster as sections and keys, and what the real reader makes of them. */

import {nodeName} from '../../../base/common/ids.ts';
import {quorumOf} from '../../../config/cluster/quorum.ts';
import {clusterDigest} from '../../../config/digest.ts';
import {unknownHost} from '../../../config/unknown-host.ts';
import {parseConfig} from '../../../config/parse.ts';
import type {ClusterConfig} from '../../../config/types.ts';
import {err, ok, type Result} from '../../../base/common/result.ts';
import type {ClusterShape, ServiceShape} from '../shape.ts';
import {numbered, samples} from './samples.ts';

export type Keys = Readonly<Record<string, string>>;
/** A file: its sections by name, in their order. */
export type Sections = Readonly<Record<string, Keys>>;

export interface Texts {
  readonly members: readonly string[];
  readonly services: Readonly<Record<string, Sections>>;
}

/** True if the cluster has service files, and its machines know things instead of services. */
export function hasTexts({services}: ClusterShape): boolean {
  return services.some(({has}) => has !== undefined);
}

export function textsOf({services}: ClusterShape, members: readonly string[]): Texts {
  const files = services.map((service) => {
    const sections: Record<string, Keys> = {DEFAULT: defaultsOf(service, members)};
    for (const sample of service.has ?? []) sections[freeName(sections, sample)] = keysOf(sample);
    return [service.name, sections] as const;
  });
  return {members, services: Object.fromEntries(files)};
}

export function defaultsOf(service: ServiceShape, members: readonly string[]): Keys {
  return {
    nodes: (service.nodes.length === 0 ? members : service.nodes.map((n) => `node${n}`)).join(' '),
    class: service.serviceClass,
    orchestrate: service.orchestrate,
    monitor: `${service.monitorMs}ms`,
    restarts: String(service.restarts),
    start_timeout: `${service.startLimitMs}ms`,
    stop_timeout: `${service.stopLimitMs}ms`,
    check_timeout: '5s',
    settle_timeout: '5s',
  };
}

/** True for a type and a number, such as `disk.vg:2`. */
export function isSample(text: string): boolean {
  return samples.has(/^(.*):\d{1,3}$/.exec(text)?.[1] ?? '');
}

export function keysOf(sample: string): Keys {
  const [type = '', number] = sample.split(':');
  const lines = numbered(samples.get(type)!.keys, Number(number)).split(';');
  return Object.fromEntries(lines.map((line) => line.split(/=(.*)/, 2) as [string, string]));
}

/** The first name that the file does not have, for a sample or a section of that family. */
export function freeName(sections: Sections, like: string): string {
  const family = like.includes('#')
    ? like.split('#')[0]
    : samples.get(like.split(':')[0]!)!.section;
  let number = 1;
  while (`${family}#${number}` in sections) number += 1;
  return `${family}#${number}`;
}

const array = {type: 'hp3par', manager: 'array', username: 'ha', key: '/etc/array'};

/** Returns `cluster` with the members and services of the texts, or the first error in these. */
export function readTexts(texts: Texts, cluster: ClusterConfig): Result<ClusterConfig, string> {
  const {members} = texts;
  const head = {
    'cluster': {name: cluster.name, nodes: members.join(' ')},
    'hb#1': {type: 'multicast'},
    ...Object.fromEntries([1, 2, 3].map((number) => [`array#array${number}`, array])),
  };
  const accept = {HA_CONF_CLASS_UNSAFE: 'The simulator tries each class with each resource.'};
  const services = Object.entries(texts.services).map(
    ([name, one]) => [name, {...one, accept}] as const,
  );
  const files = [...services, ['cluster', head] as const];
  const {config, findings} = parseConfig({
    directory: '/etc/ha',
    facts: unknownHost(members[0]!),
    texts: new Map(files.map(([name, sections]) => [`${name}.conf`, written(sections)])),
  });
  if (config === null) return err(findings.find(({severity}) => severity === 'error')!.message);
  const whole = {...withMembers(cluster, members), services: config.services};
  return ok({...whole, digest: clusterDigest(whole)});
}

function written(sections: Sections): string {
  const lines = Object.entries(sections).flatMap(([name, keys]) => [
    `[${name}]`,
    ...Object.entries(keys).map(([key, value]) => `${key} = ${value}`),
  ]);
  return `${lines.join('\n')}\n`;
}

function withMembers(config: ClusterConfig, members: readonly string[]): ClusterConfig {
  if (members.length === config.nodes.length) return config;
  const nodes = members.map(nodeName);
  const theirs = <Key extends string, Value>(map: ReadonlyMap<Key, Value>) =>
    new Map([...map].filter(([node]) => members.includes(node)));
  const {quorum, links, timing} = config;
  return {
    ...config,
    nodes,
    links: links.map((link) => ({...link, ends: theirs(link.ends)})),
    disks: config.disks.map((disk) => ({
      ...disk,
      device: theirs(disk.device),
      slotBlock: theirs(disk.slotBlock),
    })),
    fences: config.fences.filter(({node}) => members.includes(node)),
    watchdogs: theirs(config.watchdogs),
    // Two nodes can have no majority.
    quorum: quorum && nodes.length > 2 ? quorumOf(quorum.policy, {nodes, links, timing}) : null,
  };
}
