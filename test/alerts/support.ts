/** Causes, alerts and messages for tests. */

import type {AlertConfig} from '../../src/config/options/alert.ts';
import type {Cause} from '../../src/operator/alerts/causes.ts';
import type {Message} from '../../src/operator/alerts/message.ts';

export function causeOf(more: Partial<Cause> = {}): Cause {
  return {
    key: 'DOWN web',
    kind: 'DOWN',
    severity: 'critical',
    node: null,
    service: 'web',
    sentence: 'web is down',
    proof: ['app#1 does not answer.'],
    commands: ['ha explain web'],
    graceMs: 0,
    ...more,
  };
}

export function alertOf(more: Partial<AlertConfig> = {}): AlertConfig {
  return {
    name: 'alert#1',
    way: {kind: 'command', argv: ['/bin/true'], recipient: null},
    passwordFile: null,
    caFile: null,
    severity: 'warning',
    services: null,
    nodes: null,
    afterMs: 20_000,
    remindMs: 3_600_000,
    timeoutMs: 30_000,
    place: {file: 'cluster.conf', line: 1},
    ...more,
  };
}

export function messageOf(more: Partial<Message> = {}): Message {
  return {
    what: 'problem',
    id: 'id-1',
    ids: ['id-1'],
    cluster: 'blue',
    teller: 'node1',
    cause: causeOf(),
    others: [],
    sinceMs: Date.UTC(2026, 10, 20, 22, 10),
    nowMs: Date.UTC(2026, 10, 20, 22, 11),
    events: ['2026-11-20T22:10:00.000Z node1 web STARTED -> STOPPED  stop-done'],
    ...more,
  };
}
