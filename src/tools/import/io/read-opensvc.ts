/** Reads a configuration directory of OpenSVC, and converts it. The directory is not changed. */

import {readdir, realpath, stat} from 'node:fs/promises';
import {join, dirname, resolve} from 'node:path';
import {
  definingFile,
  isLeftOut,
  modeMax,
  type Bundle,
  type BundleEntry,
} from '../../../config/edit/bundle.ts';
import type {IniSection} from '../../../config/read/ini.ts';
import {readBounded} from '../../../base/host/bounded.ts';
import {decodeText} from '../../../config/io/decode-text.ts';
import {readBundle} from '../../../config/io/service-bundle.ts';
import {fileBytesMax, launchersMax} from '../../../config/findings/limits.ts';
import {serviceOfFile} from '../../../config/service/service-names.ts';
import {isName} from '../../../base/common/ids.ts';
import {plural} from '../../../base/common/plural.ts';
import {IniView} from '../ini-view.ts';
import {convertCluster} from '../opensvc/cluster.ts';
import {namespaceNotes} from '../opensvc/namespace.ts';
import {convertService, headOf} from '../opensvc/service.ts';
import {storedNotes, type StoreUser} from '../opensvc/stored.ts';
import {changed, missing, type Imported, type ImportNote} from '../types.ts';
import {addressesOf, type SourceOptions} from './source.ts';

/** Folders with objects that are not services. */
const otherKinds = ['vol', 'cfg', 'sec', 'usr', 'nscfg', 'ccfg'];

interface Found {
  readonly directory: string;
  /** The OpenSVC namespace. Null for a service at the top level of the configuration directory. */
  readonly namespace: string | null;
  readonly service: string;
  /** The name of the service in understudy. */
  readonly name: string;
}

/** `isManaged`: a cluster manager has moved the services, so they were automatic. */
export async function readOpensvc(
  options: SourceOptions,
  {isManaged = false} = {},
): Promise<Imported> {
  const {path: directory, ownNode} = options;
  const [ofCluster, node, auth] = await Promise.all(
    ['cluster.conf', 'node.conf', 'auth.conf'].map((file) => iniOf(join(directory, file))),
  );
  const {found, notes} = await findServices(directory);
  const cluster = withNodeSections(ofCluster!, node!, notes);
  const services: Bundle[] = [];
  const members: string[] = [];
  const users: StoreUser[] = [];
  const hadDaemon = cluster.sections.length > 0;
  const prkey = node!.get('node', 'prkey');
  const bundles = [];
  for (const one of found) {
    const read = await readBundle(one.directory, one.service);
    const bundle = read.ok && read.value !== null ? withOneFile(read.value, notes) : null;
    if (bundle === null) {
      notes.push(
        missing(`${one.name}: ${read.ok ? 'its file is a directory' : read.error.message}`),
      );
      continue;
    }
    const own = await withOwnLaunchers(one.directory, bundle);
    notes.push(...own.unread.map((text) => missing(`${one.name}: ${text}`)));
    const named = renamed(own.bundle, one.name);
    bundles.push({one, named, text: textOf(named)});
  }
  const children = new Set(bundles.flatMap(({text}) => wordsIn(text, 'children')));
  for (const {one, named, text} of bundles) {
    const isChild = children.has(one.name);
    const past = {hadDaemon, isManaged, frozenBy: await frozenFlag(directory, one)};
    const converted = convertService({bundle: named, text, ownNode, prkey, isChild, ...past});
    services.push(converted.bundle);
    notes.push(...converted.notes);
    const {namespace} = one;
    if (namespace !== null) notes.push(...namespaceNotes(text, {...one, namespace}));
    members.push(...wordsIn(text, 'nodes', 'drpnode', 'drpnodes'));
    users.push({...one, text});
  }
  notes.push(...storedNotes(users));
  const listed = [...cluster.words('cluster', 'nodes'), ...cluster.words('cluster', 'drpnodes')];
  const nodes = [...new Set([...listed, ...members, ownNode])].filter(isName);
  const addresses = await addressesOf(nodes);
  const around = {nodes, addresses};
  const converted = convertCluster({cluster, node: node!, auth: auth!, around, ownNode});
  return {cluster: converted.text, services, notes: [...converted.notes, ...notes]};
}

/** OpenSVC 1.9 describes the cluster in node.conf, and later versions still read it there. */
function withNodeSections(cluster: IniView, node: IniView, notes: ImportNote[]): IniView {
  const sections = node.sections.filter(({name}) => /^(?:cluster$|hb#|stonith#)/.test(name));
  const isTwice = ({name}: IniSection): boolean =>
    cluster.sections.some((one) => one.name === name);
  for (const {name} of sections.filter(isTwice)) {
    notes.push(missing(`[${name}] of node.conf is left out, because cluster.conf has it too`));
  }
  return new IniView([...cluster.sections, ...sections.filter((one) => !isTwice(one))]);
}

async function iniOf(path: string): Promise<IniView> {
  const read = await readBounded(path, fileBytesMax);
  return new IniView('failure' in read ? null : decodeText(read.bytes));
}

/** Finds the services at the top level of the configuration directory and in its namespaces. */
async function findServices(directory: string): Promise<{
  readonly found: readonly Found[];
  readonly notes: ImportNote[];
}> {
  const notes: ImportNote[] = [];
  const found = new Map<string, Found>();
  const add = async (folder: string, namespace: string | null): Promise<void> => {
    const files = await namesIn(folder);
    const services = new Set(files.flatMap((file) => serviceOfFile(file) ?? []));
    for (const service of services) {
      if (!isName(service)) {
        notes.push(missing(`"${service}" is not a valid service name in ha: rename its file`));
        continue;
      }
      const name = found.has(service) ? `${namespace ?? 'root'}-${service}` : service;
      const old = `${namespace ?? 'root'}/svc/${service}`;
      if (found.has(name)) {
        notes.push(
          missing(
            `${old} is not imported, because the names ${service} and ${name} are both taken: ` +
              "rename this service's file and import again",
          ),
        );
        continue;
      }
      if (namespace !== null) notes.push(changed(`${old} is imported as ${name}`));
      found.set(name, {directory: folder, namespace, service, name});
    }
  };
  const count = async (folder: string, path: string): Promise<void> => {
    const objects = (await namesIn(folder)).length;
    const text = `${path}: ${plural(objects, 'object')}`;
    if (objects > 0) notes.push(missing(text));
  };
  await add(directory, null);
  for (const kind of otherKinds) await count(join(directory, kind), `root/${kind}`);
  for (const namespace of await namesIn(join(directory, 'namespaces'))) {
    const inside = join(directory, 'namespaces', namespace);
    await add(join(inside, 'svc'), namespace);
    for (const kind of (await namesIn(inside)).filter((one) => one !== 'svc')) {
      await count(join(inside, kind), `${namespace}/${kind}`);
    }
  }
  return {found: [...found.values()], notes};
}

async function namesIn(folder: string): Promise<readonly string[]> {
  const real = await realpath(folder).catch(() => null);
  const names: readonly string[] = real === null ? [] : await readdir(real).catch(() => []);
  return names.toSorted();
}

/**
 * Keeps one of the files that define the service. If there is a `.conf` and an `.env` file, `.conf`
 * is used, as in newer versions of OpenSVC. Null if there is neither.
 */
function withOneFile(bundle: Bundle, notes: ImportNote[]): Bundle | null {
  const {service, entries} = bundle;
  const own = [`${service}.conf`, `${service}.env`];
  const files = entries.filter(({path, kind}) => own.includes(path) && kind === 'file');
  const [first, second] = files;
  if (first === undefined) return null;
  if (second === undefined) return bundle;
  notes.push(changed(`${service}: ${first.path} is imported, and ${second.path} is ignored`));
  return {service, entries: entries.filter((entry) => entry !== second)};
}

function renamed(bundle: Bundle, name: string): Bundle {
  const entries = bundle.entries.map((entry) => ({
    ...entry,
    path: `${name}${entry.path.slice(bundle.service.length)}`,
  }));
  return {service: name, entries};
}

function textOf(bundle: Bundle): string {
  const own = definingFile(bundle);
  return own === null ? '' : decodeText(Buffer.from(own.content, 'base64'));
}

function wordsIn(text: string, ...keys: readonly string[]): readonly string[] {
  const file = new IniView(text);
  return keys.flatMap((key) => file.words(headOf(file), key));
}

/**
 * OpenSVC keeps a freeze in a file below its `var` folder. Returns the file that freezes the
 * service or its node, or null. `etc` is OpenSVC's folder.
 */
async function frozenFlag(
  etc: string,
  {namespace, service}: {readonly namespace: string | null; readonly service: string},
): Promise<string | null> {
  const own = join(...(namespace === null ? [] : ['namespaces', namespace]), 'svc', service);
  // The first two are those of 1.8 and before.
  const flags = ['FROZEN', `FROZEN.${service}`, 'node/frozen', `${own}/frozen`];
  // /var/lib/opensvc for /etc/opensvc, and /opt/opensvc/var for /opt/opensvc/etc.
  const folders = [join(etc, '../../var/lib/opensvc'), join(etc, '../var')];
  for (const path of folders.flatMap((folder) => flags.map((flag) => join(folder, flag)))) {
    if ((await stat(path).catch(() => null)) !== null) return path;
  }
  return null;
}

// Copies an OpenSVC service's launchers, the scripts in its folder `SERVICE.d`. If the folder
// itself is a symbolic link, the result is a real folder with copies of the scripts. If a single
// script is a link, the result is a link to the same file.

const folderMode = 0o755;

interface OwnLaunchers {
  readonly bundle: Bundle;
  /** Launchers that could not be copied, with the reason. */
  readonly unread: readonly string[];
}

async function withOwnLaunchers(directory: string, bundle: Bundle): Promise<OwnLaunchers> {
  const folder = `${bundle.service}.d`;
  const link = bundle.entries.find(({path, kind}) => path === folder && kind === 'link');
  if (link === undefined) {
    const entries = bundle.entries.map((entry) => stillLeading(directory, folder, entry));
    return {bundle: {...bundle, entries}, unread: []};
  }
  const rest = bundle.entries.filter((entry) => entry !== link);
  const target = await realpath(join(directory, folder)).catch(() => null);
  const files = target === null ? null : await readdir(target).catch(() => null);
  if (target === null || files === null) {
    return {
      bundle: {...bundle, entries: rest},
      unread: [`${folder} is a symbolic link that does not point to a directory`],
    };
  }
  const {changedMs} = link;
  const head = {kind: 'folder', mode: folderMode, changedMs, content: ''} as const;
  const entries: BundleEntry[] = [{path: folder, ...head}];
  const names = files.filter((name) => !isLeftOut(name)).sort();
  const unread = names.slice(launchersMax).map((name) => `${folder}/${name}: too many launchers`);
  for (const name of names.slice(0, launchersMax)) {
    const path = `${folder}/${name}`;
    const read = await readBounded(join(target, name), fileBytesMax);
    if ('failure' in read) {
      unread.push(`${path}: ${read.failure}`);
      continue;
    }
    // The mode is copied too, because a launcher that is not executable is disabled.
    const mode = (await stat(join(target, name))).mode & modeMax;
    entries.push({path, kind: 'file', mode, changedMs, content: read.bytes.toString('base64')});
  }
  return {bundle: {...bundle, entries: [...rest, ...entries]}, unread};
}

/**
 * Keeps a symbolic link working after it has been copied. A relative link to a file outside the
 * folder would break, so its target is made absolute.
 */
function stillLeading(directory: string, folder: string, entry: BundleEntry): BundleEntry {
  if (entry.kind !== 'link') return entry;
  const target = resolve(dirname(join(directory, entry.path)), entry.content);
  const isInside = target.startsWith(`${join(directory, folder)}/`);
  return isInside && !entry.content.startsWith('/') ? entry : {...entry, content: target};
}
