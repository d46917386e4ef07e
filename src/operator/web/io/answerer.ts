/** Answers the requests that are `ha` commands, with what a terminal would show. */

import type {CallEnd} from '../../control/io/client.ts';
import {exitCodes} from '../../../base/common/exit-codes.ts';
import {fault} from '../answers.ts';
import type {Answer, Command} from '../messages.ts';
import {order as orderShape} from '../order-shape.ts';
import {lineOf, type Order} from '../orders.ts';
import {withToken} from './token-list.ts';

export interface Printed {
  readonly exit: number;
  readonly stdout: string;
  readonly stderr: string;
}

export interface AnswererPorts {
  /** Runs an `ha` command. The journal records `actor` as the user who gave the command. */
  readonly run: (line: readonly string[], actor: string) => Promise<Printed>;
  /** The configuration directory, which contains the tokens. */
  readonly conf: string;
}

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

  async answer(question: Command): Promise<Answer> {
    if (question.kind === 'explain')
      return this.#command(['explain', question.service, '--json'], 'reader');
    const {token, from, order} = question;
    if (!orderShape.safeParse(order).success) return fault(400, 'the request is not valid');
    const found = lineOf(order);
    if (typeof found === 'string') return fault(400, found);
    return withToken(this.#ports.conf, {token, role: found.role}, async ({name}) => {
      const actor = `${name} (web, ${from})`;
      const answer = await this.#command(found.line, actor);
      const helps = found.mayConfirm && (!found.isForLoss || answer.body.includes('"losses":'));
      const isFinal = answer.status === needsConfirm && !helps;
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

  async #command(line: readonly string[], actor: string): Promise<Answer> {
    const {exit, stdout, stderr} = await this.#ports.run(line, actor);
    const status = statuses[exit] ?? 500;
    // Empty output means that the command was refused before it ran. The reason is then on stderr.
    if (stdout === '') return fault(status, stderr.replace(/^ha: /, '').trim());
    return {status, type: 'application/json', body: stdout};
  }
}

/** The text of the step that has failed, or nothing. Numbers are left out, because ages grow. */
function failureIn({body}: Answer): string {
  const {steps = []} = JSON.parse(body) as {readonly steps?: readonly CallEnd[]};
  return steps.find(({exit}) => exit === exitCodes.failed)?.text.replace(/[\d.]+/g, '') ?? '';
}
