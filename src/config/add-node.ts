/** Adds a node to the key `nodes` in cluster.conf and to OpenHA's file `nodes`, if they exist. */

import {ok, type Result} from '../kernel/result.ts';
import {clusterFile} from './cluster-file.ts';
import {setKey, type KeyPath} from './edit-ini.ts';
import {silent} from './findings.ts';
import {readIni, unquote} from './ini.ts';

const path: KeyPath = {section: 'cluster', key: 'nodes', scope: null};

/**
 * Adds `node` to the end of the node lists. Returns the new text of each file that this changes, by
 * file name.
 */
export function addNode(
  texts: ReadonlyMap<string, string>,
  node: string,
): Result<ReadonlyMap<string, string>> {
  const changed = new Map<string, string>();
  const openha = texts.get('nodes');
  if (openha !== undefined) {
    const lineEnd = openha === '' || openha.endsWith('\n') ? '' : '\n';
    changed.set('nodes', `${openha}${lineEnd}${node}\n`);
  }
  const cluster = texts.get(clusterFile);
  const listed = cluster === undefined ? null : listedIn(cluster);
  if (cluster === undefined || listed === null) return ok(changed);
  const edited = setKey(cluster, path, `${listed} ${node}`);
  if (!edited.ok) return edited;
  changed.set(clusterFile, edited.value);
  return ok(changed);
}

function listedIn(text: string): string | null {
  const {sections} = readIni(clusterFile, text, silent);
  const entries = sections.find(({name}) => name === path.section)?.entries ?? [];
  const entry = entries.findLast(({key, scope}) => key === path.key && scope === null);
  return entry === undefined ? null : unquote(entry.raw);
}
