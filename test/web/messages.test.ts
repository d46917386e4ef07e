/** What the gate, which is root, accepts from the HTTP process. */

import {expect, test} from 'vitest';
import {readFrontMessage} from '../../src/operator/web/messages.ts';

const events = {kind: 'events', service: null, node: 'node2', since: 0, limit: 1};
const asking = (question: unknown): unknown => ({id: 1, question});

test.each([
  asking(events),
  asking({kind: 'service', service: 'web', standby: false}),
  {follow: true},
  {open: ['127.0.0.1:7780']},
])('%j is passed on', (message) => {
  expect(readFrontMessage(JSON.stringify(message))).toEqual(message);
});

test.each([
  null,
  asking(null),
  asking({kind: 'command'}),
  asking({kind: 'constructor'}),
  asking({kind: 'status', op: 'command'}),
  asking({kind: 'explain', service: '--conf=/tmp'}),
  asking({kind: 'order', from: '', order: {}}),
  asking({...events, limit: 1e9}),
  asking({...events, since: -1}),
  {id: 1, question: events, follow: true},
  {log: 1},
])('%j is refused', (message) => {
  expect(readFrontMessage(JSON.stringify(message))).toBeNull();
});
