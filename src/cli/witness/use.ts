/**
 * The `ha witness` actions that run on a cluster node. `use` sets the node up with a witness's
 * access code. `check` tests the connection to the witness.
 */

import {randomBytes} from 'node:crypto';
import {rm} from 'node:fs/promises';
import {hostname} from 'node:os';
import {isIPv6} from 'node:net';
import {resolve} from 'node:path';
import {
  EtcdSession,
  trialWrite,
  warningsIn,
  type Asked,
  type Request,
} from '../../arbitration/io/etcd-session.ts';
import {findKey, setKey} from '../../config/edit/ini.ts';
import {rewriteIni} from '../../config/edit/rewrite-ini.ts';
import type {WitnessFiles} from '../../config/types.ts';
import {exitCodes} from '../../base/common/exit-codes.ts';
import {nodeName} from '../../base/common/ids.ts';
import {ok, type Result} from '../../base/common/result.ts';
import {printable} from '../../operator/status/text.ts';
import {accessText, readCode, type Grant} from '../../witness/code.ts';
import {prefixOf, witnessPort} from '../../witness/record.ts';
import {applyChange} from '../apply/apply-change.ts';
import {reachesAll, withFlags} from '../apply/edits.ts';
import {ask as askDaemon, viewOf} from '../ask-daemon/ask.ts';
import type {Invocation} from '../command-line/invocation.ts';
import {misuse} from '../command-line/usage.ts';
import {install, reload} from '../config/install-file.ts';
import {usableConfig, type UsableConfig} from '../config/usable-config.ts';
import {replaceManagedFile} from '../../base/host/replace-file.ts';
import {clusterFile} from '../../config/service/service-names.ts';
import {isMajority} from '../../lease/majority.ts';
import {isFull} from '../../arbitration/etcd-answer.ts';

const section = 'arbitrator#1';
const questionMs = 5_000;
const nowMs = (): number => performance.now();

/**
 * The password, key and certificates for the witness. The file is in the folder of cluster.conf, so
 * that `ha join` copies it to a new node.
 */
const accessFile = 'witness.pem';

function urlOf(address: string): string {
  return `https://${isIPv6(address) ? `[${address}]` : address}:${witnessPort}`;
}

export async function use(invocation: Invocation): Promise<number> {
  const {world, command, operands, paths, flags} = invocation;
  const typed = operands[1] ?? (await world.ask(world.canAsk ? 'Code: ' : ''));
  const code = readCode(typed ?? '');
  if (!code.ok) return misuse(world, command, code.error);
  const grant = code.value;
  const loaded = await usableConfig(invocation);
  if (typeof loaded === 'number') return loaded;
  const text = loaded.files.texts.get(clusterFile) ?? '';
  const url = urlOf(grant.address);
  const former = findKey(text, {section, key: 'endpoints', scope: null})?.raw ?? url;
  if (former !== url && flags['force'] !== true) {
    const why =
      `${clusterFile} already has another witness, ${former}. To use this one instead, ` +
      'add --force.';
    world.stderr.write(`ha: ${printable(why)}\n`);
    return exitCodes.configuration;
  }
  const path = `${resolve(paths.conf)}/${accessFile}`;
  const edited = withSection(text, grant, path);
  if (!edited.ok) {
    world.stderr.write(`ha: ${printable(edited.error.message)}\n`);
    return exitCodes.configuration;
  }
  const refusal = await tried(grant, path);
  if (refusal !== null) {
    world.stderr.write(`ha: ${printable(refusal)}\nNothing was written.\n`);
    return exitCodes.unreachable;
  }
  if (await reachesAll(invocation)) {
    const write = new Map([
      [clusterFile, {text: edited.value}],
      [accessFile, {text: accessText(grant), mode: 0o600}],
    ]);
    const what = `use the witness ${grant.address}`;
    // Here --force does not mean that files of other nodes may be overwritten.
    return applyChange(withFlags(invocation, {force: false}), {what, write});
  }
  return useHere(invocation, loaded, {text: edited.value, access: accessText(grant)});
}

/** Changes only this node, because the daemons of the cluster can not do it for all. */
async function useHere(
  invocation: Invocation,
  loaded: UsableConfig,
  edited: {readonly text: string; readonly access: string},
): Promise<number> {
  const {world, paths, flags} = invocation;
  const text = loaded.files.texts.get(clusterFile) ?? '';
  const path = `${resolve(paths.conf)}/${accessFile}`;
  if (flags['dry-run'] === true) {
    world.stdout.write(`${printable(path)} and ${clusterFile}: would be written on this node\n`);
    return exitCodes.done;
  }
  await replaceManagedFile(path, edited.access, 0o600);
  world.stdout.write(`${printable(path)}: written\n`);
  const own = paths.nodeName ?? hostname();
  const others = loaded.config.nodes.filter((name) => name !== own);
  const file = `${resolve(paths.conf)}/${clusterFile}`;
  const opened = {service: '', file: clusterFile, path: file, text, loaded};
  // If this node already uses this witness and only the access code is new, then witness.pem has
  // changed but cluster.conf has not. Reloading the daemon is then enough.
  const isSame = edited.text === text;
  const exit = isSame
    ? await reload(invocation)
    : await install({...invocation, flags: {}}, opened, edited.text);
  if (exit !== exitCodes.done) return exit;
  if (others.length > 0) {
    world.stdout.write(
      `Run the same command on ${others.join(' and ')}, unless you already have.\n`,
    );
  }
  return exit;
}

function withSection(text: string, {name, address}: Grant, path: string): Result<string> {
  const lines = {
    type: 'etcd',
    endpoints: urlOf(address),
    prefix: prefixOf(name),
    user: name,
    password_file: path,
    ca_file: path,
    cert_file: path,
    key_file: path,
  };
  // A value that one node has for another witness would take precedence over the new one.
  const common = rewriteIni(text, {
    entry: ({key, scope}, {name: own}) =>
      own === section && scope !== null && key in lines ? null : {},
  });
  return Object.entries(lines).reduce<Result<string>>(
    (edited, [key, value]) =>
      edited.ok ? setKey(edited.value, {section, key, scope: null}, value) : edited,
    ok(common),
  );
}

/**
 * Tests the new certificate and password against the witness, before they are installed. Returns
 * null if they work, otherwise an error message.
 */
async function tried(grant: Grant, path: string): Promise<string | null> {
  const trial = `${path}.${randomBytes(6).toString('hex')}`;
  await replaceManagedFile(trial, accessText(grant), 0o600);
  try {
    const files = {ca: trial, cert: trial, key: trial, user: grant.name, password: trial};
    const asked = await ask(urlOf(grant.address), files, {
      path: '/v3/kv/range',
      body: {key: keyOf(prefixOf(grant.name))},
    });
    return asked.ok ? null : `could not log in to the witness: ${asked.detail}`;
  } finally {
    await rm(trial, {force: true});
  }
}

const keyOf = (prefix: string): string => Buffer.from(`${prefix}/`).toString('base64');

async function ask(url: string, files: WitnessFiles, request: Request): Promise<Asked> {
  const session = new EtcdSession(files, nowMs);
  try {
    return await session.ask(url, request, questionMs);
  } finally {
    session.close();
  }
}

/** Shows which members of the witness take a write of this node. cluster.conf lists them. */
export async function check(invocation: Invocation): Promise<number> {
  const {world, paths} = invocation;
  const loaded = await usableConfig(invocation);
  if (typeof loaded === 'number') return loaded;
  const {witness} = loaded.config;
  if (witness === null) {
    const how = 'Run "ha witness add NAME" on a third machine, then "ha witness use" on this node.';
    world.stderr.write(`ha: ${clusterFile} has no [${section}]. ${how}\n`);
    return exitCodes.configuration;
  }
  const files = witness.files.get(nodeName(paths.nodeName ?? hostname()));
  const lines = await Promise.all(
    witness.endpoints.map((url) =>
      answerOf(url, files ?? null, `${witness.prefix}/${loaded.config.name}`),
    ),
  );
  for (const {text} of lines) world.stdout.write(`${printable(text)}\n`);
  const answering = lines.filter((line) => line.isOk).length;
  const isEnough = isMajority(answering, witness.endpoints.length);
  const problem = isEnough
    ? await objectionOfDaemon(invocation)
    : adviceFor(lines.map(({text}) => text));
  if (problem !== null) world.stdout.write(`${problem}\n`);
  return problem === null ? exitCodes.done : exitCodes.unreachable;
}

/**
 * Returns why the daemon does not use a witness that takes writes, such as one that was restored.
 * Returns null if no daemon runs, or if its fault needs no operator.
 */
async function objectionOfDaemon(invocation: Invocation): Promise<string | null> {
  const answer = await askDaemon(invocation, {op: 'view', node: null});
  const alarms = answer.ok ? viewOf(answer.value)?.alarms : [];
  const alarm = alarms?.find((one) => one.code === 'ARBITER_FAILED' && one.severity === 'critical');
  return alarm === undefined ? null : printable(`However, the daemon reports that ${alarm.text}`);
}

/** Says what follows if too few members take writes. `answers` has one line for each member. */
function adviceFor(answers: readonly string[]): string {
  const fault =
    answers.length === 1
      ? 'The witness accepts no writes'
      : 'Too few etcd members accept writes to form a quorum';
  const remedy = answers.some(isFull)
    ? 'Run "ha witness create" on the witness machine. If you run etcd yourself, compact and ' +
      'defragment it, and then run "etcdctl alarm disarm".'
    : 'Run "ha witness" on the witness machine. If you run etcd yourself, read its log.';
  return `${fault}, so takeovers that rely on the witness are not possible.\n${remedy}`;
}

async function answerOf(
  url: string,
  files: WitnessFiles | null,
  root: string,
): Promise<{readonly isOk: boolean; readonly text: string}> {
  if (files === null) {
    return {isOk: false, text: `${url}: not checked, because this machine is not a cluster node`};
  }
  const startMs = nowMs();
  const asked = await ask(url, files, trialWrite(root));
  if (!asked.ok) return {isOk: false, text: asked.detail};
  const warnings = Object.values(warningsIn(asked.body).warnings ?? {});
  const but = warnings.length === 0 ? '' : `, but reports: ${warnings.join('; ')}`;
  return {isOk: true, text: `${url}: answers after ${Math.ceil(nowMs() - startMs)} ms${but}`};
}
