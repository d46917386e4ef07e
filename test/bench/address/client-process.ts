/** The client in its namespace. It answers each order of its parent with one message. */

import {createSocket} from 'node:dgram';
import {once} from 'node:events';
import {connect, isIPv6, type Socket} from 'node:net';
import {setTimeout as delay} from 'node:timers/promises';
import {nowMs, type Order, type Silence} from './client.ts';

const [address = '', port = ''] = process.argv.slice(2);
/** A second silence right after the first answer is counted too. */
const afterMs = 100;
/** Connections that are opened at once. */
const lanes = 100;

const polls = createSocket(isIPv6(address) ? 'udp6' : 'udp4');
const firstMs = new Map<string, number>();
let timer: NodeJS.Timeout | undefined;
let lastMs: number | null = null;
let longestMs = 0;
let sockets: Socket[] = [];
let endedMs: number[] = [];

polls.on('message', (text) => {
  const atMs = nowMs();
  longestMs = Math.max(longestMs, atMs - (lastMs ?? atMs));
  lastMs = atMs;
  if (!firstMs.has(String(text))) firstMs.set(String(text), atMs);
});

function poll(): null {
  firstMs.clear();
  [lastMs, longestMs] = [null, 0];
  timer = setInterval(() => polls.send('?', Number(port), address, () => undefined), 1);
  return null;
}

async function answerOf(nodes: readonly string[]): Promise<string> {
  for (;;) {
    const node = nodes.find((name) => firstMs.has(name));
    if (node !== undefined) return node;
    await once(polls, 'message');
  }
}

async function silenceUntil(nodes: readonly string[]): Promise<Silence> {
  const node = await answerOf(nodes);
  await delay(afterMs);
  clearInterval(timer);
  return {node, firstMs: firstMs.get(node)!, longestMs};
}

async function ask(count: number): Promise<null> {
  const ended: number[] = [];
  [sockets, endedMs] = [[], ended];
  const lane = async (): Promise<void> => {
    while (sockets.length < count) {
      const socket = connect(Number(port), address);
      sockets.push(socket);
      await once(socket, 'connect');
      socket.on('error', () => undefined).on('close', () => ended.push(nowMs()));
      socket.resume().write('a long query\n');
    }
  };
  await Promise.all(Array.from({length: lanes}, lane));
  return null;
}

async function noticed(untilMs: number): Promise<readonly number[]> {
  while (endedMs.length < sockets.length && nowMs() < untilMs) await delay(10);
  const times = [...endedMs];
  for (const socket of sockets) if (!socket.destroyed) socket.resetAndDestroy();
  return times;
}

async function obey(order: Order): Promise<unknown> {
  switch (order.type) {
    case 'poll':
      return poll();
    case 'answer':
      return answerOf(order.nodes);
    case 'silence':
      return silenceUntil(order.nodes);
    case 'ask':
      return ask(order.count);
    case 'noticed':
      return noticed(order.untilMs);
  }
}

process.on('message', (order: Order) => {
  void obey(order).then((value) => process.send?.({value}));
});
process.on('disconnect', () => process.exit(0));
