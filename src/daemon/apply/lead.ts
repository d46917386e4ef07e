/**
 * Leads a change from the node on which `ha apply` was typed. All nodes are locked, in the order of
 * their names, so that one of two operators wins. Nothing is installed BEFORE every node has staged
 * and accepted the files. This node installs last: if it fails before another node has the change,
 * the change exists nowhere.
 */

import {setTimeout as sleep} from 'node:timers/promises';
import {someOf} from '../../base/common/plural.ts';
import {nearMissRemedy} from '../../config/edit/near-misses.ts';
import type {
  ApplyReport,
  ApplyRequest,
  Edits,
  NodeOutcome,
  ServiceChange,
} from '../../operator/control/apply-types.ts';
import {exitCodes} from '../../base/common/exit-codes.ts';
import type {NodeName} from '../../base/common/ids.ts';
import {err, ok, type Result} from '../../base/common/result.ts';
import {adopt, nodeAhead, record, withLoaded, type Parts} from './catch-up.ts';
import {fileChanges} from './file-changes.ts';
import {lastCommon, withFork} from './forks.ts';
import {
  continues,
  filesOf,
  headOf,
  lastApplied,
  withGeneration,
  type History,
  type Overwrite,
} from '../files/history.ts';
import {changesBetween, keyFile, pathsOf, sumsIn, withChanges} from '../files/marks.ts';
import {withFolders, type Change} from '../files/marks.ts';
import type {Claim} from './member.ts';
import type {Accepted, StageRefusal} from './stage-offer.ts';
import type {NodeFiles} from '../files/node-state.ts';
import {rootOwner} from '../files/owners.ts';
import {isOff, refusal, type Refusal} from '../files/ports.ts';
import {serviceChanges} from './service-changes.ts';
import {fetchContents, fetchOffer, type Offer} from './source.ts';
import {silentNode, stepOn, type StepValues} from './steps.ts';
import type {Wish} from './wish.ts';

export type Order = Extract<ApplyRequest, {readonly op: 'apply'}> & {readonly edits: Edits};

export interface Lead {
  readonly parts: Parts;
  readonly claim: Claim;
  readonly order: Order;
  readonly wish: Wish;
  /** The nodes that the wished files name. */
  readonly wanted: readonly string[];
  /** The last generation that `ha apply` had made when the files of the wish were read. */
  readonly seen: number;
  /** Called with what the other nodes are to fetch. */
  readonly offer: (offer: Offer) => void;
}

export interface Outcome {
  readonly exit: number;
  readonly report: ApplyReport;
}

type Refusals = ReadonlyMap<NodeName, StageRefusal>;
type States = ReadonlyMap<NodeName, NodeFiles>;

interface Staging {
  readonly offer: Offer;
  readonly own: Accepted | null;
  readonly accepted: ReadonlyMap<NodeName, StepValues['stage']>;
  readonly refusals: Refusals;
}

/** A node is asked again for so long after it has closed its port for a new one, ms. */
const reconnectMs = 10_000;
const retryMs = 200;

export async function lead(run: Lead): Promise<Outcome> {
  const {parts, claim, wish} = run;
  const {asked, absent, refusals} = castOf(run);
  const notCarried = [
    ...[...wish.files.spared].flatMap(([path, why]) =>
      parts.files.tree.has(path) ? [{path, why}] : [],
    ),
    ...wish.files.unnamed.map((path) => ({path, why: 'the configuration does not refer to it'})),
  ];
  const empty = {generation: null, files: [], services: [], warnings: [], notCarried};
  const report = {...empty, result: 'refused', digest: wish.files.digest, nodes: absent} as const;
  if (refusals.size > 0) return refused(report, refusals);
  const states = new Map<NodeName, NodeFiles>();
  const tried: NodeName[] = [];
  try {
    for (const node of asked) {
      tried.push(node);
      const locked = await stepOn(parts, node, claim, 'lock');
      if (!locked.ok) return refused(report, new Map([[node, locked.error]]));
      if (node !== parts.ports.node) states.set(node, locked.value);
    }
    if (lastApplied(parts.files.history) !== run.seen) {
      const text = 'another change has just been applied. Review it, and try again';
      return refused(report, new Map([[parts.ports.node, refusal('HA_APPLY_BUSY', text)]]));
    }
    return await leadLocked(run, states, report);
  } finally {
    await Promise.all(tried.map((node) => stepOn(parts, node, claim, 'release')));
  }
}

/** Sorts the nodes into those that are asked, and those that are not. */
function castOf({parts, wish, wanted, order}: Lead) {
  const {ports} = parts;
  const peers = ports.peers();
  const asked = [ports.node];
  const absent: NodeOutcome[] = [];
  const refusals = new Map<NodeName, Refusal>();
  for (const [node, state] of peers) {
    if (!wanted.includes(node)) absent.push({node, state: 'removed', lines: []});
    else if (state === 'silent')
      refusals.set(
        node,
        silentNode(node, 'it is unreachable, and has not been confirmed powered off'),
      );
    else if (!isOff(state)) asked.push(node);
    else if (wish.key === undefined || order.force) absent.push({node, state: 'off', lines: []});
    else {
      const text = 'it is down, and a new cluster key could lock it out';
      refusals.set(node, refusal('HA_APPLY_UNSAFE', text, `Start the daemon on ${node} first`));
    }
  }
  for (const node of wanted) {
    const isKnown = node === ports.node || peers.has(node as NodeName);
    if (!isKnown) absent.push({node, state: 'added', lines: []});
  }
  return {asked: asked.sort(), absent, refusals};
}

async function leadLocked(run: Lead, states: States, start: ApplyReport): Promise<Outcome> {
  const {parts, order} = run;
  const base = await baseOf(parts, states);
  let staging = await stageAll(run, states, withWish(run, base));
  if (order.force && [...staging.refusals.values()].some(({conflicts}) => conflicts)) {
    const replaced = await withReplaced(run, base, staging.refusals);
    staging = await stageAll(run, states, withWish(run, replaced));
  }
  const report = described(run, base, staging, start);
  if (staging.refusals.size > 0) return refused(report, staging.refusals);
  const misspelt = order.agreed === 'yes' ? null : nearMissRefusal(staging);
  if (misspelt !== null)
    return refused({...report, services: [], warnings: []}, new Map([misspelt]));
  const nodes = [...staging.accepted.keys()];
  const generation = headOf(staging.offer.history)!.number;
  const end = (result: ApplyReport['result'], exit: number, failed: Refusals = new Map()) => {
    const state = ['dry-run', 'unconfirmed'].includes(result) ? 'accepts' : 'in-force';
    const outcomes = nodes.map((node): NodeOutcome => {
      const {code, lines} = failed.get(node) ?? {};
      return code === undefined
        ? {node, state, lines: []}
        : {node, state: 'failed', code, lines: lines!};
    });
    return {exit, report: {...report, result, generation, nodes: sorted(outcomes, report)}};
  };
  if ([...staging.accepted.values()].every(({isDone}) => isDone))
    return end('unchanged', exitCodes.done);
  if (order.dryRun) return end('dry-run', exitCodes.done);
  const isAgreed = order.agreed === 'yes' || order.agreed === report.digest;
  const asksLosses = order.agreed !== null && report.losses !== undefined;
  if (!isAgreed && (asksLosses || report.services.some((one) => one.isDangerous))) {
    return end('unconfirmed', exitCodes.unsafe);
  }
  const {isDecided, failed} = await installAll(run, [...states.keys()]);
  if (!isDecided) return refused(report, failed);
  return failed.size === 0
    ? end('applied', exitCodes.done)
    : end('incomplete', exitCodes.failed, failed);
}

/**
 * Returns the refusal of the first node for which the files have a new misspelt name. Every node
 * counts, because a reload may already have activated the files on the node that leads the change.
 */
function nearMissRefusal({accepted}: Staging): readonly [NodeName, Refusal] | null {
  for (const [node, {nearMisses}] of accepted) {
    if (nearMisses.length > 0)
      return [node, refusal('HA_APPLY_INVALID', ...nearMisses, nearMissRemedy)];
  }
  return null;
}

interface Base extends Offer {
  readonly overwrites: readonly Overwrite[];
  /** The histories of nodes that have made generations on their own. */
  readonly forks: readonly History[];
}

/** Returns the history to which the change is added. */
async function baseOf(parts: Parts, states: States): Promise<Base> {
  const {ports, files, member} = parts;
  await member.inTurn(async () => {
    await adopt(parts, states);
    if (nodeAhead(parts, states) === null) await record(parts, states);
  });
  const {history, basis} = await latestOf(parts, states);
  const forks = [files.history];
  for (const [node, {head}] of states) {
    if (head === null || continues(history.generations, head)) continue;
    forks.push((await fetchOffer(ports, {node, change: null}, files.history)).history);
  }
  const isApart = (one: History): boolean =>
    headOf(one) !== null && !continues(history.generations, headOf(one)!);
  return {history, basis, overwrites: [], forks: forks.filter(isApart)};
}

async function latestOf(parts: Parts, states: States): Promise<Offer> {
  const {ports, files} = parts;
  const own = headOf(files.history);
  const ahead = nodeAhead(parts, states);
  if (ahead !== null) {
    const {history} = await fetchOffer(ports, {node: ahead, change: null}, files.history);
    const found = history.generations.findLast(({digest}) => digest === files.first?.files.digest);
    // Without a common generation, the author has seen none of the files of the other nodes.
    return {history, basis: own === null ? (found?.id ?? '') : lastCommon(history, files.history)};
  }
  const history =
    own === null && files.first !== null
      ? withLoaded(files.history, files.first, ports.node)
      : files.history;
  return {history, basis: headOf(history)?.id ?? ''};
}

/** Adds the wished files as a generation, unless they are the head already. */
function withWish({parts, claim, order, wish}: Lead, base: Base): Offer {
  const {history, basis, forks} = base;
  const head = headOf(history);
  const owners = ownersAfter(history, wish, order.back !== null);
  const isOwned = JSON.stringify(owners) === JSON.stringify(head?.owners ?? []);
  const isSame = head?.digest === wish.files.digest && wish.key === undefined && isOwned;
  const overwrites = [...wish.overwrites, ...base.overwrites];
  if (isSame && forks.length === 0 && overwrites.length === 0) return base;
  const paths = pathsOf(
    changesBetween(filesOf(history.generations, basis ?? ''), wish.files.marks),
  );
  const next = withGeneration(forks.reduce(withFork, history), wish.files, {
    kind: 'apply',
    author: claim.author,
    node: claim.node,
    at: new Date(parts.ports.wallMs()).toISOString(),
    what: order.what ?? wish.what ?? `applied ${someOf(paths) || 'the same files'}`,
    spared: [...wish.files.spared.keys()],
    overwrites,
    ...(wish.key === undefined ? {} : {key: wish.key}),
    ...(owners.length > 0 && {owners}),
  });
  return {history: next, basis};
}

/**
 * A file goes back to root only if an earlier change has given it away, because an operator may
 * have set its owner on another node by hand. An old generation may not know the owners at all.
 */
function ownersAfter({generations}: History, {files, owners}: Wish, isBack: boolean) {
  const former = generations.findLast((one) => one.owners)?.owners ?? [];
  const rest = former.map(([path, owner]) => [path, isBack ? owner : rootOwner] as const);
  const all = [...new Map([...rest, ...owners])].filter(([path]) => files.marks.has(path));
  return all.sort(([left], [right]) => (left < right ? -1 : 1));
}

/** Keeps in the history what `--force` is about to overwrite: one generation for each node. */
async function withReplaced({parts, claim}: Lead, base: Base, refusals: Refusals): Promise<Base> {
  const {ports, files} = parts;
  const before = filesOf(base.history.generations);
  const overwrites: Overwrite[] = [];
  let {history} = base;
  for (const [node, {conflicts = []}] of refusals) {
    overwrites.push(...conflicts.map(([path, mark]): Overwrite => [node, path, mark]));
    const isKept = ([path, mark]: Change): boolean =>
      path !== keyFile && !/^(?:file|link) .* -$/.test(mark ?? '');
    const lost = conflicts.filter(isKept);
    if (lost.length === 0) continue;
    const sums = sumsIn(lost);
    const contents =
      node === ports.node
        ? new Map((await files.stores(sums)).flatMap((store) => [...store]))
        : await fetchContents(ports, node, sums, history.contents);
    history = withGeneration(
      history,
      {marks: withFolders(withChanges(before, lost)), contents},
      {
        kind: 'replaced',
        author: claim.author,
        node,
        at: new Date(ports.wallMs()).toISOString(),
        what: `${someOf(pathsOf(lost))} on ${node}, before --force`,
        spared: headOf(base.history)?.spared ?? [],
      },
    );
  }
  return {...base, history, overwrites};
}

async function stageAll(run: Lead, states: States, offer: Offer): Promise<Staging> {
  const {parts, claim} = run;
  const {ports, member} = parts;
  run.offer(offer);
  const [own, ...others] = await Promise.all([
    member.inTurn(() => member.stage(claim.change, offer, ports.node)),
    ...[...states.keys()].map(
      async (node) => [node, await stepOn(parts, node, claim, 'stage')] as const,
    ),
  ]);
  const here: Result<StepValues['stage'], StageRefusal> = own.ok
    ? ok({...own.value, digest: own.value.config.digest})
    : own;
  const accepted = new Map<NodeName, StepValues['stage']>();
  const refusals = new Map<NodeName, StageRefusal>();
  for (const [node, result] of [[ports.node, here] as const, ...others]) {
    const other = result.ok && here.ok ? otherReading(ports.node, here.value, result.value) : null;
    const judged = other === null ? result : err(other);
    if (judged.ok) accepted.set(node, judged.value);
    else refusals.set(node, judged.error);
  }
  return {offer, own: own.ok ? own.value : null, accepted, refusals};
}

function otherReading(
  node: string,
  own: StepValues['stage'],
  theirs: StepValues['stage'],
): Refusal | null {
  if (theirs.digest !== own.digest) {
    return refusal(
      'HA_APPLY_INVALID',
      `it interprets the same files differently from ${node}, so they would never become active`,
      'On both nodes, compare the version of ha and the output of: ha config print',
    );
  }
  const split = theirs.gone.find(({service, change}) =>
    own.gone.some((one) => one.service === service && one.change !== change),
  );
  if (split === undefined) return null;
  return refusal(
    'HA_APPLY_UNSAFE',
    `it sees ${split.service} as ${split.change}, but ${node} does not, because the ` +
      "service's directory has changed",
    'Restore the old files, run "ha daemon reload" on each node, and try again',
  );
}

function described(
  {parts, wish}: Lead,
  base: Base,
  staging: Staging,
  start: ApplyReport,
): ApplyReport {
  const {ports} = parts;
  const {history} = staging.offer;
  const before = filesOf(base.history.generations);
  const key =
    wish.key === undefined ? [] : [{path: keyFile, change: 'changed', lines: null} as const];
  const files = [...fileChanges(before, wish.files.marks, history.contents), ...key];
  const after = staging.own?.config;
  const paths = files.map(({path}) => path);
  const isUp = (node: NodeName, resource: string): boolean =>
    staging.accepted.get(node)?.older.includes(resource) === true;
  const own = after === undefined ? [] : serviceChanges({...ports, isUp}, after, paths);
  const answers = [...staging.accepted.values()];
  const failing = answers.flatMap((one) => one.failing ?? []);
  // Another node may have services that this one has never had.
  const all = [...failing, ...own, ...answers.flatMap(({gone}) => gone)];
  const services = onePerService(
    all,
    answers.flatMap((one) => one.reloads ?? []),
  );
  // Each node compares with what it has in force, which may be of another history.
  const losses = [...new Set(answers.flatMap((one) => one.losses ?? []))];
  const more = losses.map((line) => `warning: ${line}`);
  const warnings = [...warningsOf(staging), ...more];
  const nodes = [...staging.accepted.keys()].map((node): NodeOutcome => ({
    node,
    state: 'accepts',
    lines: [],
  }));
  return {
    ...start,
    files,
    services,
    warnings,
    ...(losses.length > 0 && {losses}),
    nodes: staging.refusals.size === 0 ? start.nodes : sorted(nodes, start),
  };
}

/** A warning names its nodes, unless all nodes give it. */
function warningsOf({accepted}: Staging): readonly string[] {
  const all = [...accepted].flatMap(([node, {warnings}]) => warnings.map((line) => ({node, line})));
  return [...Map.groupBy(all, ({line}) => line)].map(([line, found]) =>
    found.length >= accepted.size ? line : `${found.map(({node}) => node).join(', ')}: ${line}`,
  );
}

/** `failed` has the nodes on which the change is not in force. */
async function installAll(
  {parts, claim}: Lead,
  others: readonly NodeName[],
): Promise<{readonly isDecided: boolean; readonly failed: Refusals}> {
  const failed = new Map<NodeName, Refusal>();
  const install = async (node: NodeName): Promise<void> => {
    const installed = await stepOn(parts, node, claim, 'install');
    if (!installed.ok) failed.set(node, installed.error);
  };
  await Promise.all(others.map(install));
  // A node that has not answered, or has failed half way, may have the change all the same.
  const isUntouched = (node: NodeName): boolean =>
    ['HA_APPLY_CHANGED', 'HA_APPLY_BUSY'].includes(failed.get(node)?.code ?? '');
  if (others.length > 0 && others.every(isUntouched)) return {isDecided: false, failed};
  await install(parts.ports.node);
  if (others.length === 0 && isUntouched(parts.ports.node)) return {isDecided: false, failed};
  const waitFor = async (node: NodeName): Promise<void> => {
    const untilMs = performance.now() + reconnectMs;
    for (;;) {
      const result = await stepOn(parts, node, claim, 'await');
      if (result.ok) return void failed.delete(node);
      if (result.error.code !== 'HA_APPLY_SILENT' || performance.now() > untilMs) {
        return void failed.set(node, result.error);
      }
      await sleep(retryMs);
    }
  };
  // A node that moves to another port closes the connection, perhaps before it has answered.
  await Promise.all(
    others.filter((node) => failed.get(node)?.code === 'HA_APPLY_SILENT').map(waitFor),
  );
  if (failed.size === 0) await Promise.all([parts.ports.node, ...others].map(waitFor));
  else {
    const waits = refusal(
      'HA_APPLY_NOT_IN_FORCE',
      `it has installed the files, and is waiting for ${[...failed.keys()].join(', ')}`,
    );
    for (const node of [parts.ports.node, ...others])
      if (!failed.has(node)) failed.set(node, waits);
  }
  return {isDecided: true, failed};
}

function refused(report: ApplyReport, refusals: Refusals): Outcome {
  const nodes = [...refusals].map(([node, {code, lines}]): NodeOutcome => ({
    node,
    state: 'refuses',
    code,
    lines,
  }));
  const [first] = refusals.values();
  return {exit: first!.exit, report: {...report, nodes: sorted(nodes, report)}};
}

function sorted(nodes: readonly NodeOutcome[], report: ApplyReport): readonly NodeOutcome[] {
  return [...nodes, ...report.nodes].sort((left, right) => (left.node < right.node ? -1 : 1));
}

/** The first of `all` counts. What its databases do is added to it. */
function onePerService(
  all: readonly ServiceChange[],
  reloads: readonly ServiceChange[],
): ServiceChange[] {
  const names = new Set([...all, ...reloads].map(({service}) => service));
  return [...names].map((name) => {
    const first = all.find(({service}) => service === name);
    const own = reloads.filter(({service}) => service === name);
    const reload = own.find(({change}) => change === 'needs-restart') ?? own[0];
    if (first === undefined || reload === undefined) return (first ?? reload)!;
    const change = first.change === 'changed' ? reload.change : first.change;
    return {...first, change, text: `${first.text}. ${reload.text}`};
  });
}
