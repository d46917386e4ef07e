/** Limits of the HTTP port. */

import {Readable} from 'node:stream';
import type {ServerResponse} from 'node:http';
import type {limits} from '../../../src/base/common/limit-table.ts';
import {nodeName} from '../../../src/base/common/ids.ts';
import {Connections} from '../../../src/operator/web/connections.ts';
import {merged} from '../../../src/operator/web/revocations.ts';
import {Door} from '../../../src/operator/web/door.ts';
import {readBody} from '../../../src/operator/web/io/front.ts';
import {Streams} from '../../../src/operator/web/io/streams.ts';
import {readTokens, tokensText} from '../../../src/operator/web/tokens.ts';
import {repeat, type Edge} from '../edge.ts';

type Name = Extract<keyof typeof limits.running, `web${string}`>;

const numbers = (count: number): readonly number[] =>
  Array.from({length: count}, (_, index) => index);

export const webEdges: Readonly<Record<Name, Edge>> = {
  webTokens(count) {
    const holder = {role: 'look', sum: 'a'.repeat(64)} as const;
    const read = readTokens(tokensText(numbers(count).map((n) => ({...holder, name: `t${n}`}))));
    return read.ok ? '' : read.error;
  },
  webRevocations(count) {
    const all = numbers(count).map((n) => ({name: `t${n}`, atMs: n, by: nodeName('node1')}));
    return repeat(count - merged(all).length, () => 'dropped');
  },
  webConnections(count) {
    const connections = new Connections();
    const enter = (n: number) =>
      connections.enter({address: `192.0.2.${n % 8}`, close: () => 0}, 0);
    return repeat(numbers(count).filter((n) => enter(n) !== null).length, () => 'closed');
  },
  webRequests(count) {
    const door = new Door();
    const verdicts = numbers(count).map(() => door.request('192.0.2.1', 0));
    return verdicts.filter((verdict) => verdict !== 'welcome').join(' ');
  },
  webChecks(count) {
    const door = new Door();
    const verdicts = numbers(count).map(() => door.check('192.0.2.1', 0));
    return verdicts.filter((verdict) => verdict !== 'welcome').join(' ');
  },
  async webOrderBytes(count) {
    const read = await readBody(Readable.from([Buffer.from('{}'.padEnd(count))]));
    return read.ok ? '' : read.error.body;
  },
  webFollowers(count) {
    const streams = new Streams(() => undefined);
    const response = {on: () => 0, write: () => true, end: () => 0} as unknown as ServerResponse;
    const question = {kind: 'events', service: null, node: null, since: 0, limit: 1} as const;
    const refused = numbers(count).filter(() => {
      if (streams.isFull) return true;
      void streams.open(response, question, () => new Promise(() => undefined));
      return false;
    });
    streams.lose('the test is over');
    return repeat(refused.length, () => 'refused');
  },
};
