/** What the reader process does: it reads and checks a configuration, and gives it as data. */

import {posix} from 'node:path';
import {nodeName} from '../../base/common/ids.ts';
import {decidingFiles} from '../../config/check/deciding-files.ts';
import type {ConfigFiles} from '../../config/config-files.ts';
import type {Finding} from '../../config/findings/place.ts';
import {judgeAccepted, type TextsToJudge} from '../../config/io/judge-accepted.ts';
import {loadConfig, type Coming, type LoadedConfig} from '../../config/io/read-directory.ts';
import {namedPaths} from '../../config/parse.ts';
import type {ClusterConfig} from '../../config/types.ts';
import {foldersAbove, isFolder, type Change} from './marks.ts';
import {readHead} from '../../config/draft.ts';
import {silent} from '../../config/findings/findings.ts';
import type {Move} from './stage.ts';

/** At most one of the optional fields is set. Without any, the directory is read as it is. */
export interface Source {
  readonly directory: string;
  readonly nodeName: string;
  /** Texts in place of the files, such as the last accepted ones. */
  readonly given?: Pick<TextsToJudge, 'texts' | 'lost'>;
  /** A change that is not installed yet. */
  readonly staged?: Staged;
}

/** Paths are relative to the configuration directory. */
interface Staged {
  /** The absolute path of the folder that has the new files. */
  readonly root: string;
  readonly changes: readonly Change[];
  /** The links that the directory will have, each with its target. */
  readonly links: ReadonlyMap<string, string>;
  readonly moves: readonly Move[];
}

export interface Reading {
  /** Null if a finding is an error. */
  readonly config: ClusterConfig | null;
  readonly findings: readonly Finding[];
  readonly files: ConfigFiles;
  /** The nodes of the cluster, even if the configuration has errors. */
  readonly nodes: readonly string[];
  /** The files on which the result depends. After a change of one it must be read again. */
  readonly paths: readonly string[];
  /** Those of them that are scripts. */
  readonly scripts: readonly string[];
}

/** The limit of the kernel for the links in one path. */
const linksMax = 40;

export async function readSource(source: Source): Promise<Reading> {
  const {config, findings, files} = await load(source);
  const read = {config, findings, files, nodes: config?.nodes ?? readHead(files, silent).nodes};
  if (config === null) return {...read, paths: namedPaths(files).deciding, scripts: []};
  const deciding = decidingFiles(config, nodeName(source.nodeName), files);
  const paths = [...new Set(deciding.map(({path}) => path))];
  const scripts = deciding.filter(({kind}) => kind === 'script').map(({path}) => path);
  return {...read, paths, scripts};
}

async function load({given, staged, ...place}: Source): Promise<LoadedConfig> {
  if (given !== undefined) return judgeAccepted({...place, ...given});
  if (staged !== undefined)
    return loadConfig({...place, coming: comingOf(place.directory, staged)});
  return loadConfig(place);
}

function comingOf(directory: string, {root, changes, links, moves}: Staged): Coming {
  const prefix = `${directory}/`;
  const changed = new Map(changes);
  const touched = new Set(changes.flatMap(([path]) => [path, ...foldersAbove(path)]));
  const relative = (path: string): string =>
    path.startsWith(prefix) ? path.slice(prefix.length) : '';
  /** Follows the links that the directory will have. */
  const resolved = (path: string, count = 0): string => {
    const own = relative(path);
    const link = [own, ...foldersAbove(own)].find((one) => links.has(one));
    if (link === undefined || count === linksMax || changes.length === 0) return path;
    const start = posix.resolve(posix.dirname(prefix + link), links.get(link)!);
    return resolved(`${start}${own.slice(link.length)}`, count + 1);
  };
  const unmoved = (path: string): string => {
    const move = moves.find(([, to]) => `${path}/`.startsWith(`${prefix}${to}/`));
    return move === undefined ? path : prefix + move[0] + relative(path).slice(move[1].length);
  };
  const locateLink = (path: string): string =>
    changed.has(relative(path)) ? `${root}/${relative(path)}` : unmoved(path);
  return {
    locate: (path) => locateLink(resolved(path)),
    locateLink,
    isTouched: (path) => touched.has(relative(path)),
    async namesIn(path, list) {
      const real = resolved(path);
      const own = real === directory ? '.' : relative(real);
      if (own !== '.' && !touched.has(own)) return list(unmoved(real));
      const found = await list(real);
      if (typeof found === 'string' && !isFolder(changed.get(own))) return found;
      const names = new Set(typeof found === 'string' ? [] : found);
      for (const [one, mark] of changes) {
        if (posix.dirname(one) !== own) continue;
        if (mark === null) names.delete(posix.basename(one));
        else names.add(posix.basename(one));
      }
      for (const [, to] of moves) if (posix.dirname(to) === own) names.add(posix.basename(to));
      return [...names];
    },
  };
}
