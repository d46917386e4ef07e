/** `ha node add`, `replace` and `remove`: a node and all that names it, on all nodes. */

import {isFatal} from '../../config/service/claims.ts';
import {resolve} from 'node:path';
import {setTimeout as delay} from 'node:timers/promises';
import {setKey} from '../../config/edit/ini.ts';
import {
  addNode,
  addToServices,
  fenceSections,
  listedNodes,
  addReadReplica,
} from '../../config/edit/nodes.ts';
import {removeNode, replaceNode} from '../../config/edit/nodes.ts';
import type {Refusal} from '../../config/edit/services.ts';
import {readConfigDirectory, reparse, type ConfigReading} from '../../config/io/read-directory.ts';
import {parseAssignment} from '../../config/edit/key-path.ts';
import {changedTexts, sectionsOf} from '../../config/edit/rewrite-ini.ts';
import {lostProtection} from '../../config/times/protection.ts';
import type {DaemonView} from '../../operator/control/daemon-view.ts';
import {exitCodes} from '../../base/common/exit-codes.ts';
import {isName, type NodeName} from '../../base/common/ids.ts';
import {err, ok, type Result} from '../../base/common/result.ts';
import {isPresent} from '../../operator/status/model.ts';
import {applyChange, tryChange, type Answer, type Change} from '../apply/apply-change.ts';
import {previewText} from '../apply/report-text.ts';
import {confirm} from '../ask-daemon/confirm.ts';
import {runSteps} from '../ask-daemon/run-orders.ts';
import type {Invocation} from '../command-line/invocation.ts';
import {misuse} from '../command-line/usage.ts';
import {printJson} from '../terminal/print.ts';
import {liveView, quietly, refuse, say, tellTrial, writesOf} from '../apply/edits.ts';
import {drain, undrain} from './node.ts';
import {clusterFile} from '../../config/service/service-names.ts';

type Texts = ReadonlyMap<string, string>;

/** The node that leaves the cluster, and the one that comes. One of them may be null. */
interface Exchange {
  readonly gone: string | null;
  readonly added: string | null;
  /** True if the daemon of the new node is heard already. */
  readonly hasJoined: boolean;
  /** True if the new node only gets read replicas of the databases. */
  readonly isReplica: boolean;
}

interface Outlook {
  readonly view: DaemonView;
  /** The protection that the services lose. */
  readonly losses: readonly string[];
}

const goodbyeMs = 10_000;
const pollMs = 250;
const forms: Readonly<Record<string, string>> = {add: 'NEW', replace: 'OLD NEW', remove: 'OLD'};

export async function node(invocation: Invocation): Promise<number> {
  const {world, command, operands, paths, flags} = invocation;
  const [action = '', ...names] = operands;
  if (!Object.hasOwn(forms, action)) {
    return misuse(world, command, `expected add, replace or remove, found "${action}"`);
  }
  const form = forms[action]!.split(' ');
  if (names.length !== form.length) {
    return misuse(world, command, `expected: ha node ${action} ${form.join(' ')}`);
  }
  const gone = names[form.indexOf('OLD')] ?? null;
  const added = names[form.indexOf('NEW')] ?? null;
  if (added !== null && !isName(added)) {
    return misuse(world, command, `"${added}" is not a valid name; use what "uname -n" prints`);
  }
  if (added === null && flags['kw'] !== undefined) {
    return misuse(world, command, '--kw is only for a new node');
  }
  const isReplica = flags['replica'] === true;
  if (isReplica && action !== 'add') return misuse(world, command, '--replica is only for "add"');
  const view = await liveView(invocation);
  if (typeof view === 'number') return view;
  const reading = await readConfigDirectory({directory: resolve(paths.conf), nodeName: view.node});
  const {texts} = reading.files;
  const nodes = listedNodes(texts);
  if (gone !== null && !nodes.includes(gone)) {
    const unknown = {message: `no node is called "${gone}"`, hint: `Known: ${nodes.join(', ')}`};
    return refuse(invocation, unknown, exitCodes.noSuch);
  }
  const hasJoined = view.nodes.some((one) => one.name === added && isPresent(one));
  const exchange = {gone, added, hasJoined, isReplica};
  const misfit = misfitOf(exchange, nodes, view.node);
  if (misfit !== null) return refuse(invocation, misfit, exitCodes.usage);
  const doubt = doubtOf(view, gone);
  if (doubt !== null) return refuse(invocation, doubt, exitCodes.unsafe);
  const edit = edited(texts, exchange, (flags['kw'] as readonly string[] | undefined) ?? []);
  if (!edit.ok) return refuse(invocation, edit.error);
  const changed = changedTexts(texts, (file) => edit.value.get(file)!);
  const after = await reparse(reading.files, changed);
  const fault = faultOf([reading, after], added);
  if (fault !== null) return refuse(invocation, fault);
  const what = `${action} the node ${names.join(' by ')}`;
  const {config} = await reparse(reading.files, new Map());
  const losses = config && after.config ? await lostProtection(config, after.config) : [];
  return carryOut(invocation, {...exchange, view, losses}, {what, write: writesOf(changed)});
}

function misfitOf({gone, added}: Exchange, nodes: readonly string[], own: string): Refusal | null {
  if (gone === own) {
    return {
      message: `${own} cannot remove itself`,
      hint: 'Run this command on a node that stays in the cluster.',
    };
  }
  if (gone === null || added === null || !nodes.includes(added)) return null;
  const hint =
    gone === added
      ? 'A new machine with the same name needs no configuration change. Run "ha invite" ' +
        'here, and "ha join" on the new machine.'
      : `To remove ${gone} without replacing it, run: ha node remove ${gone}`;
  return {message: `${added} is already a node of the cluster`, hint};
}

function doubtOf({nodes}: DaemonView, gone: string | null): Refusal | null {
  const state = nodes.find(({name}) => name === gone)?.state;
  if (state !== 'silent' && state !== 'joining') return null;
  return {
    message:
      `${gone} is unreachable and has not been confirmed powered ` +
      'off, so it may still run services',
    hint: `If it is powered off, run: ha confirm-dead ${gone} --i-have-checked`,
  };
}

/** Returns all texts after the change. */
function edited(
  before: Texts,
  exchange: Exchange,
  keys: readonly string[],
): Result<Texts, Refusal> {
  const {gone, added} = exchange;
  const over = (texts: Texts, changed: Texts): Texts => new Map([...texts, ...changed]);
  if (added === null) {
    const removed = removeNode(before, gone!);
    return removed.ok ? ok(over(before, removed.value)) : removed;
  }
  const named = gone === null ? before : over(before, replaceNode(before, {from: gone, to: added}));
  const keyed = withKeys(named, added, keys);
  if (!keyed.ok) return keyed;
  if (gone !== null) {
    const inherited = inheritedFence(before, {gone, added}, keys);
    return inherited === null ? keyed : err(inherited);
  }
  const listed = addNode(keyed.value, added);
  if (!listed.ok) return listed;
  const texts = over(keyed.value, listed.value);
  const served = exchange.isReplica
    ? addReadReplica(texts, added)
    : ok(addToServices(texts, added));
  return served.ok ? ok(over(texts, served.value)) : served;
}

/** Writes `--kw` into cluster.conf. Outside a fence section a value is for the new node alone. */
function withKeys(texts: Texts, added: string, keys: readonly string[]): Result<Texts, Refusal> {
  if (keys.length === 0) return ok(texts);
  let text = texts.get(clusterFile) ?? '';
  const hint = 'Give keys of cluster.conf, such as --kw hb#2.address=10.0.0.3';
  for (const word of keys) {
    const sections = sectionsOf(text).map(({name}) => name);
    const parsed = parseAssignment(word, [...sections, `fence#${added}.2`]);
    if (!parsed.ok) return err({message: parsed.error.message, hint});
    const {section, key, scope, action, value} = parsed.value;
    const isFence = section.startsWith('fence#');
    if (action !== 'set' || (!isFence && !sections.includes(section))) {
      return err({message: `"${word}" does not set a key of a section of ${clusterFile}`, hint});
    }
    const set = setKey(text, {section, key, scope: scope ?? (isFence ? null : added)}, value);
    if (!set.ok) return err({message: set.error.message, hint});
    text = set.value;
  }
  return ok(new Map([...texts, [clusterFile, text]]));
}

/**
 * The fence device of the old machine would answer "off" for the new one, which runs. So the
 * operator must say something about each fence section that the new node inherits.
 */
function inheritedFence(
  texts: Texts,
  {gone, added}: {readonly gone: string; readonly added: string},
  keys: readonly string[],
): Refusal | null {
  const cluster = texts.get(clusterFile) ?? '';
  if (fenceSections(cluster, added).length > 0) return null;
  const named = keys.map((word) => word.replace(/\.[^.=]*=.*/s, ''));
  for (const old of fenceSections(cluster, gone)) {
    const section = `fence#${added}${old.slice(`fence#${gone}`.length)}`;
    if (named.includes(section)) continue;
    return {
      message:
        `[${old}] powers off the old machine, so it cannot be ` +
        `reused for ${added} automatically`,
      hint:
        `Specify the fence device of ${added}, even if it is the same: add --kw ` +
        `${section}.KEY=VALUE, or first write [${section}] into ${clusterFile}.`,
    };
  }
  return null;
}

/** Checks the new files before a daemon is stopped for them. */
function faultOf(
  [{findings}, after]: readonly [ConfigReading, Pick<ConfigReading, 'findings'>],
  added: string | null,
): Refusal | null {
  const errors = [...findings, ...after.findings].filter(isFatal);
  // A section that lacks a key is left out, which causes further errors.
  const error = errors.find(({code}) => code === 'HA_CONF_MISSING_KEY') ?? errors[0];
  if (error === undefined) return null;
  const {file, message, hint} = error;
  const [, section, key] = /^\[(\S+)\] lacks the key "(\w+)@/.exec(message) ?? [];
  const isOption = file === clusterFile && added !== null && key !== undefined;
  return {
    message: `${file}: ${message}`,
    hint: isOption ? `Add the option --kw ${section}.${key}=VALUE` : (hint ?? ''),
  };
}

async function carryOut(
  invocation: Invocation,
  {gone, added, hasJoined, isReplica, view, losses}: Exchange & Outlook,
  change: Change,
): Promise<number> {
  const isAlive = view.nodes.some((one) => one.name === gone && isPresent(one));
  const exit = isAlive
    ? await stopThenApply(invocation, {gone: gone as NodeName, view, losses}, change)
    : await applyChange(invocation, change);
  if (exit !== exitCodes.done || invocation.flags['dry-run'] === true) return exit;
  if (gone !== null) {
    for (const line of oldFilesWarning(gone)) say(invocation, line);
    say(invocation, 'It also still has the cluster key. To lock it out, run: ha key change');
  }
  if (added !== null && !hasJoined) {
    say(invocation, `Next, run "ha invite" here, and "ha join ${view.node}" on ${added}.`);
  }
  if (isReplica) say(invocation, `To follow the clone on ${added}, run: ha monitor`);
  return exit;
}

/** A machine that can reach no node and no medium cannot learn of its removal. */
function oldFilesWarning(gone: string): readonly string[] {
  return [
    `${gone} still has its old configuration. If it boots without contact to the cluster, it can ` +
      'take services over and cause a split brain.',
    `To prevent that, run on ${gone}: systemctl disable --now ha`,
    `If ${gone} is powered off, boot it with its network and storage unplugged to do so, or ` +
      'reinstall it.',
  ];
}

async function stopThenApply(
  invocation: Invocation,
  {gone, view, losses}: Outlook & {readonly gone: NodeName},
  change: Change,
): Promise<number> {
  const running = view.services.filter(({owner}) => owner === gone).map(({name}) => name);
  const moves = running.length === 0 ? '' : `moves ${running.join(', ')} to other nodes, `;
  const effect = `This ${moves}stops the daemon of ${gone}, and removes ${gone} from the cluster.`;
  const tried = await tryChange(invocation, change);
  if (typeof tried === 'number') return tried;
  if (tried.exit !== exitCodes.done && !lacksOnlyStop(tried)) return tellTrial(invocation, tried);
  if (invocation.flags['dry-run'] === true) {
    if (invocation.flags['json'] === true) {
      printJson(invocation.world, {...tried.report, result: 'dry-run', nodes: [], stops: gone});
    } else invocation.world.stdout.write(previewText({...tried.report, services: []}));
    for (const loss of losses) say(invocation, `warning: ${loss}`);
    say(invocation, `${effect} Nothing was changed.`);
    return exitCodes.done;
  }
  const refused = await confirm(invocation, {flag: 'yes', warning: [effect, ...losses].join('\n')});
  if (refused !== null) return refused;
  // The drain fails if a service finds no other node. It is ended again, so that it does not apply
  // to a later node of the same name.
  for (const verb of running.length === 0 ? [] : [drain, undrain]) {
    const exit = await quietly({...invocation, operands: [gone]}, verb);
    if (exit === exitCodes.done) continue;
    say(
      invocation,
      `${gone} stays in the cluster. To let it run services again, run: ha undrain ${gone}`,
    );
    return exit;
  }
  const command = {verb: 'shutdown', keep: false, keepMs: 600_000} as const;
  const title = `stop the daemon of ${gone}`;
  const stopped = await quietly(invocation, (quiet) =>
    runSteps(quiet, [{node: gone, command, title, duty: 'needed', endsDaemon: true}]),
  );
  if (stopped !== exitCodes.done) return stopped;
  say(invocation, `the daemon of ${gone} is stopped`);
  // Each node must have heard the goodbye.
  for (let waitedMs = 0; waitedMs < goodbyeMs; waitedMs += pollMs) {
    const again = await tryChange(invocation, change);
    if (typeof again === 'number') return again;
    if (!lacksOnlyStop(again)) break;
    await delay(pollMs);
  }
  return applyChange(invocation, {...change, areLossesAgreed: true});
}

/** True if the nodes refuse only because the node still runs. They check that last. */
function lacksOnlyStop({report}: Answer): boolean {
  const codes = report.nodes.flatMap(({code}) => code ?? []);
  return codes.length > 0 && codes.every((code) => code === 'HA_APPLY_UNSAFE');
}
