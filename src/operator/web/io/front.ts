/**
 * The HTTP server of `ha web`. It runs without privileges and can not reach the daemon, so it
 * forwards requests to its gate.
 */

import {readFile} from 'node:fs/promises';
import type {IncomingMessage, ServerResponse} from 'node:http';
import {hostname} from 'node:os';
import {isLoopback} from '../../../base/common/is-loopback.ts';
import type {ServingList} from '../../../base/common/serving.ts';
import {fault, json, noOrders, word} from '../answers.ts';
import {rebindingFault, strangerFault, withLocalNames} from '../callers.ts';
import {Door, type Verdict} from '../door.ts';
import type {Answer, Check, FrontMessage, FrontSettings, Question, TlsTexts} from '../messages.ts';
import type {Order, orderBody} from '../order-shape.ts';
import {metricsAnswer, unheard} from '../read-answer.ts';
import {reading, routeOf, type Route} from '../route.ts';
import {limits} from '../../../base/common/limit-table.ts';
import {err, ok, type Result} from '../../../base/common/result.ts';
import {Deadline} from '../../../base/os/deadline.ts';
import type {PageFiles} from './page-files.ts';
import {openPorts, type OpenPorts} from './ports.ts';
import {safeHeaders, send, sendFile} from './respond.ts';
import {Streams} from './streams.ts';

export interface FrontPorts {
  /** Sends a request to the gate. `isFresh` bypasses the cache. */
  readonly ask: (question: Question, isFresh?: boolean) => Promise<Answer>;
  readonly tell: (message: FrontMessage) => void;
  readonly page: PageFiles;
  readonly serving: () => ServingList;
}

interface Talk {
  readonly request: IncomingMessage;
  readonly response: ServerResponse;
  /** The address of the client. */
  readonly from: string;
}

/** How often the token of an open stream is checked again, ms. */
const tokenAgainMs = 1_000;
const largeChars = 64 * 1_024;
const unreadCharsMax = 32 * 1_024 * 1_024;

export class Front {
  readonly #ports: FrontPorts;
  readonly #streams: Streams;
  readonly #door = new Door();
  readonly #settings: FrontSettings;
  #hosts: Pick<FrontSettings, 'names'> = {names: []};
  #open: OpenPorts | null = null;
  #unreadChars = 0;
  /** Null if orders are off. */
  #orderBody: typeof orderBody | null = null;

  constructor(settings: FrontSettings, ports: FrontPorts) {
    this.#settings = settings;
    this.#ports = ports;
    this.#streams = new Streams((follow) => ports.tell({follow}));
  }

  async open(): Promise<void> {
    // Now, because the user of this process may be unable to read the code.
    if (this.#settings.orders) this.#orderBody = (await import('../order-shape.ts')).orderBody;
    const [hosts, resolver] = await Promise.all([textOf('/etc/hosts'), textOf('/etc/resolv.conf')]);
    this.#hosts = {names: withLocalNames([...this.#settings.names, hostname()], {hosts, resolver})};
    this.#open = await openPorts(this.#settings, {
      log: (text) => this.#log(text),
      displaced: (from) => {
        if (this.#door.displaced(from, performance.now()) !== 'first') return;
        this.#log(`${from}: too many connections; its oldest ones are closed to make room`);
      },
      serve: (request, response) => this.#serve(request, response),
    });
    this.#ports.tell({open: this.#open.addresses});
  }

  renew(tls: TlsTexts): void {
    this.#open?.renew(tls);
  }

  /** Leaves new connections to the successor. */
  retire(): void {
    this.#open?.close();
  }

  record(record: unknown): void {
    this.#streams.tell(record);
  }

  lost(why: string): void {
    this.#streams.lose(why);
  }

  #log(text: string): void {
    this.#ports.tell({log: text.slice(0, 500)});
  }

  /** Returns false if the client must be refused. Logs only the first refusal in each minute. */
  #admit(from: string, verdict: Verdict, what: string): boolean {
    if (verdict === 'first')
      this.#log(`${from}: too many ${what}; further refusals in this minute are not logged`);
    return verdict === 'welcome';
  }

  async #serve(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const talk = {request, response, from: request.socket.remoteAddress ?? ''};
    const {method = '', url = '', headers} = request;
    const lastEvent = String(headers['last-event-id'] ?? '');
    const asked = {method, url, accept: headers.accept ?? '', lastEvent};
    const route = routeOf(asked, this.#settings.patroni);
    const isForAll = route.kind === 'health';
    const verdict = this.#door[isForAll ? 'check' : 'request'](talk.from, performance.now());
    if (!this.#admit(talk.from, verdict, isForAll ? 'health checks' : 'requests')) {
      send(response, fault(429, 'too many requests: try again in a minute'));
      return;
    }
    const isMetrics = route.kind === 'ask' && route.question.kind === 'metrics';
    // For static files, check only the Host header and skip the cross-site check, so that users can
    // open the page from a link on another site. This is safe because the files reveal nothing
    // about the cluster.
    const shown = route.kind === 'file' ? {host: headers.host} : headers;
    const refusal =
      isForAll || isMetrics
        ? rebindingFault(headers, this.#hosts)
        : strangerFault(shown, this.#hosts);
    if (refusal === null) await this.#follow(route, talk);
    else send(response, refusal);
  }

  async #follow(route: Route, talk: Talk): Promise<void> {
    const {request, response} = talk;
    switch (route.kind) {
      case 'options':
        response.writeHead(204, {...safeHeaders, allow: route.allow}).end();
        return;
      case 'health':
        if (request.method === 'OPTIONS') response.setHeader('allow', reading);
        send(response, await this.#checkAny(route.checks));
        return;
      case 'refused':
        if (route.allow !== undefined) response.setHeader('allow', route.allow);
        send(response, route.answer);
        return;
      case 'file':
        this.#file(route.path, talk);
        return;
      case 'order':
        send(response, await this.#order(route.order, talk));
        return;
      default: {
        const {question} = route;
        const refusal = this.#needsToken(question, talk) ? await this.#mayLook(talk) : null;
        // Only the daemon can check a token. That it is down is no secret: `/node` says it too.
        if (refusal === unheard && question.kind === 'metrics') send(response, metricsAnswer(null));
        else if (refusal !== null) send(response, refusal);
        else if (route.kind === 'stream') await this.#stream(route.question, talk);
        else this.#answer(response, await this.#ports.ask(question));
      }
    }
  }

  /** Returns the answer of the first check that passes, or else that of the last one. */
  async #checkAny(checks: readonly Check[]): Promise<Answer> {
    let answer = word(503, 'NO_MATCH');
    for (const check of checks) {
      answer = await this.#check(check);
      if (answer.status === 200) break;
    }
    return answer;
  }

  #check(question: Check): Promise<Answer> {
    const asked = this.#ports.ask(question);
    if (question.kind !== 'service' || question.standby) return asked;
    return checkService(question.service, asked, this.#ports.serving);
  }

  /** Refuses a large answer while the clients have left too much of the earlier ones unread. */
  #answer(response: ServerResponse, answer: Answer): void {
    const chars = answer.body.length;
    if (chars < largeChars) send(response, answer);
    else if (this.#unreadChars >= unreadCharsMax) {
      send(response, fault(503, 'too many large answers at the same time: try again in a moment'));
    } else if (!response.destroyed) {
      this.#unreadChars += chars;
      response.once('close', () => (this.#unreadChars -= chars));
      send(response, answer);
    }
  }

  #needsToken({kind}: Question, {request: {headers}, from}: Talk): boolean {
    const {look} = this.#settings;
    if (look !== 'local') return look === 'token';
    // A reverse proxy on this machine passes on the requests of other machines.
    const isPassedOn = (headers.forwarded ?? headers['x-forwarded-for']) !== undefined;
    return kind !== 'metrics' && (isPassedOn || !isLoopback(from));
  }

  /** True if a token would cross the network unencrypted, although the port offers TLS. */
  #isExposed({request, from}: Talk): boolean {
    return (
      this.#settings.alsoPlain === true && !('encrypted' in request.socket || isLoopback(from))
    );
  }

  /**
   * Returns null if the client may read the state of the cluster, otherwise the answer that refuses
   * it.
   */
  async #mayLook(talk: Talk): Promise<Answer | null> {
    const answer = await this.#withToken(talk, (token) => ({kind: 'look', token}));
    return answer.status === 200 ? null : answer;
  }

  async #order(order: Omit<Order, 'body'>, talk: Talk): Promise<Answer> {
    if (this.#orderBody === null) return noOrders;
    // Require JSON, to prevent cross-site request forgery. An HTML form on another site can not
    // send JSON, and a script there could do so only with CORS permission, which this server never
    // gives.
    if (!/^application\/json\b/.test(talk.request.headers['content-type'] ?? '')) {
      return fault(415, 'expected content-type: application/json');
    }
    const read = await readBody(talk.request);
    if (!read.ok) return read.error;
    const body = this.#orderBody.safeParse(read.value);
    if (!body.success) {
      const issues = body.error.issues.map(({path, message}) => `${path.join('.')}: ${message}`);
      return fault(400, issues.join('; ').slice(0, 500));
    }
    return this.#withToken(talk, (token) => ({
      kind: 'order',
      token,
      from: talk.from,
      order: {...order, body: body.data},
    }));
  }

  async #withToken(talk: Talk, question: (token: string) => Question): Promise<Answer> {
    const {request, from} = talk;
    if (this.#isExposed(talk))
      return fault(403, 'this request needs a token, which is accepted only with https://');
    const token = tokenOf(request);
    if (token === undefined)
      return fault(401, 'this request needs a token; create one with: ha web token add NAME');
    if (this.#door.isBarred(from, performance.now())) {
      return fault(429, 'too many wrong tokens: try again in a minute');
    }
    const answer = await this.#ports.ask(question(token));
    if (answer.status === 401) {
      this.#admit(from, this.#door.wrongToken(from, performance.now()), 'wrong tokens');
    }
    return answer;
  }

  async #stream(question: Extract<Question, {readonly kind: 'events'}>, talk: Talk): Promise<void> {
    const {request, response} = talk;
    if (this.#streams.isFull) {
      send(response, fault(503, 'too many clients are connected to the event stream'));
      return;
    }
    const headers = {'content-type': 'text/event-stream', 'cache-control': 'no-store'};
    response.writeHead(200, {...safeHeaders, ...headers, 'x-accel-buffering': 'no'});
    if (request.method === 'HEAD') response.end();
    else {
      const stored = (isFresh: boolean): Promise<Answer> => this.#ports.ask(question, isFresh);
      if (this.#needsToken(question, talk)) this.#watchToken(tokenOf(request)!, response);
      await this.#streams.open(response, question, stored);
    }
  }

  /** Ends a stream when its token is no longer known to be valid. */
  #watchToken(token: string, response: ServerResponse): void {
    const look = async (): Promise<void> => {
      if (response.destroyed || response.writableEnded) return;
      const {status, body} = await this.#ports.ask({kind: 'look', token});
      if (status === 200) timer.refresh();
      else this.#streams.dismiss(response, (JSON.parse(body) as {error: string}).error);
    };
    const timer = setTimeout(() => void look(), tokenAgainMs);
  }

  #file(path: string, talk: Talk): void {
    const {request, response} = talk;
    const file = this.#ports.page.get(path);
    // Redirect to HTTPS, because the page would otherwise send its user's token unencrypted.
    if (file !== undefined && this.#isExposed(talk)) {
      const location = `https://${request.headers.host}${path}`;
      response.writeHead(307, {...safeHeaders, location, 'content-length': 0}).end();
    } else if (file !== undefined) sendFile(file, request, response);
    else if (path === '/') send(response, json(200, {routes: 'docs/web.md'}));
    else send(response, fault(404, 'not found: unknown path'));
  }
}

const textOf = (path: string): Promise<string> => readFile(path, 'utf8').catch(() => '');

function tokenOf({headers}: IncomingMessage): string | undefined {
  return /^Bearer ([\w.~+/=-]{1,200})$/i.exec(headers.authorization ?? '')?.[1];
}

// Reads the body of a request.

const bytesMax = limits.running.webOrderBytes.most;

/** Parses the request body as JSON. An empty body counts as an empty object. */
export async function readBody(request: AsyncIterable<Buffer>): Promise<Result<unknown, Answer>> {
  const parts: Buffer[] = [];
  let bytes = 0;
  for await (const part of request) {
    bytes += part.length;
    if (bytes > bytesMax)
      return err(fault(413, `the request body is larger than ${bytesMax} bytes`));
    parts.push(part);
  }
  const text = Buffer.concat(parts).toString('utf8');
  try {
    return ok(text.trim() === '' ? {} : JSON.parse(text));
  } catch {
    return err(fault(400, 'the request body is not valid JSON'));
  }
}

// Answers the health check of a service. The daemon's answer counts. If it has none, or not soon,
// its list of healthy services does, which this process reads without the gate.

/** Well below the interval of a load balancer, which is also its timeout. */
const patienceMs = 100;
const noAnswers = ['DOWN\n', 'STALLED\n', 'UNKNOWN\n'];

export async function checkService(
  name: string,
  asked: Promise<Answer>,
  serving: () => ServingList,
): Promise<Answer> {
  const listed = (): Answer | null => {
    const entry = serving().services.find(({service}) => service === name);
    return entry !== undefined && performance.now() < entry.untilMs ? word(200, entry.word) : null;
  };
  const answer = (await Deadline.in(patienceMs).race(asked)) ?? listed() ?? (await asked);
  return noAnswers.includes(answer.body) ? (listed() ?? answer) : answer;
}
