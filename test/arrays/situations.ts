/** Groups as the decisions see them. */

import type {CopyOrder, CopySight, GroupSight} from '../../src/drivers/array/rules/copy-types.ts';
import type {LinkState} from '../../src/drivers/array/rules/remote-copy.ts';
import {groupIn, lastSyncMs} from './samples.ts';

export interface Side {
  readonly role?: string;
  readonly status?: string;
  readonly mode?: string;
  readonly volumes?: readonly string[];
  readonly target?: string;
  readonly options?: string;
}

const time = '2014-03-05 10:19:42 CET';

/** A group as an array would print it, read back. */
export function side(name: string, target: string, facts: Side): GroupSight {
  const {role = 'Secondary', status = 'Started', mode = 'Periodic', volumes = ['Synced']} = facts;
  const options = facts.options ?? 'Period 5m, auto_recover';
  const rows = volumes.map((one, at) => ` ,vv${at},${at},vv${at},${at + 50},${one},${time}\n`);
  const head = `${name},${facts.target ?? target},${status},${role},${mode},"${options}"\n`;
  return {kind: 'group', group: groupIn(head + rows.join(''))};
}

export interface Situation {
  readonly here?: Side | 'missing' | 'unreadable';
  readonly there?: Side | 'missing' | 'unreadable';
  readonly link?: LinkState;
}

function sightOf(name: string, target: string, facts: Situation['here']): GroupSight {
  if (facts === 'missing') return {kind: 'missing'};
  if (facts === 'unreadable') return {kind: 'unreadable', why: 'there was no answer within 5s'};
  return side(name, target, facts ?? {});
}

/** From the node of array b, whose group is the copy of that on a where nothing else is said. */
export function sight({here = {}, there = {}, link = 'joined'}: Situation): CopySight {
  return {
    local: sightOf('RCG.b', 'a', here),
    remote: sightOf('RCG.a', 'b', typeof there === 'string' ? there : {role: 'Primary', ...there}),
    link,
    linkWhy: link === 'unknown' ? 'b: it printed nothing' : '',
  };
}

export function order(changes: Partial<CopyOrder> = {}): CopyOrder {
  return {
    intent: 'start',
    service: 'svc1',
    here: {array: 'b', group: 'RCG.b', node: 'node2'},
    others: [{array: 'a', group: 'RCG.a', node: 'node1'}],
    forced: false,
    autoTakeover: false,
    finalSync: false,
    scheduled: false,
    ran: [],
    nowMs: lastSyncMs + 7 * 60_000,
    ...changes,
  };
}
