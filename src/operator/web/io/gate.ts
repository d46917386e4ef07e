/**
 * The "gate": the privileged process of `ha web`, and the only one that connects to the daemon. It
 * starts the unprivileged HTTP process and answers that process's requests. The gate never reads
 * from the network directly.
 */

import {settled} from '../../../base/host/faults.ts';
import {KeptHelper} from '../../../base/host/kept-helper.ts';
import {programUrl, type Helper} from '../../../base/host/start-helper.ts';
import {LineSplitter} from '../../control/line-splitter.ts';
import {fault} from '../answers.ts';
import {
  isCheck,
  readFrontMessage,
  type Answer,
  type FrontSettings,
  type GateMessage,
  type Question,
  type TlsTexts,
} from '../messages.ts';
import {call} from '../../control/io/client.ts';
import {protocolVersion} from '../../control/types.ts';

export interface GatePorts {
  readonly socketPath: string;
  readonly answer: (question: Question) => Promise<Answer>;
  readonly say: (text: string) => void;
  /** Called with the reason when the port has closed, and with null when it has opened. */
  readonly report: ((fault: string | null, frontPid: number | null) => void) | undefined;
}

/** Maximum length of a request from the HTTP process. */
const lineBytesMax = 64 * 1_024;
/**
 * Maximum number of concurrent requests. Further ones are refused, and the client can try again.
 * The others must leave some of the daemon's connections to the health checks.
 */
const openMax = {checks: 64, others: 40};
const frontFlags = ['--max-old-space-size=128', '--max-semi-space-size=4', '--disable-sigusr1'];

export class Gate {
  readonly #ports: GatePorts;
  readonly #follower: Follower;
  readonly #front: KeptHelper;
  #settings: FrontSettings;
  readonly #openCount = {checks: 0, others: 0};

  constructor(settings: FrontSettings, ports: GatePorts) {
    this.#ports = ports;
    this.#settings = settings;
    this.#follower = new Follower(ports.socketPath, (message) => {
      this.#front.tell(lineOf(message));
    });
    this.#front = new KeptHelper({
      script: programUrl(new URL('./front-main.js', import.meta.url)),
      flags: frontFlags,
      argument: 'front',
      hasPulse: true,
      onStart: (front) => {
        front.tell(lineOf({begin: this.#settings}));
        const splitter = new LineSplitter(lineBytesMax);
        return (text) => {
          for (const line of splitter.push(Buffer.from(text, 'latin1'))) this.#take(front, line);
          if (splitter.broken) this.#front.refuse('it sent a line that is too long');
        };
      },
      onEnd: (how, pauseMs) => {
        this.#follower.follow(false);
        ports.say(`the HTTP process has ended (${how}); restarting it in ${pauseMs} ms`);
        ports.report?.(how.replace(/^exit code 1: Error: /, ''), null);
      },
    });
  }

  /**
   * Sends a new certificate to the HTTP process, and keeps it for later restarts of that process.
   */
  renew(tls: TlsTexts): void {
    this.#settings = {...this.#settings, tls};
    this.#front.tell(lineOf({tls}));
  }

  close(): void {
    this.#follower.follow(false);
    this.#front.close();
  }

  #take(front: Helper, line: string): void {
    if (line === '') return;
    const message = readFrontMessage(line);
    if (message === null) {
      this.#ports.say('the HTTP process sent a message that is not valid; it was dropped');
    } else if ('log' in message) this.#ports.say(message.log);
    else if ('open' in message) {
      this.#ports.say(`listens on ${message.open.join(', ')}`);
      this.#ports.report?.(null, front.pid);
    } else if ('follow' in message) this.#follower.follow(message.follow);
    else void this.#answer(front, message.id, message.question);
  }

  async #answer(front: Helper, id: number, question: Question): Promise<void> {
    const lane = isCheck(question) ? 'checks' : 'others';
    if (this.#openCount[lane] >= openMax[lane]) {
      const answer = fault(503, 'too many requests at the same time: try again in a moment');
      front.tell(lineOf({id, answer}));
      return;
    }
    this.#openCount[lane] += 1;
    const answer = await settled(
      'answering a request from the HTTP process',
      () => this.#ports.answer(question),
      (why) => fault(500, why),
    );
    this.#openCount[lane] -= 1;
    front.tell(lineOf({id, answer}));
  }
}

const lineOf = (message: GateMessage): string => `${JSON.stringify(message)}\n`;

// Subscribes to the daemon's new journal records while at least one HTTP client is listening for
// events. All clients share one connection to the daemon.

/** The delay before reconnecting, after the daemon has closed or refused the connection. */
const againMs = 1_000;

class Follower {
  readonly #socketPath: string;
  readonly #tell: (message: GateMessage) => void;
  #stop: AbortController | null = null;

  constructor(socketPath: string, tell: (message: GateMessage) => void) {
    this.#socketPath = socketPath;
    this.#tell = tell;
  }

  follow(wanted: boolean): void {
    if (wanted === (this.#stop !== null)) return;
    this.#stop?.abort();
    this.#stop = wanted ? new AbortController() : null;
    if (this.#stop !== null) void this.#hear(this.#stop.signal);
  }

  async #hear(signal: AbortSignal): Promise<void> {
    while (!signal.aborted) {
      const end = await call({
        socketPath: this.#socketPath,
        request: {
          v: protocolVersion,
          id: 1,
          node: null,
          actor: 'reader',
          op: 'events',
          service: null,
          sinceSeq: 0,
          limit: 0,
          follow: true,
        },
        silenceMs: null,
        signal,
        onEvent: (record) => this.#tell({record}),
      });
      if (signal.aborted) return;
      this.#tell({lost: end.ok ? end.value.text : end.error.message});
      await new Promise((resolve) => {
        setTimeout(resolve, againMs);
      });
    }
  }
}
