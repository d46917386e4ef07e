/**
 * Creates our cluster.conf from OpenSVC's files about the cluster, its nodes and its storage
 * arrays.
 */

import type {IniSection} from '../../../config/read/ini.ts';
import {clusterWords} from '../../../config/language/names.ts';
import {isName} from '../../../base/common/ids.ts';
import {IniView, keyLines, valueOn} from '../ini-view.ts';
import {changed, missing, type ImportNote} from '../types.ts';
import {convertHeartbeats, type Part, type Surroundings} from './heartbeats.ts';

export interface ClusterSource {
  readonly cluster: IniView;
  readonly node: IniView;
  /** auth.conf of OpenSVC 1.x, which contains the storage arrays. */
  readonly auth: IniView;
  readonly around: Surroundings;
  /** The node that node.conf describes. */
  readonly ownNode: string;
}

export function convertCluster(source: ClusterSource): {
  readonly text: string;
  readonly notes: readonly ImportNote[];
} {
  const {cluster, around} = source;
  const name = cluster.get('cluster', 'name') ?? '';
  const parts: readonly Part[] = [
    quorumOf(cluster, around),
    convertHeartbeats(cluster, around),
    ...arraysOf(source),
    ...fencesOf(cluster),
  ];
  const [quorum, ...sections] = parts;
  const lines = [
    '# Made by "ha import opensvc". Use the same file on every node. Run "ha check" after edits.',
    '[cluster]',
    `name = ${isName(name) ? name : 'ha'}`,
    `nodes = ${around.nodes.join(' ')}`,
    ...clusterWords.flatMap((key) => {
      const value = cluster.get('cluster', key);
      return value === null || value === '' ? [] : [`${key} = ${value}`];
    }),
    ...quorum!.lines,
    '',
    ...sections.flatMap((part) => part.lines),
  ];
  const notes = [...parts.flatMap((part) => part.notes), ...leftOut(source)];
  return {text: `${lines.join('\n').trimEnd()}\n`, notes};
}

/**
 * Converts `quorum = true`. With this setting, OpenSVC resets a node that has lost the majority.
 */
function quorumOf(cluster: IniView, {nodes}: Surroundings): Part {
  if (!/^(?:true|yes|y|1|t|on)$/i.test(cluster.get('cluster', 'quorum') ?? '')) {
    return {lines: [], notes: []};
  }
  const hasDisk = cluster
    .family('hb')
    .some(({section}) => valueOn(section, 'type', null)?.toLowerCase() === 'disk');
  if (nodes.length > 2 && !hasDisk) return {lines: ['no_quorum = self-fence'], notes: []};
  const instead = hasDisk
    ? 'ha uses the lease on the shared disk instead'
    : 'with two nodes, the survivor never has a majority; add a shared disk, fencing or a witness';
  return {lines: [], notes: [changed(`quorum = true is not used: ${instead}`)]};
}

const arrayKeys = ['method', 'manager', 'username', 'key', 'cli', 'pwf'] as const;

function arraysOf({cluster, node, auth, around, ownNode}: ClusterSource): readonly Part[] {
  const isArray = (section: IniSection): boolean => valueOn(section, 'type', null) === 'hp3par';
  const written = [...cluster.family('array'), ...node.family('array')];
  const old = auth.sections.map((section) => ({name: section.name, section}));
  const known = new Map(
    [...old, ...written].filter(({section}) => isArray(section)).map((one) => [one.name, one]),
  );
  return [...known.values()].map(({name, section}) => {
    const keys = arrayKeys.flatMap((key) =>
      keyLines(key, around.nodes, (one) => valueOn(section, key, one)),
    );
    const text = `[array#${name}] needs the array's SSH host key. Run: ha array check ${name}`;
    const method = valueOn(section, 'method', null) ?? 'ssh';
    const uuid = method === 'proxy' ? node.get('node', 'uuid') : null;
    const own = uuid === null ? [] : [`uuid@${ownNode} = ${uuid}`];
    const notes = {ssh: [changed(text)], proxy: [changed(proxyText(name))]}[method] ?? [];
    return {lines: [`[array#${name}]`, 'type = hp3par', ...keys, ...own, ''], notes};
  });
}

const proxyText = (name: string): string =>
  `[array#${name}] needs uuid@NODE for each node, from its node.conf. If no public authority ` +
  "has signed the proxy's certificate, copy it here and write ca_file = FILE";

/**
 * Converts the `[stonith#NODE]` sections. They are written commented out, because a fence command
 * without a status check proves nothing. The operator must add that check.
 */
function fencesOf(cluster: IniView): readonly Part[] {
  return cluster.family('stonith').flatMap(({name, section}) => {
    const command = valueOn(section, 'cmd', null) ?? valueOn(section, 'command', null);
    if (command === null) return [];
    const lines = [
      `# [fence#${name}]`,
      `# command = ${command}`,
      '# A command that exits with 2 if the node is off, and with 0 if it is on:',
      '# status = COMMAND',
      '',
    ];
    const text =
      `[stonith#${name}] became [fence#${name}], which is commented out. To use it, ` +
      'uncomment it and set "status" to a command that tells whether the node is off';
    return [{lines, notes: [changed(text)]}];
  });
}

const others: Readonly<Record<string, string>> = {
  arbitrator:
    'OpenSVC arbitrators are not imported; use a witness ("ha witness"), a shared disk or fencing',
  pool: 'ha does not create storage',
  network: 'ha does not create networks; define them in your container engine',
  relay: 'ha does not support relays; send heartbeats over a network or a shared disk',
  hook: 'add an [alert#N] section with a command; ha runs the command after a fault',
};

/** Returns the notes about sections that are not converted, one for each type. */
function leftOut({cluster, node}: ClusterSource): readonly ImportNote[] {
  const kinds = [...cluster.sections, ...node.sections].map(({name}) => name.split('#')[0]!);
  const notes = [...new Set(kinds)].flatMap((kind) => {
    const way = others[kind];
    return way === undefined ? [] : [missing(`[${kind}#...]: ${way}`)];
  });
  const arrays = [...cluster.family('array'), ...node.family('array')].flatMap(({section}) => {
    const type = valueOn(section, 'type', null) ?? 'nothing';
    return type === 'hp3par' ? [] : [missing(`[${section.name}] type = ${type} is not converted`)];
  });
  const vip = cluster.get('cluster', 'vip');
  const text =
    `[cluster] vip = ${vip} was not imported: create a service with this address in its ` +
    '[ip#1] section';
  return [...notes, ...arrays, ...(vip === null ? [] : [missing(text)])];
}
