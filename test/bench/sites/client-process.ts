/**
 * The client of the server: `ADDRESS PORT EVERY_MS [SOURCE]`. It answers each message of its parent
 * with what it has seen, and ends with that parent. With a source address, it can connect only
 * while its own machine has that address.
 *
 * Only new connections measure time. Each begins whatever has become of the one before, so the
 * back-off of TCP plays no part. The long-lived ones only tell whether they have survived.
 */

import {connect, type Socket} from 'node:net';
import {nowMs} from '../../chaos/postgresql/sightings.ts';

export interface Seen {
  readonly answersMs: readonly number[];
  readonly atMs: number;
  /** A long-lived connection has neither an answer nor its end yet. */
  readonly waits: boolean;
  /** Long-lived connections that have ended, or still wait for an answer. */
  readonly lost: number;
}

const giveUpMs = 900;
const keptCount = 5;
const keptPauseMs = 300;

const [host = '', port, everyMs, localAddress] = process.argv.slice(2);

const source = localAddress === undefined ? {} : {localAddress};
const open = (): Socket =>
  connect({host, port: Number(port), noDelay: true, ...source}).on('error', () => undefined);

/** Asks again and again on one connection. */
function keep(): () => 'well' | 'waits' | 'ended' {
  const socket = open();
  let answeredMs = nowMs();
  socket.on('data', () => (answeredMs = nowMs()));
  setInterval(() => socket.writable && socket.write('?'), keptPauseMs);
  return () => {
    if (socket.destroyed) return 'ended';
    return nowMs() - answeredMs > giveUpMs ? 'waits' : 'well';
  };
}

/** They begin after the first answer: a server that has just moved may not listen yet. */
let kept: readonly ReturnType<typeof keep>[] = [];
const answersMs: number[] = [];
setInterval(() => {
  const socket = open().end('?');
  setTimeout(() => socket.destroy(), giveUpMs);
  socket.on('data', () => {
    answersMs.push(nowMs());
    if (kept.length === 0) kept = Array.from({length: keptCount}, keep);
  });
}, Number(everyMs));

process.on('message', () => {
  const states = kept.map((stateOf) => stateOf());
  const lost = states.filter((state) => state !== 'well').length;
  process.send?.({answersMs, atMs: nowMs(), waits: states.includes('waits'), lost} satisfies Seen);
});
process.on('disconnect', () => process.exit(0));
