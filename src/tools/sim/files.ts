/** The configuration files of a simulated node, and the edits that an operator makes to them. */

import {serviceClasses} from '../../config/types.ts';
import type {ClusterConfig, ServiceClass, ServiceConfig} from '../../config/types.ts';
import {digestText} from '../../base/common/hash.ts';
import {isRewrite, rewritten} from './texts/rewrite.ts';
import {hasTexts, readTexts, textsOf, type Texts} from './texts/texts.ts';
import {configOf, type ClusterShape} from './shape.ts';
import {nodeName, serviceName} from '../../base/common/ids.ts';
import {withTimesScaled} from './skew.ts';
import type {OwnLink} from '../../config/cluster/own-link.ts';

export interface Files {
  readonly config: ClusterConfig;
  /** How often the ports were changed. */
  readonly ports: number;
  /** How often the shared disks were replaced by empty ones. */
  readonly disks: number;
  /** The service files, if the cluster has any, and the files before the last edit of these. */
  readonly texts?: Texts;
  readonly earlier?: Files;
}

export type Edit =
  /** `no-media` takes the disks and the witness out. */
  | {readonly key: 'ports' | 'disks' | 'no-media'}
  /** The nodes of the cluster and of each service, as in `nodes`. */
  | {readonly key: 'members'; readonly to: string}
  /** Multiplies the dead times and the disk leases. */
  | {readonly key: 'times'; readonly factor: number}
  /** `to` is a list such as `node2+node1`. */
  | {readonly key: 'nodes'; readonly service: string; readonly to: string}
  | {readonly key: 'class'; readonly service: string; readonly to: ServiceClass}
  | {readonly key: 'rename'; readonly service: string; readonly to: string}
  /** An edit of the service files (texts/rewrite.ts), or `rollback`. */
  | {readonly key: 'text'; readonly words: readonly string[]}
  /** `timeout` adds a second to the start timeout. */
  | {readonly key: 'timeout' | 'remove'; readonly service: string};

export function formatEdit(edit: Edit): string {
  if (edit.key === 'text') return edit.words.join(' ');
  if (edit.key === 'times') return `times ${edit.factor}`;
  if (edit.key === 'members') return `members ${edit.to}`;
  if (!('service' in edit)) return edit.key;
  return `${edit.key} ${edit.service}${'to' in edit ? ` ${edit.to}` : ''}`;
}

/** Reads the words that `formatEdit` writes. Returns null if they are no edit. */
export function parseEdit(words: readonly string[]): Edit | null {
  const [key = '', first = '', second = ''] = words;
  const isOfService = key === 'remove' || key === 'rename';
  if ((isRewrite(key) && !isOfService) || key === 'rollback') return {key: 'text', words};
  if (key === 'ports' || key === 'disks' || key === 'no-media') return {key};
  if (key === 'times') return Number(first) > 0 ? {key, factor: Number(first)} : null;
  if (first === '') return null;
  if (key === 'members') return {key, to: first};
  if (key === 'timeout' || key === 'remove') return {key, service: first};
  if ((key === 'rename' || key === 'nodes') && second !== '')
    return {key, service: first, to: second};
  const to = serviceClasses.find((one) => one === second);
  return key === 'class' && to !== undefined ? {key, service: first, to} : null;
}

/** Throws if the reader refuses the service files. */
export function firstFiles(shape: ClusterShape): Files {
  const files = {config: configOf(shape), ports: 0, disks: 0};
  if (!hasTexts(shape)) return files;
  const texts = textsOf(shape, files.config.nodes);
  const read = readTexts(texts, files.config);
  if (!read.ok) throw new Error(read.error);
  return {...files, config: read.value, texts};
}

/** The operator takes back an edit of service files that changes nothing, or that is refused. */
function withTextsEdited(files: Files, before: Texts, words: readonly string[]): Files {
  const {earlier, config} = files;
  if (words[0] === 'rollback') return earlier === undefined ? files : {...earlier, earlier: files};
  const texts = rewritten(before, words, config);
  if (JSON.stringify(texts) === JSON.stringify(before)) return files;
  const read = readTexts(texts, config);
  return read.ok ? {...files, config: read.value, texts, earlier: files} : files;
}

export function edited(files: Files, edit: Edit): Files {
  if (files.texts) return withTextsEdited(files, files.texts, formatEdit(edit).split(' '));
  const ports = files.ports + (edit.key === 'ports' ? 1 : 0);
  const disks = files.disks + (edit.key === 'disks' ? 1 : 0);
  const digest = digestText(`${files.config.digest} ${formatEdit(edit)}`);
  return {config: {...files.config, ...changeOf(files, edit), digest}, ports, disks};
}

const firstPort = 12_000;

/** The `ports` of the files that have this link. A node receives only on its open links. */
export function portsOf({end: {listen}}: OwnLink): number {
  return listen[0] === undefined ? 0 : listen[0].port - firstPort + 1;
}

function changeOf({config, ports}: Files, edit: Edit): Partial<ClusterConfig> {
  switch (edit.key) {
    case 'ports': {
      const group = [{address: '239.0.0.1', port: firstPort + ports}];
      const links = config.links.map((link) => ({
        ...link,
        ends: mapped(link.ends, (end) => ({...end, listen: group, sendTo: group})),
      }));
      return {links};
    }
    case 'disks': {
      const disks = config.disks.map((disk) => ({
        ...disk,
        device: mapped(disk.device, (path) => `${path}b`),
      }));
      return {disks};
    }
    case 'no-media':
      return {disks: [], witness: null};
    case 'members': {
      const nodes = edit.to.split('+').map(nodeName);
      return {nodes, services: config.services.map((service) => ({...service, nodes}))};
    }
    case 'times':
      return withTimesScaled(config, edit.factor);
    default:
      return {services: config.services.flatMap((service) => serviceAfter(service, edit))};
  }
}

function serviceAfter(service: ServiceConfig, edit: Edit): readonly ServiceConfig[] {
  if (!('service' in edit) || edit.service !== service.name) return [service];
  const digest = digestText(`${service.digest} ${formatEdit(edit)}`);
  switch (edit.key) {
    case 'class':
      return [{...service, serviceClass: edit.to, digest}];
    case 'rename':
      return [{...service, name: serviceName(edit.to), digest}];
    case 'nodes':
      return [{...service, nodes: edit.to.split('+').map(nodeName), digest}];
    case 'timeout': {
      const resources = service.resources.map((one) => ({...one, startMs: one.startMs + 1_000}));
      return [{...service, resources, digest}];
    }
    case 'remove':
      return [];
  }
}

function mapped<Key, Value>(
  map: ReadonlyMap<Key, Value>,
  change: (value: Value) => Value,
): ReadonlyMap<Key, Value> {
  return new Map([...map].map(([key, value]) => [key, change(value)]));
}
