/** Two ways to ping a target: a raw socket, or ping(8) if there is no raw socket. */

import {randomBytes} from 'node:crypto';
import {run} from '../../base/host/run.ts';
import {familyOf} from '../../base/common/ip-address.ts';
import {decodeReply, decodeReply6, echoTokenBytes, encodeEcho, encodeEcho6} from '../icmp-echo.ts';
import type {Echo} from '../icmp-echo.ts';
import {system} from '../../base/os/system.ts';
import type {IcmpSocket} from '../../base/os/parts/sockets.ts';

export interface Answer {
  readonly target: string;
  /** The sequence number of the request that was answered. */
  readonly sequence: number;
}

export interface EchoPort {
  /**
   * Sends a request without waiting for the answer. `sequence` has 16 bits. Returns null if the
   * request was sent, otherwise an error message.
   */
  ask(target: string, sequence: number): string | null;
  /** Returns the answers that have arrived since the last call. */
  take(): readonly Answer[];
  close(): void;
}

/**
 * The maximum number of packets that one call of `take` reads. Without this limit, a flood of
 * unrelated ICMP packets could block the event loop.
 */
const packetsMax = 256;

/** Opens what these targets need. */
export async function openEcho(intervalMs: number, targets: readonly string[]): Promise<EchoPort> {
  const ports = new Map<4 | 6, EchoPort>();
  for (const family of new Set(targets.map(familyOf))) {
    const socket = await (family === 4 ? system.network.openIcmp() : system.network.openIcmp6());
    const isMissing = socket === null || typeof socket === 'string';
    ports.set(family, isMissing ? programPort(intervalMs) : socketPort(socket, family));
  }
  return {
    ask: (target, sequence) => ports.get(familyOf(target))!.ask(target, sequence),
    take: () => [...ports.values()].flatMap((port) => port.take()),
    close: () => ports.forEach((port) => port.close()),
  };
}

/** Each target has its own token, so the token of a reply says who has answered. */
function socketPort(socket: IcmpSocket, family: 4 | 6): EchoPort {
  const tokens = new Map<string, Buffer>();
  const id = randomBytes(2).readUInt16BE();
  const [encode, decode] = family === 4 ? [encodeEcho, decodeReply] : [encodeEcho6, decodeReply6];
  return {
    ask: (target, sequence) => {
      const token = tokens.get(target) ?? randomBytes(echoTokenBytes);
      tokens.set(target, token);
      return socket.send(target, encode({id, sequence, token}));
    },
    take: () => {
      const answers: Answer[] = [];
      for (let count = 0; count < packetsMax; count += 1) {
        const packet = socket.receive();
        if (packet === null) break;
        const reply: (Echo & {readonly from?: string}) | null = decode(packet);
        if (reply?.id !== id) continue;
        const [target] = [...tokens].find(([, token]) => token.equals(reply.token)) ?? [];
        if (target === undefined || (reply.from ?? target) !== target) continue;
        answers.push({target, sequence: reply.sequence});
      }
      return answers;
    },
    close: () => socket.close(),
  };
}

/**
 * The fallback for hosts where no raw socket can be opened: runs ping(8) once per request. A target
 * is skipped while its previous ping process is still running.
 */
export function programPort(intervalMs: number): EchoPort {
  const answers: Answer[] = [];
  const running = new Set<string>();
  const stop = new AbortController();
  const seconds = Math.max(1, Math.ceil(intervalMs / 1_000));
  let fault: string | null = null;
  const ask = async (target: string, sequence: number): Promise<void> => {
    const argv = system.network.pingCommand({family: familyOf(target), text: target}, seconds);
    const result = await run({argv, deadlineMs: (seconds + 1) * 1_000, signal: stop.signal});
    running.delete(target);
    fault = result.kind === 'spawn-failed' ? result.fault : null;
    if (result.kind === 'exited' && result.code === 0) answers.push({target, sequence});
  };
  return {
    ask: (target, sequence) => {
      if (!running.has(target)) {
        running.add(target);
        void ask(target, sequence);
      }
      return fault;
    },
    take: () => answers.splice(0),
    close: () => stop.abort(),
  };
}
