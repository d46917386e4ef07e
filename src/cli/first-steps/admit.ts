/**
 * Decides whether a new node may join, and which files it gets. This code runs on the inviting
 * node.
 */

import {readFile, stat} from 'node:fs/promises';
import {resolve} from 'node:path';
import {messageOf} from '../../base/common/result.ts';
import {addNode} from '../../config/edit/nodes.ts';
import {isFatal} from '../../config/service/claims.ts';
import {reparse, type LoadedConfig} from '../../config/io/read-directory.ts';
import {snapshotOf} from '../../daemon/files/carried.ts';
import {partsOf} from '../../daemon/files/marks.ts';
import {ownersOf} from '../../daemon/files/owners.ts';
import {listTree} from '../../daemon/files/tree.ts';
import type {Admission} from '../../operator/join/io/sessions.ts';
import {
  whyTooMuch,
  type Introduction,
  type JoinEntry,
  type JoinFile,
} from '../../operator/join/messages.ts';
import {exitCodes} from '../../base/common/exit-codes.ts';
import {printable} from '../../operator/status/text.ts';
import {applyChange} from '../apply/apply-change.ts';
import {reachesAll, writesOf} from '../apply/edits.ts';
import type {Invocation} from '../command-line/invocation.ts';
import {loadConfiguration} from '../config/load-config.ts';
import {replaceManagedFile} from '../../base/host/replace-file.ts';
import {clusterFile} from '../../config/service/service-names.ts';
import {encodeEditOf} from '../../config/io/encode-edit.ts';

export interface Admitted extends Admission {
  /** True if the daemons change the files of all nodes, and not only those of this one. */
  readonly isForAll: boolean;
  /** The nodes that do not learn of the new node. */
  readonly others: readonly string[];
}

export interface Guest extends Pick<Introduction, 'node'> {
  /** The address of the joining machine. */
  readonly address: string;
}

const clusterFiles = ['nodes', 'monitor', 'services', 'secret.key', clusterFile];

/** Returns null if this node can invite others. Otherwise returns the reason. */
export async function whyNoCluster(invocation: Invocation): Promise<string | null> {
  const {files, config, findings} = await loadConfiguration(invocation.paths);
  if (config !== null) return null;
  if (!files.texts.has(clusterFile) && !files.texts.has('nodes')) {
    return `There is no configuration in ${invocation.paths.conf} yet. To create one, run: ha init`;
  }
  const first = findings.find(({severity}) => severity === 'error');
  return (
    `The configuration has errors: ${first?.message ?? 'see ha check'}. For details, run: ha ` +
    'check'
  );
}

/**
 * Returns the files for the new node, or why the node is refused. `agree` asks the operator whether
 * the node may join, also if its name is known: any machine can claim a name.
 */
export async function admit(
  invocation: Invocation,
  own: string,
  guest: Guest,
  agree: (isKnown: boolean) => Promise<boolean>,
): Promise<Admitted | string> {
  const {paths} = invocation;
  const loaded = await loadConfiguration(paths);
  if (loaded.config === null)
    return `the configuration of ${own} has errors; to list them, run ha check on ${own}`;
  if (guest.node === own) {
    const hint = 'To rename the new machine, run on that machine: hostnamectl hostname NAME';
    return `both machines are called ${own}, but each node needs its own name. ${hint}`;
  }
  const isKnown = loaded.config.nodes.some((name) => name === guest.node);
  const edit = async (): Promise<ReadonlyMap<string, string> | string> =>
    isKnown ? new Map() : withGuest(await loadConfiguration(paths), guest.node);
  const fault = await edit();
  if (typeof fault === 'string') return fault;
  if (!(await agree(isKnown)))
    return `the operator of ${own} has refused to add ${guest.node} to the cluster`;
  // Read the files and add the new node again, because somebody may have edited them while we
  // waited for the operator's answer.
  const changed = await edit();
  if (typeof changed === 'string') return changed;
  const conf = resolve(paths.conf);
  const files = await filesFor(conf, changed);
  const tooMuch = whyTooMuch(files);
  if (tooMuch !== null) {
    return (
      `${tooMuch}. Add the node by hand instead: on ${own}, add ${guest.node} to the list of ` +
      `nodes, and copy ${conf} to ${guest.node} with scp`
    );
  }
  const more = await moreFor(conf, files);
  if (typeof more === 'string') return more;
  const isForAll = !isKnown && (await reachesAll(invocation));
  const others = loaded.config.nodes.filter((name) => name !== own && name !== guest.node);
  return {
    isForAll,
    others: isKnown || isForAll ? [] : others,
    files,
    more,
    commit: () => (isForAll ? addOnAll(invocation, guest, changed) : addHere(conf, changed)),
  };
}

async function addOnAll(
  invocation: Invocation,
  {node}: Guest,
  changed: ReadonlyMap<string, string>,
): Promise<void> {
  // Over ssh the standard output is the connection to the new node.
  const world = {...invocation.world, stdout: invocation.world.stderr};
  const change = {what: `add the node ${node}`, write: writesOf(changed)};
  const exit = await applyChange({...invocation, world, flags: {}}, change);
  if (exit === exitCodes.done) return;
  throw new Error(
    `the cluster did not accept ${node}. For details, run: ha node add ${node} --dry-run`,
  );
}

async function addHere(conf: string, changed: ReadonlyMap<string, string>): Promise<void> {
  for (const [name, text] of changed) {
    const path = `${conf}/${name}`;
    const bytes = await encodeEditOf(path, text);
    if (!bytes.ok) throw new Error(bytes.error);
    // Each file keeps its mode, because cluster.conf may contain passwords.
    const facts = await stat(path).catch(() => null);
    await replaceManagedFile(path, bytes.value, facts === null ? 0o644 : facts.mode & 0o777);
  }
}

/** Returns the changed files, or the first error that the new node would cause. */
async function withGuest(
  {files}: LoadedConfig,
  node: string,
): Promise<ReadonlyMap<string, string> | string> {
  const added = addNode(files.texts, node);
  if (!added.ok) return `${node} cannot be added: ${added.error.message}. ${added.error.hint}`;
  const {findings} = await reparse(files, added.value);
  const error = findings.find(isFatal);
  if (error === undefined) return added.value;
  const {file, message, hint} = error;
  return `${node} cannot be added to ${file}: ${message}. ${hint ?? ''}`.trim();
}

/**
 * Returns the files to send to the new node: the configuration, and the files that cluster.conf
 * refers to, such as password files.
 */
async function filesFor(
  conf: string,
  changed: ReadonlyMap<string, string>,
): Promise<readonly JoinFile[]> {
  const cluster = await readFile(`${conf}/${clusterFile}`, 'utf8').catch(() => '');
  const named = [...cluster.matchAll(/^[^#\n]*=\s*(\/\S+)\s*$/gm)].flatMap(([, path = '']) => {
    const name = path.startsWith(`${conf}/`) ? path.slice(conf.length + 1) : '';
    return /^\w[\w.+@-]*$/.test(name) ? [name] : [];
  });
  const names = [...new Set([...named, ...clusterFiles])];
  const found: JoinFile[] = [];
  for (const name of names) {
    const path = `${conf}/${name}`;
    const facts = await stat(path).catch(() => null);
    if (facts?.isFile() !== true) continue;
    const text = changed.get(name);
    const bytes = text === undefined ? await readFile(path) : Buffer.from(text);
    found.push({name, mode: facts.mode & 0o777, base64: bytes.toString('base64')});
  }
  return found;
}

/** Returns all other files that `ha apply` carries, or why they can not be read. */
async function moreFor(
  conf: string,
  files: readonly JoinFile[],
): Promise<readonly JoinEntry[] | string> {
  try {
    const {marks, contents} = await snapshotOf(await listTree(conf, new Map()), conf, new Set());
    const names = [...marks.keys()].filter((name) => files.every((one) => one.name !== name));
    const owners = await ownersOf(names, (name) => `${conf}/${name}`);
    return names.toSorted().map((name) => {
      const {kind, mode, sum} = partsOf(marks.get(name)!);
      const base64 = contents.get(sum)?.toString('base64') ?? '';
      const owner = owners.get(name);
      return {name, mode, base64, ...(kind === 'file' ? {} : {type: kind}), ...(owner && {owner})};
    });
  } catch (error) {
    return messageOf(error);
  }
}

export function guestLine({node, address}: Guest): string {
  return printable(address === '' ? node : `${node} (${address.replace(/^::ffff:/, '')})`);
}
