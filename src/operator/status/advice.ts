/**
 * The last word on each command that a screen offers for a service: whether it may be typed now,
 * and whether clients will notice. The status and `ha explain` both ask here.
 */

import {someOf} from '../../base/common/plural.ts';
import type {InstanceView, ServiceView} from '../../state/view-services.ts';
import {rebuildVerb, type Work} from '../../state/work.ts';
import type {DaemonView} from '../control/daemon-view.ts';
import {commandsMax, type Item} from './item.ts';
import {asSentence, withoutHint} from './sentences.ts';
import {isFrozenInstance, runningNodes} from './model.ts';
import {conflictsWithOperation, whyWaitingHelps} from './operations.ts';

const acting = /^ha (start|stop|restart|switch|takeover|clear|freeze-stop) (\S+)/;

interface Act {
  readonly verb: string;
  readonly service: ServiceView;
  readonly nodes: readonly string[];
}

function actOf({services}: DaemonView, command: string): Act | null {
  const [, verb, name] = acting.exec(command) ?? [];
  const service = verb === undefined ? undefined : services.find((one) => one.name === name);
  if (service === undefined) return null;
  const node = / --node (\S+)/.exec(command)?.[1];
  return {verb: verb!, service, nodes: node === undefined ? runningNodes(service) : [node]};
}

const ridsIn = (command: string): readonly string[] =>
  / --rid (\S+)/.exec(command)?.[1]?.split(',') ?? [];

export function advised(view: DaemonView, commands: readonly string[]): readonly string[] {
  return commands.flatMap((command) => {
    const act = actOf(view, command);
    if (conflictsWithOperation(view, command, act?.service ?? null)) return [];
    if (act === null) return command;
    const {verb, service, nodes} = act;
    if ((heldSentence(act, command) ?? whyNotForced(view, command)) !== null) return [];
    // Its answer would be that nothing could be saved.
    if (verb === 'clear' && view.alarms.some(({code}) => code === 'PERSIST_FAILED')) return [];
    const there = service.instances.filter(({node}) => nodes.includes(node));
    if (verb === 'restart' && there.some(isFrozenInstance)) return [];
    if (unfencedSentence(view, act) !== null) return [];
    if (verb === 'restart' && trialElsewhere(view, act, command) !== null) return [];
    const isAll = command === `ha restart ${service.name}` && nodes.length === 1;
    return isAll && sparesStandbys(view, service) ? `${command} --node ${nodes[0]}` : command;
  });
}

/** If the command is a forced start and waiting can still help, returns what to wait for. */
export function whyNotForced(view: DaemonView, command: string): string | null {
  const act = actOf(view, command);
  const isForced = act?.verb === 'start' && command.includes(' --force');
  return isForced ? whyWaitingHelps(view, act.service) : null;
}

/**
 * New settings are first tried where no client is served. Returns the node on which that is still
 * to do, or where they have failed.
 */
function trialElsewhere(view: DaemonView, {service, nodes}: Act, command: string): string | null {
  const running = runningNodes(service);
  const pending = view.alarms.filter(
    ({code, service: name}) => code === 'RESTART_PENDING' && name === service.name,
  );
  const isForSettings = pending.some(({remedies}) => remedies.includes(command));
  if (!isForSettings || !nodes.some((node) => running.includes(node))) return null;
  const rids = ridsIn(command);
  const isMeant = (rid: string): boolean =>
    rids.includes(rid) || (rids.length === 0 && rid.includes('#'));
  const toDo = (there: string): readonly string[] =>
    pending.flatMap(({node = view.node, remedies}) =>
      node === there ? remedies.flatMap(ridsIn) : [],
    );
  const isFirst = ({node, readiness}: InstanceView): boolean =>
    toDo(node).some((rid) => rids.includes(rid)) ||
    readiness?.checks.some(({word, about}) => word === 'not-ready' && isMeant(about)) === true;
  return service.instances.find((one) => !running.includes(one.node) && isFirst(one))?.node ?? null;
}

/** Null unless the command would be refused, because another service has a thing of this one. */
function heldSentence({verb, service, nodes}: Act, command: string): string | null {
  const {name, heldBy} = service;
  if (heldBy === undefined || !/^(?:re)?start$/.test(verb)) return null;
  // A standby resource does not wait for that.
  const runsThere = nodes.some((node) => runningNodes(service).includes(node));
  if (ridsIn(command).length > 0 && !runsThere) return null;
  const holder = heldBy.holder ?? 'a removed service';
  return `${name} cannot ${verb} while ${heldBy.node} may run one of its resources for ${holder}.`;
}

/** Null unless a restart of a partly running service would be refused for lack of fencing. */
function unfencedSentence({nodes}: DaemonView, {verb, service}: Act): string | null {
  if (verb !== 'restart' || service.serviceClass !== 'data' || runningNodes(service).length > 0)
    return null;
  const silent = nodes.find(({name, state}) => state === 'silent' && service.nodes.includes(name));
  if (silent === undefined) return null;
  return `${service.name} cannot be restarted until ${silent.name} is back or known to be off.`;
}

/** The item with the commands that may be typed now. It says why a start or restart has to wait. */
export function withAdvice<One extends Item<string>>(view: DaemonView, item: One): One {
  const waits = item.commands.flatMap((command) => {
    const act = actOf(view, command);
    if (act === null) return [];
    const node = act.verb === 'restart' ? trialElsewhere(view, act, command) : null;
    const trial = node === null ? [] : `First make sure that the change works on ${node}.`;
    const refusal = heldSentence(act, command) ?? unfencedSentence(view, act);
    return refusal ?? whyNotForced(view, command) ?? trial;
  });
  const commands = advised(view, item.commands);
  const sentences = [...item.sentences, ...waits.slice(0, 1)].map((text) =>
    asSentence(withoutHint(text, commands.slice(0, commandsMax))),
  );
  return {...item, sentences, commands};
}

/** Without a node, `ha restart SVC` begins with the standbys, as a database needs it. */
function sparesStandbys({alarms, node: here}: DaemonView, service: ServiceView): boolean {
  if (service.instances.every(({role}) => role === undefined)) return false;
  return !alarms.some(
    ({code, service: name, node = here}) =>
      code === 'RESTART_PENDING' && name === service.name && !runningNodes(service).includes(node),
  );
}

/** What must be said before the command, if it stops something that serves. */
export function interruptionBy(view: DaemonView, command: string): string | null {
  const [, thawed] = /^ha unfreeze (\S+)/.exec(command) ?? [];
  if (thawed !== undefined) return afterUnfreeze(view, thawed);
  const act = actOf(view, command);
  if (act === null || !/stop|restart|switch/.test(act.verb)) return null;
  const {service, nodes} = act;
  const hit = nodes.filter((node) => runningNodes(service).includes(node));
  const where = runningNodes(service).length > 1 ? ` on ${hit.join(' and ')}` : '';
  const does = command.includes(' --rid ') ? 'It may interrupt' : 'The next command interrupts';
  return hit.length === 0 ? null : `${does} the clients of ${service.name}${where}.`;
}

/** A freeze holds back repairs, and the stop of a service that has lost its lease. */
function afterUnfreeze(view: DaemonView, thawed: string): string | null {
  const running = view.services
    .filter(
      (one) => (thawed.startsWith('--') || one.name === thawed) && runningNodes(one).length > 0,
    )
    .map(({name}) => name);
  const broken = running.filter((name) =>
    view.alarms.some(({code, service}) => code === 'RESOURCE_BROKEN' && service === name),
  );
  if (broken.length > 0)
    return (
      `The next command lets the cluster repair ${someOf(broken)}, which may interrupt ` +
      `clients.`
    );
  const isAlone = view.nodes.some(({state}) => state === 'silent');
  if (running.length === 0 || !isAlone) return null;
  return (
    `A node is unreachable, so the next command may stop ${someOf(running)} and interrupt ` +
    `clients.`
  );
}

/**
 * Returns one note for the cluster, and one for each service, that has an operation in progress.
 * The steps of the operation are in the other items.
 */
export function workItems({work = [], services}: DaemonView): readonly Item[] {
  const oldest = new Map<string | null, Work>(
    work.toSorted((one, other) => one.ageMs - other.ageMs).map((one) => [one.service, one]),
  );
  return [null, ...services.map(({name}) => name)].flatMap((name): readonly Item[] => {
    const order = oldest.get(name);
    if (order === undefined) return [];
    const {node, ageMs} = order;
    const said = {
      title: workTitle(order),
      sentences: ['Wait until it has finished.'],
      commands: [],
    };
    return [{code: 'AT_WORK', node, subject: name ?? '', ageMs, ...said}];
  });
}

function workTitle({service, verb, by, node}: Work): string {
  const who = by.replace(/^peer (\S+) \((.*)\)$/, '$2 on $1');
  if (service === null) return `ha ${verb} is in progress on ${node}, started by ${who}`;
  if (verb === rebuildVerb) return `${node} is rebuilding its standby of ${service}`;
  return `the ${verb} of ${service} is in progress on ${node}, started by ${who}`;
}
