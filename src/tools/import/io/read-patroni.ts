/**
 * Reads a Patroni cluster: its local configuration, its dynamic configuration, its members, and the
 * files of the local database. Nothing is changed.
 */

import {stat} from 'node:fs/promises';
import {isIP} from 'node:net';
import {isObject, parseJson} from '../../../base/common/fields.ts';
import {err, ok, type Result} from '../../../base/common/result.ts';
import {localFiles, textOf} from '../../../base/host/local-files.ts';
import {ask} from '../../../base/host/query.ts';
import {patroniFile} from '../../../drivers/app/postgresql/config/former-start.ts';
import {entriesFrom} from '../../../drivers/app/postgresql/config/origin.ts';
import {convertPatroni, type PatroniSource} from '../patroni/convert.ts';
import {whyUnsupported} from '../patroni/differences.ts';
import {addressIn, membersIn, nodesOf, type Member, type Node} from '../patroni/members.ts';
import {merged, textAt, treeAt, type Tree} from '../patroni/yaml.ts';
import {changed, type Imported, type ImportNote} from '../types.ts';
import {askPatroni} from './patroni-api.ts';
import {readLocalSettings, type LocalSettings} from './patroni-settings.ts';
import {addressesOf, namesOf, readText, type SourceOptions} from './source.ts';

type Options = Omit<SourceOptions, 'path'> & {readonly path: string | null; readonly conf: string};

export async function readPatroni(options: Options): Promise<Result<Imported, string>> {
  const read = await readSettings(options.path);
  if (!read.ok) return read;
  const {path, settings} = read.value;
  const database = await readDatabase(settings);
  if (!database.ok) return database;
  const found = await readNodes(settings, options);
  if (!found.ok) return found;
  const {nodes} = found.value;
  const notes = [...read.value.notes, ...found.value.notes];
  const {conf} = options;
  return ok(convertPatroni({path, conf, settings, nodes, database: database.value, notes}));
}

/** Returns the local configuration on top of the dynamic one, unless ha cannot run that cluster. */
export async function readSettings(given: string | null): Promise<Result<LocalSettings, string>> {
  const local = await readLocalSettings(given);
  if (!local.ok) return local;
  const {path, settings: own} = local.value;
  const lacking = ['scope', 'postgresql.data_dir'].find((key) => textAt(own, key) === null);
  if (lacking !== undefined) return err(`${path} does not set ${lacking}, which Patroni needs`);
  const data = textAt(own, 'postgresql.data_dir')!;
  if (!data.startsWith('/')) return err(`${path}: postgresql.data_dir must be an absolute path`);
  const live = await askPatroni(own, '/config');
  const file = `${data}/${patroniFile}`;
  const dynamic = live.ok ? live.value : parseJson((await textOf(file)) ?? '');
  const fault = live.ok ? null : `Patroni's REST API does not answer (${live.error})`;
  if (!isObject(dynamic))
    return err(
      `${fault}, and ${file} cannot be read\nRun this command as root on a node where ` +
        'Patroni is running.',
    );
  // Patroni takes these settings only from its dynamic configuration.
  const isLocal = ([key]: [string, unknown]): boolean =>
    !/^(?:synchronous_|standby_cluster$)/.test(key);
  const settings = merged(dynamic, Object.fromEntries(Object.entries(own).filter(isLocal)));
  const unsupported = whyUnsupported(settings);
  if (unsupported !== null) return err(unsupported);
  const notes =
    fault === null
      ? []
      : [changed(`${fault}, so the dynamic configuration was read from ${file}.`)];
  return ok({path, settings, notes: [...local.value.notes, ...notes]});
}

async function readDatabase(settings: Tree): Promise<Result<PatroniSource['database'], string>> {
  const data = localFiles.resolve(textAt(settings, 'postgresql.data_dir')!);
  const directory = textAt(settings, 'postgresql.config_dir') ?? data;
  const entries = await entriesFrom(localFiles, `${directory}/postgresql.conf`);
  const file =
    entries.findLast(({name}) => name === 'hba_file')?.value ?? `${directory}/pg_hba.conf`;
  const hba = await readText(file);
  if (!hba.ok) return err(`cannot read ${file}: ${hba.error}`);
  const [, started = null] =
    /^(\/.*?)\/postgres /.exec((await textOf(`${data}/postmaster.opts`)) ?? '') ?? [];
  const owner = await stat(data).catch(() => null);
  const user = (owner && (await ask(['id', '-nu', String(owner.uid)]))?.trim()) ?? 'postgres';
  const programs = textAt(settings, 'postgresql.bin_dir')?.replace(/\/+$/, '') ?? started;
  return ok({data, programs, user, hba: hba.value});
}

async function readNodes(
  settings: Tree,
  {ownNode, nodes: given}: Options,
): Promise<Result<{nodes: readonly Node[]; notes: readonly ImportNote[]}, string>> {
  const ownMember = textAt(settings, 'name') ?? ownNode;
  const cluster = await askPatroni(settings, '/cluster');
  let members = cluster.ok ? membersIn(cluster.value) : [];
  const isLive = members.length > 0;
  if (!isLive && given === null)
    return err(
      `Patroni does not list its members${cluster.ok ? '' : ` (${cluster.error})`}\n` +
        'Start Patroni, or name all nodes: --nodes A,B',
    );
  if (!isLive) {
    const {host} = addressIn(textAt(settings, 'postgresql.connect_address') ?? ownNode, '');
    const blank = {port: null, api: null, isLeader: false, tags: {}};
    const own = {...blank, name: ownMember, host, tags: treeAt(settings, 'tags')};
    members = given!.map((node): Member =>
      node === ownNode ? own : {...blank, name: node, host: node},
    );
  }
  const hosts = members.flatMap(({host}) => host ?? []);
  const [addresses, names] = await Promise.all([
    addressesOf([...hosts.filter((host) => isIP(host) === 0), ...(given ?? [])]),
    namesOf(ownMember === ownNode ? [] : hosts.filter((host) => isIP(host) !== 0)),
  ]);
  const nodes = nodesOf(members, {ownMember, ownNode, given, addresses, names});
  if (!nodes.ok) return nodes;
  const listed = members.map(({name}) => name).join(', ');
  const text = isLive
    ? `The cluster consists of the members that are running now: ${listed}. ` +
      "Only this node's configuration file was read."
    : 'Patroni does not list its members, so the tags of the other nodes are unknown.';
  return ok({nodes: nodes.value, notes: [changed(text)]});
}
