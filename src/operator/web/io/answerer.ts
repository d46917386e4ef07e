/**
 * Answers the requests that the HTTP process forwards. Most responses are the output of an `ha`
 * command, so they match what a terminal shows.
 */

import {call, type CallEnd} from '../../control/io/client.ts';
import type {DaemonView} from '../../control/daemon-view.ts';
import {protocolVersion, type Operation, type Request} from '../../control/types.ts';
import {exitCodes} from '../../../base/common/exit-codes.ts';
import type {Result} from '../../../base/common/result.ts';
import {statusJson} from '../../status/json.ts';
import {metricsText} from '../../status/metrics.ts';
import {fault, json, nodeAnswer, serviceAnswer, word} from '../answers.ts';
import type {Answer, Question} from '../messages.ts';
import {lineOf, type Order} from '../orders.ts';
import {mayAct, type Holder, type Role} from '../tokens.ts';
import {holderOf} from './token-list.ts';

export interface Printed {
  readonly exit: number;
  readonly stdout: string;
  readonly stderr: string;
}

export interface AnswererPorts {
  readonly socketPath: string;
  /** Runs an `ha` command. The journal records `actor` as the user who gave the command. */
  readonly run: (line: readonly string[], actor: string) => Promise<Printed>;
  /** The path of `web-tokens`. */
  readonly tokens: string;
  readonly orders: boolean;
}

/**
 * A health check reports the daemon as stalled if it gets no response within this many ms. The
 * timeout is short because load balancers poll every second or two.
 */
const checkMs = 1_000;
const readMs = 5_000;
/**
 * A service filter that matches nothing, because `-` is not a valid service name. Used to request
 * the daemon's status without any services.
 */
const nothing = '-';

/**
 * HTTP status 428 (Precondition Required). It tells the client to repeat the request with
 * `confirm`.
 */
const needsConfirm = 428;

/** Exit code of a command -> HTTP status. */
const statuses: Readonly<Record<number, number>> = {
  [exitCodes.done]: 200,
  [exitCodes.usage]: 400,
  [exitCodes.running]: 202,
  [exitCodes.notPermitted]: 403,
  [exitCodes.noSuch]: 404,
  [exitCodes.frozen]: 409,
  [exitCodes.noProof]: 409,
  [exitCodes.unsafe]: needsConfirm,
  [exitCodes.unreachable]: 503,
  [exitCodes.busy]: 503,
  [exitCodes.timeout]: 504,
};

export class Answerer {
  readonly #ports: AnswererPorts;

  constructor(ports: AnswererPorts) {
    this.#ports = ports;
  }

  async answer(question: Question): Promise<Answer> {
    switch (question.kind) {
      case 'service': {
        const {service, standby} = question;
        return this.#check(service, (view) => serviceAnswer(view, service, standby));
      }
      case 'node':
        return this.#check(nothing, nodeAnswer);
      case 'status': {
        const view = viewIn(await this.#ask({op: 'view'}, readMs));
        return typeof view === 'string' ? fault(503, view) : json(200, statusJson(view, null));
      }
      case 'metrics': {
        const view = viewIn(await this.#ask({op: 'view'}, readMs));
        const text = metricsText(typeof view === 'string' ? null : view);
        return {status: 200, type: 'text/plain', body: text};
      }
      case 'copies':
        return this.#copies();
      case 'events':
        return this.#events(question);
      case 'explain':
        return this.#command(['explain', question.service, '--json'], 'reader');
      case 'look':
        return this.#withToken(question.token, 'look', () => Promise.resolve(json(200, {})));
      case 'order':
        return this.#order(question);
    }
  }

  async #order({token, from, order}: Extract<Question, {readonly kind: 'order'}>): Promise<Answer> {
    if (!this.#ports.orders)
      return fault(
        403,
        'commands over HTTP are disabled: set orders = yes in [web] of cluster.conf',
      );
    const found = lineOf(order);
    if (typeof found === 'string') return fault(400, found);
    return this.#withToken(token, found.role, async ({name}) => {
      const actor = `${name} (web, ${from})`;
      const answer = await this.#command(found.line, actor);
      const isFinal = answer.status === needsConfirm && !found.mayConfirm;
      const isRefused = answer.status === 500 && (await this.#wasRefused(order, answer, actor));
      return isFinal || isRefused ? {...answer, status: 409} : answer;
    });
  }

  /**
   * Some refusals have the exit code of a failure, such as "no node can take it". They differ in
   * that a dry run gives the same reason.
   */
  async #wasRefused(order: Order, answer: Answer, actor: string): Promise<boolean> {
    const why = failureIn(answer);
    const trial = lineOf({...order, body: {...order.body, dryRun: true}});
    if (why === '' || typeof trial === 'string') return false;
    return failureIn(await this.#command(trial.line, actor)).endsWith(why);
  }

  async #withToken(
    token: string,
    role: Role,
    answer: (holder: Holder) => Promise<Answer>,
  ): Promise<Answer> {
    const holder = await holderOf(this.#ports.tokens, token);
    if (!holder.ok) return fault(503, holder.error);
    if (holder.value === null) return fault(401, 'this token is not valid');
    if (mayAct(holder.value, role)) return answer(holder.value);
    return fault(
      403,
      `this request needs the role ${role}, but the token ${holder.value.name} has the role ` +
        holder.value.role,
    );
  }

  /**
   * Asks the daemon for its present view, and passes it to `answer`. If the daemon does not respond
   * in time, the answer is `STALLED`. If the daemon can not be reached, the answer is `DOWN`.
   */
  async #check(about: string, answer: (view: DaemonView) => Answer): Promise<Answer> {
    const end = await this.#ask({op: 'view', about}, checkMs);
    if (!end.ok) return word(503, end.error.code === 'HA_DAEMON_SILENT' ? 'STALLED' : 'DOWN');
    const view = viewIn(end);
    return typeof view === 'string' ? word(503, 'UNKNOWN') : answer(view);
  }

  async #copies(): Promise<Answer> {
    const end = await this.#ask({op: 'copy-lags', service: null}, readMs);
    if (!end.ok) return fault(503, end.error.message);
    const {data, text} = end.value;
    return Array.isArray(data) ? json(200, data) : fault(503, text);
  }

  async #events({
    service,
    node,
    since: sinceSeq,
    limit,
  }: Extract<Question, {readonly kind: 'events'}>): Promise<Answer> {
    // Kept as text, which takes a fraction of the memory.
    const records: string[] = [];
    const wish = {op: 'events', node, service, sinceSeq, limit, follow: false} as Operation;
    const end = await this.#ask(wish, readMs, (record) => records.push(JSON.stringify(record)));
    if (!end.ok) return fault(503, end.error.message);
    const {exit, text} = end.value;
    if (exit !== exitCodes.done) return fault(503, text);
    return {status: 200, type: 'application/json', body: `[${records.join(',')}]\n`};
  }

  async #command(line: readonly string[], actor: string): Promise<Answer> {
    const {exit, stdout, stderr} = await this.#ports.run(line, actor);
    const status = statuses[exit] ?? 500;
    // Empty output means that the command was refused before it ran. The reason is then on stderr.
    if (stdout === '') return fault(status, stderr.replace(/^ha: /, '').trim());
    return {status, type: 'application/json', body: stdout};
  }

  #ask(
    wish: Operation,
    silenceMs: number,
    onEvent: (record: unknown) => void = () => undefined,
  ): Promise<Result<CallEnd>> {
    const request = {v: protocolVersion, id: 1, node: null, actor: 'reader', ...wish} as Request;
    return call({socketPath: this.#ports.socketPath, request, silenceMs, onEvent});
  }
}

/** The text of the step that has failed, or nothing. Numbers are left out, because ages grow. */
function failureIn({body}: Answer): string {
  const {steps = []} = JSON.parse(body) as {readonly steps?: readonly CallEnd[]};
  return steps.find(({exit}) => exit === exitCodes.failed)?.text.replace(/[\d.]+/g, '') ?? '';
}

/** Extracts the status view from the daemon's response. Returns an error message if that fails. */
function viewIn(end: Result<CallEnd>): DaemonView | string {
  if (!end.ok) return end.error.message;
  const {exit, text, data} = end.value;
  return exit === exitCodes.done ? (data as DaemonView) : text;
}
