/**
 * `ha import KIND [DIR]` converts the configuration of another cluster manager. It lists what will
 * work differently, and what `ha check` finds in the converted files.
 */

import {mkdtemp, rm, stat} from 'node:fs/promises';
import {hostname, tmpdir} from 'node:os';
import {join, resolve} from 'node:path';
import type {Finding} from '../../../config/findings/place.ts';
import {readHeartbeat} from '../io/read-heartbeat.ts';
import {readKeepalived} from '../io/read-keepalived.ts';
import {openhaPlaces, opensvcPlaces} from '../../../base/host/other-products.ts';
import {readOpenha} from '../io/read-openha.ts';
import {readOpensvc} from '../io/read-opensvc.ts';
import {readPacemaker} from '../io/read-pacemaker.ts';
import type {SourceOptions} from '../io/source.ts';
import {writeImported, type Written} from './write-imported.ts';
import type {Imported} from '../types.ts';
import {exitCodes} from '../../../base/common/exit-codes.ts';
import {ok, type Result} from '../../../base/common/result.ts';
import type {Invocation} from '../../../cli/command-line/invocation.ts';
import {misuse} from '../../../cli/command-line/usage.ts';
import {loadConfiguration} from '../../../cli/config/load-config.ts';
import {faultOfNodes, wordsOf} from '../../../cli/first-steps/choose.ts';
import {importLines} from './import-lines.ts';
import {printLines} from '../../../cli/terminal/print.ts';
import {initFailure} from '../../../cli/verbs/init.ts';

interface Source {
  /** Where the old files usually are. The first one that exists is read. */
  readonly places: readonly string[];
  readonly read: (options: SourceOptions) => Promise<Result<Imported, string>>;
}

const sources: Readonly<Record<string, Source>> = {
  opensvc: {
    places: opensvcPlaces,
    read: async (options) => ok(await readOpensvc(options)),
  },
  heartbeat: {places: ['/etc/ha.d', '/etc/heartbeat'], read: readHeartbeat},
  pacemaker: {places: ['/var/lib/pacemaker/cib/cib.xml'], read: readPacemaker},
  keepalived: {places: ['/etc/keepalived/keepalived.conf'], read: readKeepalived},
  openha: {places: openhaPlaces, read: readOpenha},
};

export async function importFrom(invocation: Invocation): Promise<number> {
  const {world, paths, operands, command, flags} = invocation;
  const [kind = '', given] = operands;
  const source = Object.hasOwn(sources, kind) ? sources[kind] : undefined;
  if (source === undefined && kind !== 'patroni') {
    const kinds = [...Object.keys(sources), 'patroni'].join(', ');
    return misuse(world, command, `expected one of ${kinds}, found "${kind}"`);
  }
  const ownNode = paths.nodeName ?? hostname();
  const nodes = wordsOf(flags['nodes']);
  const fault = nodes === null ? null : faultOfNodes(nodes);
  if (fault !== null) return misuse(world, command, fault);
  const isHandover = flags['handover'] === true;
  if (isHandover && kind !== 'patroni')
    return misuse(world, command, '--handover is only for patroni');
  // Patroni has no fixed places, because its process or its unit names its configuration.
  const places = given === undefined ? (source?.places ?? []) : [resolve(given)];
  const path = await firstPlace(places);
  if (path === null && places.length > 0) {
    world.stderr.write(
      `ha: no ${kind} configuration was found in ${given ?? places.join(' or ')}\n`,
    );
    return exitCodes.noSuch;
  }
  if (isHandover) return (await import('./handover.ts')).handOver(invocation, path);
  const conf = resolve(paths.conf);
  const read = await (source === undefined
    ? (await import('../io/read-patroni.ts')).readPatroni({path, ownNode, nodes, conf})
    : source.read({path: path!, ownNode, nodes}));
  if (!read.ok) {
    world.stderr.write(`ha: ${read.error}\n`);
    return exitCodes.failed;
  }
  const imported = read.value;
  const isDry = flags['dry-run'] === true;
  try {
    const {written, findings} = isDry
      ? await tryOut(invocation, imported)
      : await carryOut(invocation, conf, imported);
    printLines(world, importLines({imported, written, findings, conf, isDry}));
    const isRefused = findings.some(({severity}) => severity === 'error');
    return isRefused || written.some(({isNew}) => !isNew) ? exitCodes.failed : exitCodes.done;
  } catch (error) {
    const {text, exit} = initFailure(paths.conf, error);
    world.stderr.write(text);
    return exit;
  }
}

async function firstPlace(places: readonly string[]): Promise<string | null> {
  for (const place of places) {
    if ((await stat(place).catch(() => null)) !== null) return place;
  }
  return null;
}

interface Outcome {
  readonly written: readonly Written[];
  readonly findings: readonly Finding[];
}

async function carryOut({paths}: Invocation, conf: string, imported: Imported): Promise<Outcome> {
  const written = await writeImported(conf, imported);
  const {findings} = await loadConfiguration({...paths, conf});
  // Hide two findings. secret.key is expected to be missing, because `ha init` creates it after the
  // import. And missing files for environment variables are already listed in the import's notes.
  const known = ['HA_CONF_SECRET_MISSING', 'HA_CONF_VALUE_MISSING'];
  return {written, findings: findings.filter(({code}) => !known.includes(code))};
}

/** Writes the files into a temporary folder to check them, and removes the folder. */
async function tryOut(invocation: Invocation, imported: Imported): Promise<Outcome> {
  const folder = await mkdtemp(join(tmpdir(), 'ha-import-'));
  try {
    const conf = resolve(invocation.paths.conf);
    // cluster.conf names the other new files by their absolute paths.
    let {cluster} = imported;
    for (const {name} of imported.copies ?? [])
      cluster = cluster.replaceAll(join(conf, name), () => join(folder, name));
    const {written, findings} = await carryOut(invocation, folder, {...imported, cluster});
    const named = written.map(({path}) => join(conf, path.slice(folder.length)));
    const there = await Promise.all(named.map((path) => stat(path).catch(() => null)));
    return {
      written: named.map((path, at) => ({path, isNew: there[at] === null})),
      findings: findings.map((one) => ({
        ...one,
        message: one.message.replaceAll(folder, () => conf),
      })),
    };
  } finally {
    await rm(folder, {recursive: true, force: true});
  }
}
