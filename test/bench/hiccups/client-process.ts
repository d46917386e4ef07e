/**
 * The client of several servers: `PORT ADDRESS...`. It answers each message of its parent with what
 * it has seen of each, and ends with that parent.
 *
 * Only new connections measure time. Each begins whatever has become of the one before, so the
 * back-off of TCP plays no part. The long-lived ones only tell whether they have survived.
 */

import {connect, type Socket} from 'node:net';

export interface Seen {
  /** The sum of all gaps between two answers, also of one that still lasts. */
  readonly silentMs: number;
  /** No gap lasts. */
  readonly isServed: boolean;
  /** A long-lived connection has neither an answer nor its end yet. */
  readonly waits: boolean;
  /** Long-lived connections that have ended, or still wait for an answer. */
  readonly lost: number;
}

const everyMs = 100;
/** A shorter time without an answer is no gap. */
const gapMsMin = 300;
const giveUpMs = 900;
const keptCount = 5;

const [port = '', ...addresses] = process.argv.slice(2);

const open = (host: string): Socket =>
  connect({host, port: Number(port), noDelay: true}).on('error', () => undefined);

/** Asks again and again on one connection. */
function keep(host: string): () => 'well' | 'waits' | 'ended' {
  const socket = open(host);
  let answeredMs = performance.now();
  socket.on('data', () => (answeredMs = performance.now()));
  setInterval(() => socket.writable && socket.write('?'), everyMs);
  return () => {
    if (socket.destroyed) return 'ended';
    return performance.now() - answeredMs > giveUpMs ? 'waits' : 'well';
  };
}

function watch(host: string): () => Seen {
  const kept = Array.from({length: keptCount}, () => keep(host));
  let [answeredMs, silentMs] = [performance.now(), 0];
  const gapMs = (): number => {
    const ms = performance.now() - answeredMs;
    return ms < gapMsMin ? 0 : ms;
  };
  setInterval(() => {
    const socket = open(host).end('?');
    setTimeout(() => socket.destroy(), giveUpMs);
    socket.on('data', () => {
      silentMs += gapMs();
      answeredMs = performance.now();
    });
  }, everyMs);
  return () => {
    const states = kept.map((stateOf) => stateOf());
    return {
      silentMs: silentMs + gapMs(),
      isServed: gapMs() === 0,
      waits: states.includes('waits'),
      lost: states.filter((state) => state !== 'well').length,
    };
  };
}

const watched = addresses.map(watch);
process.on('message', () => process.send?.(watched.map((seen) => seen())));
process.on('disconnect', () => process.exit(0));
