/**
 * The "gate": the privileged side of the HTTP port, inside the daemon or `ha web`. It starts the
 * unprivileged HTTP process, and never reads from the network. That process can only choose among a
 * few reads, and needs a token for an order. All heavy work is left to other processes.
 */

import {setTimeout as sleep} from 'node:timers/promises';
import {RateLimit} from '../../../base/common/rate-limit.ts';
import {apart, settled} from '../../../base/host/faults.ts';
import {KeptHelper} from '../../../base/host/kept-helper.ts';
import {leanFlags, programUrl, type Helper} from '../../../base/host/start-helper.ts';
import {groupsOf} from '../../../base/host/user-numbers.ts';
import type {WebConfig} from '../../../config/options/web.ts';
import type {Caller} from '../../control/io/caller.ts';
import {LineSplitter} from '../../control/line-splitter.ts';
import {protocolVersion, type Operation, type Request} from '../../control/types.ts';
import {printable} from '../../status/text.ts';
import {fault, json, noOrders} from '../answers.ts';
import {isCheck, isCommand, readFrontMessage} from '../messages.ts';
import type {Answer, Command, GateMessage, Question, Read, TlsTexts} from '../messages.ts';
import {watchTls, type TlsPlace, type TlsPorts} from './tls-watch.ts';
import {withToken} from './token-list.ts';

export interface GatePlace extends TlsPlace {
  readonly web: WebConfig;
  /** The daemon's run directory. Null for a port that was opened by hand. */
  readonly run: string | null;
  /** The result of `serviceHostsOf`. */
  readonly serviceHosts: readonly string[];
}

export interface GatePorts {
  readonly call: Caller;
  readonly perform: (command: Command) => Promise<Answer>;
  readonly makeTls: TlsPorts['make'];
  /** Returns true while Patroni may still need the port, which stays closed for that long. */
  readonly isReserved?: () => Promise<boolean>;
  /** Tokens are checked only after this, so that a node that was down knows of revocations. */
  readonly caughtUp?: () => Promise<void>;
  /** Without a level the line is a warning. */
  readonly say: (text: string, level?: 'info') => void;
  /** Called with the reason when the port has closed, and with null when it has opened. */
  readonly report?: (fault: string | null) => void;
}

/** Maximum length of a request from the HTTP process. */
const lineBytesMax = 64 * 1_024;
/** Well above all the answers that an HTTP process asks for at a time. */
const unreadBytesMax = 64 * 1_024 * 1_024;
/** Maximum number of concurrent requests. Further ones are refused. */
const openMax = {checks: 64, others: 40};
const logLinesPerMinute = 100;
const readMs = 5_000;
/** The port has to open before the first start of the database has finished. */
const reservedPollMs = 250;

export class Gate {
  readonly #place: GatePlace;
  readonly #ports: GatePorts;
  readonly #follower: Follower;
  readonly #front: KeptHelper;
  readonly #openCount = {checks: 0, others: 0};
  readonly #logLines = new RateLimit(() => logLinesPerMinute);
  #tls: TlsTexts | null = null;
  #tlsWatch: NodeJS.Timeout | undefined;
  /** One at a time, so that a file system that hangs takes only one thread. */
  #tokenChecks: Promise<unknown> = Promise.resolve();
  #isOpen = false;

  constructor(place: GatePlace, ports: GatePorts) {
    this.#place = place;
    this.#ports = ports;
    this.#follower = new Follower(ports.call, (message) => this.#front.tell(lineOf(message)));
    this.#front = new KeptHelper({
      script: programUrl(new URL('./front-main.js', import.meta.url)),
      flags: ['--max-old-space-size=192', ...leanFlags],
      environment: {MALLOC_ARENA_MAX: '1'},
      argument: 'front',
      hasPulse: true,
      unreadBytesMax,
      onStart: (front) => {
        apart('opening the HTTP port', () => this.#begin(front));
        const splitter = new LineSplitter(lineBytesMax);
        return (text) => {
          for (const line of splitter.push(Buffer.from(text, 'latin1'))) this.#take(front, line);
          if (splitter.broken) throw new Error('it sent a line that is too long');
        };
      },
      onEnd: (how, pauseMs) => {
        this.#isOpen = false;
        this.#follower.follow(false);
        ports.say(printable(`the HTTP process has ended (${how}); restarting it in ${pauseMs} ms`));
        ports.report?.(printable(how.replace(/^exit code 1: Error: /, '')));
      },
    });
  }

  get pid(): number | null {
    return this.#front.pid;
  }

  /** Lets the HTTP process run on, but does not start it again. */
  release(): void {
    clearInterval(this.#tlsWatch);
    this.#front.release();
  }

  close(): void {
    this.release();
    this.#follower.follow(false);
    this.#front.close();
  }

  async #begin(front: Helper): Promise<void> {
    const {web, run} = this.#place;
    const {listen, look, orders, patroni, alsoPlain, user: name} = web;
    const names = [...web.names, ...this.#place.serviceHosts];
    const {makeTls: make, say} = this.#ports;
    const made = web.tls !== null && this.#tls === null ? await make() : null;
    const groups = await (process.getuid?.() === 0 ? groupsOf(name) : null);
    const isCurrent = (): boolean => front.pid !== null && front.pid === this.pid;
    if (await this.#ports.isReserved?.()) {
      say('the port stays closed until Patroni has handed the database over', 'info');
      while (isCurrent() && (await this.#ports.isReserved?.())) await sleep(reservedPollMs);
    }
    if (!isCurrent()) return;
    if (made?.ok === false && alsoPlain !== true) return this.#front.refuse(made.error);
    // The health checks of load balancers need no certificate, and must not fail for lack of one.
    if (made?.ok === false) say(`the port has no TLS, and takes no tokens: ${made.error}`);
    if (typeof groups === 'string') return this.#front.refuse(`user = ${name}: ${groups}`);
    if (made?.ok === true && made.value !== null) {
      this.#tls = made.value;
      const renew = (tls: TlsTexts): void => this.#front.tell(lineOf({tls: (this.#tls = tls)}));
      this.#tlsWatch = watchTls(this.#place, made.value, {make, renew, say});
    }
    const user = groups && {name, groups};
    const settings = {listen, look, orders, names, tls: this.#tls, user, run};
    const optional = {...(patroni !== undefined && {patroni}), ...(alsoPlain && {alsoPlain})};
    front.tell(lineOf({begin: {...settings, ...optional}}));
  }

  /** An error ends the HTTP process. */
  #take(front: Helper, line: string): void {
    if (line === '') return;
    const message = readFrontMessage(line);
    if (message === null) throw new Error('it sent a message that is not valid');
    if ('question' in message) void this.#answer(front, message.id, message.question);
    else if ('follow' in message) this.#follower.follow(message.follow);
    else if ('log' in message) {
      const isWelcome = this.#logLines.admit('', performance.now()) === 'welcome';
      if (isWelcome) this.#ports.say(printable(message.log), 'info');
    } else if (!this.#isOpen) {
      this.#isOpen = true;
      this.#ports.say(printable(`listens on ${message.open.join(', ')}`), 'info');
      this.#ports.report?.(null);
    }
  }

  async #answer(front: Helper, id: number, question: Question): Promise<void> {
    const tell = (message: GateMessage): void => front.tell(lineOf(message));
    const lane = isCheck(question) ? 'checks' : 'others';
    if (this.#openCount[lane] >= openMax[lane]) {
      const answer = fault(503, 'too many requests at the same time: try again in a moment');
      return tell({id, answer});
    }
    this.#openCount[lane] += 1;
    await settled(
      'answering a request from the HTTP process',
      async () => {
        if (isCommand(question)) return tell({id, answer: await this.#perform(question)});
        if (question.kind === 'look') return tell({id, answer: await this.#look(question.token)});
        const reply = await this.#ports.call({
          request: requestOf(operationOf(question)),
          silenceMs: readMs,
          onEvent: (stored) => tell({id, stored}),
          onProgress: () => tell({id}),
        });
        tell({id, reply});
      },
      (why) => tell({id, answer: fault(500, why)}),
    );
    this.#openCount[lane] -= 1;
  }

  async #perform(command: Command): Promise<Answer> {
    if (command.kind === 'order') await this.#ports.caughtUp?.();
    const isOff = command.kind === 'order' && !this.#place.web.orders;
    return isOff ? noOrders : this.#ports.perform(command);
  }

  async #look(token: string): Promise<Answer> {
    await this.#ports.caughtUp?.();
    const check = (): Promise<Answer> =>
      withToken(this.#place.conf, {token, role: 'look'}, () => json(200, {}));
    const answer = this.#tokenChecks.then(check);
    this.#tokenChecks = answer.catch(() => undefined);
    return answer;
  }
}

/** All that the HTTP process can have the daemon do without a token. */
function operationOf(read: Read): Operation {
  switch (read.kind) {
    case 'service':
    case 'replica':
      return {op: 'view', about: read.service};
    case 'node':
    case 'daemon':
      // No service has this name.
      return {op: 'view', about: '-'};
    case 'status':
    case 'metrics':
      return {op: 'view'};
    case 'copies':
      return {op: 'copy-lags', service: null};
    case 'events': {
      const {node, service, since: sinceSeq, limit} = read;
      return {op: 'events', node, service, sinceSeq, limit, follow: false} as Operation;
    }
  }
}

const requestOf = (operation: Operation): Request => ({
  v: protocolVersion,
  id: 1,
  node: null,
  actor: 'reader',
  ...operation,
});

const lineOf = (message: GateMessage): string => `${JSON.stringify(message)}\n`;

// Subscribes to the daemon's new journal records while at least one HTTP client is listening for
// events. All clients share one connection to the daemon.

/** The delay before reconnecting, after the daemon has closed or refused the connection. */
const againMs = 1_000;

class Follower {
  readonly #call: Caller;
  readonly #tell: (message: GateMessage) => void;
  #stop: AbortController | null = null;

  constructor(call: Caller, tell: (message: GateMessage) => void) {
    this.#call = call;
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
      const end = await this.#call({
        request: requestOf({op: 'events', service: null, sinceSeq: 0, limit: 0, follow: true}),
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
