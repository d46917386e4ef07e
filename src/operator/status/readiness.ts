/**
 * Finds the nodes that could not take a running service, and words the reason. The first line, the
 * list of problems, the metrics and the alerts all read this.
 */

import type {DaemonView} from '../control/daemon-view.ts';
import type {InstanceView, ServiceView} from '../../state/view-services.ts';
import {formatAge} from '../../base/common/duration.ts';
import {plural} from '../../base/common/plural.ts';
import {evidenceWords} from '../../base/common/proof.ts';
import {
  canBlockSwitchover,
  notChecked,
  readyWords,
  weakestOf,
  type AgedCheck,
  type ReadyWord,
} from '../../base/common/readiness.ts';
import {
  isFailed,
  isFrozenInstance,
  isPresent,
  isRunning,
  mainInstances,
  movesByItself,
} from './model.ts';

export interface Unready {
  readonly service: ServiceView;
  readonly instance: InstanceView;
  readonly word: Exclude<ReadyWord, 'ready'>;
  /** The checks that have not passed, the weakest first. Empty if the node has not told them. */
  readonly checks: readonly AgedCheck[];
  /** True if the service should fail over by itself, and no other node is ready for it. */
  readonly isDecisive: boolean;
}

/** The nodes that accept services. The others are absent, drained, frozen or shutting down. */
export function ableNodes({nodes}: DaemonView): ReadonlySet<string> {
  const able = nodes.filter(
    (node) => isPresent(node) && !node.drained && !node.frozen && !node.leaving,
  );
  return new Set(able.map(({name}) => name));
}

/** A node that has not told counts as ready unless the service has failed there. */
export function isReadyThere({readiness, state}: InstanceView): boolean {
  if (state === 'START_FAILED' || state === 'STOP_FAILED') return false;
  return readiness === undefined || readiness.word === 'ready';
}

/** The weakest first. */
export function unreadyNodes(view: DaemonView): readonly Unready[] {
  const able = ableNodes(view);
  return view.services
    .flatMap((service) => unreadyFor(service, able))
    .sort((one, other) => Number(other.isDecisive) - Number(one.isDecisive) || byWord(one, other));
}

function unreadyFor(service: ServiceView, able: ReadonlySet<string>): readonly Unready[] {
  const {instances} = service;
  if (instances.every(isReadyThere) || !instances.some(isRunning)) return [];
  const passive = instances.filter(
    (one) => able.has(one.node) && !isRunning(one) && !isFrozenInstance(one),
  );
  const heirs = movesByItself(service) ? mainInstances(service) : [];
  const hasHeir = passive.some((one) => heirs.includes(one) && isReadyThere(one));
  return passive.flatMap((instance): readonly Unready[] => {
    const isHeir = heirs.includes(instance);
    const word = wordFor(service, instance);
    if (word === undefined || word === 'ready') return [];
    // A proof that is worse than the word is replaced by another one.
    const isReplaced = (one: AgedCheck) => one.isProof === true && byWord(one, {word}) < 0;
    const checks = (instance.readiness?.checks ?? [])
      .filter(
        (one) => weakestOf([one]) !== null && (isHeir ? !isReplaced(one) : canBlockSwitchover(one)),
      )
      .map(asOfNow)
      .sort(byWord);
    // The word may be newer than the texts.
    const told = checks[0]?.word === word ? causeFirst(instance, checks) : [];
    return [{service, instance, word, checks: told, isDecisive: isHeir && !hasHeir}];
  });
}

/**
 * A scheduled copy has grown older since its check. Alarms and the table of copies tell its age of
 * now, and one screen must not show two.
 */
export function asOfNow<T extends AgedCheck>(check: T): T {
  const {copy, reach, detail, ageMs} = check;
  if (!copy?.lacks?.ms || copy.lacks.bytes !== undefined || reach !== undefined) return check;
  const [then, now] = [copy.lacks.ms, copy.lacks.ms + ageMs];
  const said = detail.replace(` ${formatAge(then)} `, ` ${formatAge(now)} `);
  return {...check, detail: said, copy: {...copy, lacks: {ms: now}}};
}

/** That a standby lacks writes follows from what is wrong with its instance. */
function causeFirst({role}: InstanceView, checks: readonly AgedCheck[]): readonly AgedCheck[] {
  if (role === undefined || checks[0]?.about !== 'copy') return checks;
  const cause = checks.find(
    ({about, detail, isProof}) => about.includes('#') && detail !== notChecked && isProof !== true,
  );
  return cause === undefined ? checks : [cause, ...checks.filter((one) => one !== cause)];
}

/** What hinders only a takeover matters only to a node that needs no order. */
export function wordFor(service: ServiceView, instance: InstanceView): ReadyWord | undefined {
  const isHeir = movesByItself(service) && mainInstances(service).includes(instance);
  return isHeir ? instance.readiness?.word : instance.readiness?.startWord;
}

function byWord(one: {readonly word: string}, other: {readonly word: string}): number {
  const words: readonly string[] = readyWords;
  return words.indexOf(other.word) - words.indexOf(one.word);
}

/** A script may print much. The list of problems and `ha status SVC` show all of it. */
const reasonWidthMax = 200;
const headlineReasonWidthMax = 80;

/** As many whole sentences or clauses as fit. Empty if not even the first one does. */
export function firstClauses(text: string, widthMax = reasonWidthMax): string {
  if (text.length <= widthMax) return text;
  // What a program has said is shown whole or not at all.
  const head = text.slice(0, widthMax + 2).replace(/(?<=, )last output ".*/s, '');
  const clauses = (/^.+(?=[.;] )/s.exec(head) ?? /^.+(?=[:,] )/s.exec(head))?.[0] ?? '';
  // One word, such as `FATAL` or a path, is no clause.
  return beforeOpenBracket(clauses).replace(/(?:^\/|: +)\S+$/, '');
}

/** How the checks `state` and `failure` begin. The cause follows. */
const failedThere = /^(?:it|its stop) has failed there/;

/** What a check has found, without the cause of a failure. */
export function briefOf({detail}: AgedCheck, widthMax?: number): string {
  return failedThere.exec(detail)?.[0] ?? firstClauses(detail, widthMax);
}

/** Why the service is in a failed state on another node. Null until that node has told. */
export function toldFailure({readiness}: InstanceView): string | null {
  const told = readiness?.checks.find(({about, word}) => about === 'state' && word === 'not-ready');
  return told?.detail.replace(failedThere, '').replace(/^: /, '') ?? null;
}

/** A remark in brackets is shown whole or not at all. */
function beforeOpenBracket(text: string): string {
  const open: number[] = [];
  for (const {0: bracket, index} of text.matchAll(/[()]/g)) {
    if (bracket === '(') open.push(index);
    else open.pop();
  }
  return text.slice(0, open[0]).trimEnd();
}

/** For example `db can not move to node2: its copy is 1.1 GB behind (app#1)`. */
export function unreadyText(unready: Unready): string {
  return textWithin(unready, reasonWidthMax);
}

function textWithin({service, instance: {node}, word, checks}: Unready, widthMax: number): string {
  const {name, flex} = service;
  const arrive = flex === undefined ? 'move to' : 'start on';
  // Of a past failure nothing has measured whether its cause is still there.
  const what =
    word === 'unknown' || checks[0]?.about === 'failure'
      ? `it is not known whether ${name} can ${arrive} ${node}`
      : `${name} cannot ${arrive} ${node}`;
  const [check] = checks;
  const reason = check === undefined ? '' : briefOf(check, widthMax);
  if (reason !== '') return `${what}: ${checkText({...check!, detail: reason})}`;
  if (check !== undefined && widthMax < reasonWidthMax) return what;
  const where = `"ha status ${name}" on ${node} shows`;
  return word === 'behind'
    ? `${what}: its replica is behind, and ${where} how far`
    : `${what}: ${where} the reason`;
}

/** What a check has found, with the resource or section that it is about. */
export function checkText({about, detail}: AgedCheck): string {
  const name = evidenceWords(about);
  return about.includes('#') && !detail.includes(name) ? `${detail} (${name})` : detail;
}

/** The checks besides the weakest one, without those that add nothing to it. */
export function furtherChecks({instance, word, checks}: Unready): readonly AgedCheck[] {
  const [weakest, ...others] = checks;
  const isOfCopy =
    weakest?.copy !== undefined || (instance.role !== undefined && word === 'behind');
  return others.filter(
    ({about, detail}) => detail !== notChecked && !(isOfCopy && about === 'copy'),
  );
}

/** Names the weakest check of all, and counts the others. Null if all nodes are ready. */
export function weakestText(all: readonly Unready[]): string | null {
  const [first] = all;
  if (first === undefined) return null;
  // After a failure the resources are only checked anew.
  const furtherOf = (one: Unready) => (isFailed(one.instance) ? 0 : furtherChecks(one).length);
  const more = all.reduce((sum, one) => sum + 1 + furtherOf(one), 0) - 1;
  const text = textWithin(first, headlineReasonWidthMax);
  const rest = plural(more, 'more check has', 'more checks have');
  return more === 0 ? text : `${text}; ${rest} not passed`;
}

/** The command that a check suggests. A comment names the node, unless the command does. */
export function remedyOn({remedy}: AgedCheck, node: string, here: string): readonly string[] {
  if (remedy === undefined) return [];
  return [node === here || remedy.includes(`--node ${node}`) ? remedy : `${remedy}  # on ${node}`];
}
