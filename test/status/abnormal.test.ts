/** What the status says of nodes that were never heard, of freezes, and of many faults at once. */

import {describe, expect, test} from 'vitest';
import type {ServiceView} from '../../src/state/view-services.ts';
import {abnormal} from '../../src/operator/status/abnormal.ts';
import {toText} from '../../src/operator/status/lines.ts';
import {matrix, servicesShownMax} from '../../src/operator/status/matrix.ts';
import {healthy, node, other, own, peerNode, service} from './views.ts';

describe('a node that was never heard', () => {
  const ofClass = (name: string, serviceClass: ServiceView['serviceClass']): ServiceView =>
    service(name, {serviceClass, instances: [own('STOPPED'), other('UNKNOWN')]});
  const [web, mail] = [ofClass('web', 'exclusive'), ofClass('mail', 'address')];
  const restOfSentence =
    'until it receives a heartbeat from that node, or has proof that the node is powered off.';
  test.each([
    ['silent', [web], [`This daemon does not start any services ${restOfSentence}`]],
    [
      'silent',
      [web, mail],
      [`This daemon does not start any services of class exclusive or data ${restOfSentence}`],
    ],
    ['silent', [mail], []],
    ['silent', [service('db')], []],
    [
      'silent',
      [service('db'), web],
      [`This daemon does not start further services ${restOfSentence}`],
    ],
    ['dead', [web], []],
  ] as const)('%s, %#: says only what waits for it', (state, services, sentences) => {
    const nodes = [node(), peerNode({state, heardAgeMs: null})];
    const items = abnormal(healthy({nodes, services}));
    const causes = state === 'silent' ? [expect.stringContaining('lost power')] : [];
    const item = items.find(({subject}) => subject === 'node2');
    expect(item?.sentences).toEqual([...sentences, ...causes]);
  });
});

test('a service that is frozen where it runs is not taken over by others', () => {
  const web = service('web', {instances: [own('FROZEN_START'), other('STOPPED')]});
  expect(abnormal(healthy({services: [web]}))).toMatchSnapshot();
});

test('the table has every service with a problem, however many there are', () => {
  const states = [
    [own('START_FAILED'), other('STOPPED')],
    [own('STARTED'), other('STARTED')],
  ];
  const services = Array.from({length: servicesShownMax + 10}, (_, at) =>
    service(`s${at}`, {instances: states[at % 2]!}),
  );
  const text = toText(matrix(healthy({services}), {all: false}), {colour: false});
  expect(text.match(/^s\d+ /gm)).toHaveLength(services.length);
  expect(text).not.toContain('ha status --all');
});
