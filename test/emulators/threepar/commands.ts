/**
 * The command line of an array: what it does, what it prints, and what it refuses.
 * No source of the array is public. "2.1" is `opensvc/drivers/resource/sync/hp3par/__init__.py` of
 * OpenSVC, "3" its `drivers/resdiskhp3par/main.go`, "the guide" its page on 3PAR, and "the table"
 * is table 110 of HP's CIM API reference for 3.1.2 (QL226-97015). A refusal follows a check that a
 * driver makes before the command; that the array itself refuses is assumed.
 * `hpe3parclient/client.py` of python-3parclient knows a failsafe state. Without any source: its
 * spelling `Failsafe`, `-waittask` after recover and restore, the output of failover, recover and
 * restore, the refusal of a busy group, and the texts and exit codes of all errors.
 */

import {groupTable, linkTable, systemTable, userTable} from './print.ts';
import {beginCopy, partnerOf, roleOf, settle, stopSide, type Group, type State} from './state.ts';

export interface Asked {
  readonly array: string;
  readonly words: readonly string[];
  readonly user: string;
  readonly nowMs: number;
}

export interface Answer {
  readonly code: number;
  readonly stdout: string;
  readonly stderr: string;
  /** Whoever asked waits until then, ms of wall time. */
  readonly untilMs: number;
}

const printed = (stdout: string, untilMs = 0): Answer => ({code: 0, stdout, stderr: '', untilMs});
const refused = (text: string): Answer => ({code: 1, stdout: '', stderr: `${text}\n`, untilMs: 0});

export function answerOf(state: State, asked: Asked): Answer {
  const {array, nowMs} = asked;
  settle(state, nowMs);
  const words = asked.words.filter((word) => word !== '-csvtable' && word !== '-nohdtot');
  const form = {
    commas: asked.words.includes('-csvtable'),
    headings: !asked.words.includes('-nohdtot'),
  };
  state.log.push(`${array}: ${words.join(' ')}`);
  const own = state.arrays[array];
  if (own === undefined) return refused(`Error: no system is called ${array}`);
  const line = words.join(' ');
  if (state.garbage !== null && line.startsWith(state.garbage.begins)) {
    return printed(state.garbage.text);
  }
  if (words[0] === 'showrcopy' && words[1] === 'groups') {
    const [, , name] = words;
    const known = name === undefined || own.groups[name] !== undefined;
    return known
      ? printed(groupTable(state, own, {form, name, nowMs}))
      : refused(`Error: remote copy group ${name} does not exist`);
  }
  if (line === 'showrcopy links') return printed(linkTable(state, own, form));
  if (line === 'showsys') return printed(systemTable(array, own, form));
  if (line === 'showuser') return printed(userTable(own, form));
  return change(state, asked, words);
}

/** The guide asks for the role `super`. */
function change(state: State, asked: Asked, words: readonly string[]): Answer {
  const [program = ''] = words;
  const verbs = ['stoprcopygroup', 'startrcopygroup', 'setrcopygroup', 'syncrcopy'];
  if (!verbs.includes(program)) return refused(`Error: invalid command ${program}`);
  const right = state.arrays[asked.array]?.users[asked.user];
  if (right !== 'super') {
    return refused(`Error: Permission denied: user ${asked.user} may not run ${program}`);
  }
  const name = words.at(-1) ?? '';
  const group = state.arrays[asked.array]?.groups[name];
  if (group === undefined) return refused(`Error: remote copy group ${name} does not exist`);
  if (group.task !== null)
    return refused(`Error: group ${name} is busy with task ${group.task.id}`);
  const order = {state, group, name, words, nowMs: asked.nowMs};
  if (program === 'stoprcopygroup') return stop(order);
  if (program === 'startrcopygroup') return start(order);
  return program === 'syncrcopy' ? sync(order) : setGroup(order);
}

interface Order {
  readonly state: State;
  readonly group: Group;
  readonly name: string;
  readonly words: readonly string[];
  readonly nowMs: number;
}

/** `stoprcopygroup` of 2.1 sends it to the primary, and only if the group is not stopped. */
function stop({state, group, name, words}: Order): Answer {
  if (!words.includes('-f')) return refused('Error: stoprcopygroup asks for a confirmation');
  if (group.current !== 'primary') return refused(`Error: group ${name} is not primary`);
  if (group.status === 'Stopped') return refused(`Error: group ${name} is not started`);
  stopSide(group);
  const partner = partnerOf(state, group);
  if (partner !== null) stopSide(partner);
  return printed('');
}

/** `startrcopygroup` of 2.1 needs a primary that is not started. The rest has no source. */
function start({state, group, name, nowMs}: Order): Answer {
  if (group.current !== 'primary') return refused(`Error: group ${name} is not primary`);
  if (group.status === 'Started') return refused(`Error: group ${name} is already started`);
  const partner = partnerOf(state, group);
  if (partner === null) return refused(`Error: target ${group.target} can not be reached`);
  if (partner.current === 'primary') {
    return refused(`Error: group ${group.other} on ${group.target} is ${roleOf(partner)}`);
  }
  group.status = 'Started';
  partner.status = 'Started';
  beginCopy(state, group, nowMs);
  return printed('');
}

/** `syncrcopygroup` of 2.1 needs a primary. The output is in the log of the guide. */
function sync({state, group, name, words, nowMs}: Order): Answer {
  if (group.current !== 'primary') return refused(`Error: group ${name} is not primary`);
  if (group.status !== 'Started') return refused(`Error: group ${name} is not started`);
  beginCopy(state, group, nowMs);
  const untilMs = words.includes('-w') ? (group.syncedAtMs ?? nowMs) : 0;
  return printed(`Completed synchronization for group ${name}\n`, untilMs);
}

function setGroup(order: Order): Answer {
  const {words} = order;
  if (!words.includes('-f')) return refused('Error: setrcopygroup asks for a confirmation');
  if (words[1] === 'failover') return failover(order);
  if (words[1] === 'reverse') return reverse(order);
  if (words[1] === 'recover') return recover(order);
  if (words[1] === 'restore') return restore(order);
  return refused(`Error: setrcopygroup does not know ${words[1]}`);
}

/** `failover` of 3 needs a failed target and a stopped group. The table has `Primary-Rev`. */
function failover(order: Order): Answer {
  const {state, group, name} = order;
  if (group.current === 'primary') return refused(`Error: group ${name} is ${roleOf(group)}`);
  if (state.links === 'up') return refused(`Error: target ${group.target} is not failed`);
  if (group.status !== 'Stopped') return refused(`Error: group ${name} is not stopped`);
  const unfit = neverCopied(group);
  if (unfit !== null) return refused(unfit);
  return begin(order, (task) => `failover started with tasks: ${task}`);
}

/** As in the table: the promoted side sends to the former primary, which is `Secondary-Rev`. */
function recover({state, group, name, nowMs}: Order): Answer {
  if (roleOf(group) !== 'Primary-Rev') return refused(`Error: group ${name} is ${roleOf(group)}`);
  const partner = partnerOf(state, group);
  if (partner === null) return refused(`Error: target ${group.target} can not be reached`);
  if (group.status !== 'Stopped') return refused(`Error: group ${name} is not stopped`);
  partner.current = 'secondary';
  for (const side of [group, partner]) side.status = 'Started';
  beginCopy(state, group, nowMs);
  return printed(`setrcopygroup for recover ${name} recover done\n`);
}

/** As in the table: both sides have their first roles again. */
function restore({state, group, name}: Order): Answer {
  const partner = partnerOf(state, group);
  if (roleOf(group) !== 'Primary-Rev' || group.status !== 'Started' || partner === null) {
    return refused(`Error: group ${name} is not recovered`);
  }
  for (const side of [group, partner]) side.current = side.natural;
  return printed(`setrcopygroup for restore ${name} restore done\n`);
}

/**
 * `start_joined` of 2.1 stops the group first. `-stopgroups -local -current` are in its
 * `setrcopygroup_revert`. The output is in the log of the guide.
 */
function reverse(order: Order): Answer {
  const {state, group, name, words} = order;
  const isLocal = words.includes('-local');
  const partner = partnerOf(state, group);
  if (!isLocal && partner === null) {
    return refused(`Error: target ${group.target} can not be reached`);
  }
  const sides = [group, ...(isLocal || partner === null ? [] : [partner])];
  if (words.includes('-stopgroups')) for (const side of sides) stopSide(side);
  if (sides.some(({status}) => status !== 'Stopped')) {
    return refused(`Error: group ${name} is not stopped`);
  }
  const unfit = group.current === 'secondary' ? neverCopied(group) : null;
  if (unfit !== null) return refused(unfit);
  return begin(
    order,
    (task) => `setrcopygroup for reverse ${name} reverse started with tasks: ${task}`,
  );
}

/** `rsyncGroupRemote` of 3 promotes no such volume. */
function neverCopied({volumes}: Group): string | null {
  const found = volumes.find(({status}) => status === 'New' || status === 'NotSynced');
  return found === undefined ? null : `Error: volume ${found.name} has not been synchronized`;
}

/** The task goes on whether or not somebody waits for it. */
function begin(order: Order, text: (task: number) => string): Answer {
  const {state, group, words, nowMs} = order;
  const id = state.nextTask;
  state.nextTask += 1;
  group.task = {id, dueMs: nowMs + state.taskMs, words};
  settle(state, nowMs);
  if (!words.includes('-waittask')) return printed(`${text(id)}\n`);
  const rest = `Waiting for tasks to complete\nTask ${id} done\n`;
  return printed(`${text(id)}\n${rest}`, nowMs + state.taskMs);
}
