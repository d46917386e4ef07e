/** Two ways to ping a target: a raw socket, or ping(8) if there is no raw socket. */

import {randomBytes} from 'node:crypto';
import {run} from '../../drivers/host/run.ts';
import {decodeReply, echoTokenBytes, encodeEcho} from '../icmp-echo.ts';
import {system} from '../../os/system.ts';
import type {IcmpSocket} from '../../os/parts/sockets.ts';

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

export async function openEcho(intervalMs: number): Promise<EchoPort> {
  const socket = await system.network.openIcmp();
  return socket === null || typeof socket === 'string'
    ? programPort(intervalMs)
    : socketPort(socket);
}

function socketPort(socket: IcmpSocket): EchoPort {
  const token = new Uint8Array(randomBytes(echoTokenBytes));
  const id = randomBytes(2).readUInt16BE();
  return {
    ask: (target, sequence) => socket.send(target, encodeEcho({id, sequence, token})),
    take: () => {
      const answers: Answer[] = [];
      for (let count = 0; count < packetsMax; count += 1) {
        const packet = socket.receive();
        if (packet === null) break;
        const reply = decodeReply(packet);
        if (reply === null || reply.id !== id || Buffer.compare(reply.token, token) !== 0) continue;
        answers.push({target: reply.from, sequence: reply.sequence});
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
    const argv = system.network.pingCommand({family: 4, text: target}, seconds);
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
