/**
 * Routes a command to this node's engine, to one peer, or to all nodes that it affects. Progress is
 * streamed to the client while it waits.
 */

import type {Exchange} from '../../operator/control/io/session.ts';
import type {Answer, Command} from '../../state/commands.ts';
import {exitCodes} from '../../base/common/exit-codes.ts';
import type {NodeName, ResourceId, ServiceName} from '../../base/common/ids.ts';
import {dateFreeze} from './date-freeze.ts';
import {fanOutOf, mergeAnswers, othersKeepOff, serviceMeant} from '../rounds/fan-out.ts';
import type {FanOut, NodeAnswer} from '../rounds/fan-out.ts';
import type {OtherNodes} from './other-nodes.ts';
import {nobody, type CommandRequest, type Origin, type RequestPorts} from './request-ports.ts';
import {roundCode} from '../rounds/lazy.ts';
import type {ServiceRuntime} from '../../state/service.ts';
import {isLogRecord, type LogRecord} from '../../operator/status/log-line.ts';
import {askPeer, dataOf, type PeerPorts} from '../peers/ask-peer.ts';
import {expecting, fitting, number, object, or, readOrNull} from '../../base/common/fields.ts';
import {Deadline} from '../../base/os/deadline.ts';

/**
 * How long a cluster-wide stop waits for the passive nodes to confirm that they will not take over
 * the service, ms. The stop is sent to the passive nodes first. It is sent to the active node once
 * they have confirmed, or after this time.
 */
const keepOffMs = 2_000;

export class CommandRequests {
  readonly #ports: RequestPorts;
  readonly #others: OtherNodes;

  constructor(ports: RequestPorts, others: OtherNodes) {
    this.#ports = ports;
    this.#others = others;
  }

  answer(request: CommandRequest, exchange: Exchange, origin: Origin): Promise<void> {
    const asked = [request.command, () => this.#ports.engine()] as const;
    const code = origin.forward ? roundCode.ifLoaded() : undefined;
    const spread = code?.cloneOf(...asked) ?? code?.restartedWithStandbys(...asked) ?? null;
    if (spread !== null) return this.#eachInstance(spread, request, exchange);
    const all = origin.forward
      ? fanOutOf(request.command, this.#ports.view(serviceMeant(request.command)))
      : null;
    if (all === null) return this.#one(request, exchange, origin);
    return this.#askAll(all, request, exchange);
  }

  async #eachInstance(
    service: ServiceRuntime,
    request: CommandRequest,
    exchange: Exchange,
  ): Promise<void> {
    const {leadRound, restartStandbysFirst, roundRefusal, standbysRefusal} = roundCode.get();
    const {command, wait} = request;
    // Without `onGone`, the round does not end with its client.
    const client: Exchange = wait ? {...nobody, reply: (line) => exchange.reply(line)} : nobody;
    const ask = (node: NodeName, other = command) =>
      this.#ask(node, {...request, command: other, wait: true}, client);
    const round = {engine: this.#ports.engine(), service, ask};
    const isClone = service.config.flex !== undefined;
    const refusal = isClone ? roundRefusal(command, round) : standbysRefusal(round);
    if (refusal !== null) return exchange.reply({kind: 'end', ...refusal, data: null});
    const accepted = {exit: exitCodes.running, text: acceptedText(command)};
    if (!wait) exchange.reply({kind: 'end', ...accepted, data: null});
    const stored = async (node: NodeName, rid: ResourceId): Promise<unknown> => {
      if (node === this.#ports.node) return this.#ports.registry.storedData(service.config, rid);
      const question = {op: 'stored-data', service: service.config.name, rid} as const;
      return dataOf(await askPeer(this.#ports, node, question, {deadline: Deadline.in(8_000)}));
    };
    const {node, orders} = this.#ports;
    const work = {service: service.config.name, verb: command.verb, by: request.actor, node};
    const outcome = await orders.during(work, () =>
      isClone ? leadRound(command, round) : restartStandbysFirst(round, stored),
    );
    client.reply({kind: 'end', ...outcome, data: null});
  }

  async #one(request: CommandRequest, exchange: Exchange, origin: Origin): Promise<void> {
    const answer = await this.#run(request, exchange, origin.actor);
    if (answer.askNode !== null && origin.forward) {
      exchange.reply({
        kind: 'progress',
        text: `${answer.text}: forwarding the command to ${answer.askNode}`,
      });
      this.#others.forward(answer.askNode, request, exchange);
      return;
    }
    const {exit, text, askNode, losses} = answer;
    const data = askNode === null ? losses && {losses} : {askNode};
    exchange.reply({kind: 'end', exit, text, data: data ?? null});
  }

  /**
   * Carries out the command on this node. A waiting client receives the service's log lines until
   * the command has finished.
   */
  async #run(request: CommandRequest, exchange: Exchange, actor: string): Promise<Answer> {
    const {command, wait} = request;
    if (!wait || !('service' in command)) return this.order(request, exchange, actor);
    const leave = this.#ports.news.read((record) => {
      if (record.service === command.service) exchange.reply({kind: 'event', record});
    });
    exchange.onGone(leave);
    const endOthers =
      command.verb === 'switch' ? this.#followOthers(command.service, exchange) : null;
    try {
      return await this.order(request, exchange, actor);
    } finally {
      leave();
      await endOthers?.();
    }
  }

  /**
   * Relays the service's log lines from the peers to the client. This is needed because a command
   * can move the service, and the start is then logged on a peer. Returns a function that stops the
   * relaying.
   */
  #followOthers(name: ServiceName, exchange: Exchange): () => Promise<void> {
    const {node: own} = this.#ports;
    const {services, nodes} = this.#ports.view(name);
    const members = services.find((one) => one.name === name)?.nodes ?? [];
    const isThere = (node: NodeName): boolean =>
      node !== own && nodes.some((one) => one.name === node && one.state === 'alive');
    const end = followPeers({
      service: name,
      nodes: members.filter(isThere),
      ports: this.#ports,
      tell: (record) => exchange.reply({kind: 'event', record}),
    });
    exchange.onGone(() => void end());
    return end;
  }

  /** Passes the command to the engine. If the client disconnects, the command continues. */
  order(
    request: Pick<CommandRequest, 'command' | 'wait'>,
    exchange: Exchange,
    actor: string,
  ): Promise<Answer> {
    const {orders} = this.#ports;
    const command = dateFreeze(request.command, actor, this.#ports.clocks());
    return new Promise((resolve) => {
      const refuse = (text: string): void => {
        resolve({exit: exitCodes.busy, text, askNode: null});
      };
      const id = orders.open({
        progress: (text) => exchange.reply({kind: 'progress', text}),
        end: resolve,
      });
      if (id === null) {
        refuse('too many commands are running: try again in a moment');
        return;
      }
      exchange.onGone(() => orders.detach(id));
      const taken = this.#ports.give({type: 'command', id, command, actor}, () => {
        if (request.wait || !orders.isOpen(id)) return;
        orders.end(id, {exit: exitCodes.running, text: acceptedText(command), askNode: null});
      });
      if (taken) return;
      orders.detach(id);
      refuse('the daemon is overloaded: try again in a moment');
    });
  }

  async #askAll(all: FanOut, request: CommandRequest, exchange: Exchange): Promise<void> {
    const answers: NodeAnswer[] = [];
    for (const [index, group] of all.groups.entries()) {
      if (index > 0) await this.#untilOthersKeepOff(request.command, all.groups[index - 1]!);
      const asked = group.map((node) => this.#ask(node, request, exchange));
      answers.push(...(await Promise.all(asked)));
    }
    exchange.reply({kind: 'end', ...mergeAnswers(answers, all.missed), data: null});
  }

  /**
   * Sends a multi-node command to one node, and prefixes the progress lines with that node's name.
   */
  async #ask(node: NodeName, request: CommandRequest, exchange: Exchange): Promise<NodeAnswer> {
    const part: Exchange = {
      reply: (reply) => {
        if (reply.kind === 'event') exchange.reply(reply);
        if (reply.kind !== 'progress') return;
        exchange.reply({kind: 'progress', text: `${node}: ${reply.text}`});
      },
      onGone: (listener) => exchange.onGone(listener),
    };
    if (node === this.#ports.node) {
      const {command} = request;
      const isOrder = command.verb === 'freeze' || command.verb === 'unfreeze';
      const own = isOrder ? {...request, command: {...command, on: '*' as const}} : request;
      const {exit, text} = await this.#run(own, part, request.actor);
      return {node, exit, text};
    }
    const end = await this.#others.endOf(node, request, part);
    return {node, exit: end.exit, text: end.text};
  }

  /**
   * Waits until the other nodes' heartbeats show that they will not start the service. Their
   * replies to the command are not enough: the local engine learns the state of other nodes only
   * from their heartbeats.
   */
  async #untilOthersKeepOff(command: Command, nodes: readonly NodeName[]): Promise<void> {
    const name = serviceMeant(command);
    const endMs = this.#ports.clocks().nowMs + keepOffMs;
    while (this.#ports.clocks().nowMs < endMs) {
      const service = this.#ports.view(name).services.find((one) => one.name === name);
      if (service === undefined || othersKeepOff(service, nodes)) return;
      await new Promise((resolve) => {
        setTimeout(resolve, 10);
      });
    }
  }
}

function acceptedText(command: Command): string {
  const subject = 'service' in command ? command.service : 'node' in command ? command.node : null;
  const name = subject === null ? '' : ` ${subject}`;
  return `${command.verb}${name} was accepted and is in progress. To follow it, run: ha events -f`;
}

interface PeerLogs {
  readonly service: ServiceName;
  readonly nodes: readonly NodeName[];
  readonly ports: PeerPorts;
  readonly tell: (record: LogRecord) => void;
}

/**
 * How many ms a request for new log lines may wait (long poll). After the command has finished, the
 * client waits at most this long for the final lines.
 */
const lineWaitMs = 1_000;
const answerMs = 10_000;

const logPart = object({
  last: number,
  records: or(fitting(expecting<LogRecord>('a line of the log', isLogRecord)), []),
});

/**
 * Polls the peers for new lines of the log, and skips those that do not respond. Returns a function
 * that fetches the final lines and stops polling.
 */
function followPeers(logs: PeerLogs): () => Promise<void> {
  const end = new AbortController();
  const {signal} = end;
  const followed = logs.nodes.map((node) => {
    const seen: {last: number | null} = {last: null};
    const read = async (waitMs: number): Promise<void> => {
      const found = await askLog(logs, node, {after: seen.last, waitMs});
      // The command finished during this long poll. Drop the response: the final request fetches
      // the same lines, and they must not be shown twice.
      if (signal.aborted && waitMs > 0) return;
      for (const record of found?.records ?? []) logs.tell(record);
      seen.last = found?.last ?? null;
    };
    // The first request only returns the number of the last line, so that older lines are skipped.
    void read(0).then(async () => {
      while (!signal.aborted && seen.last !== null) await read(lineWaitMs);
    });
    return async () => {
      if (seen.last !== null) await read(0);
    };
  });
  return async () => {
    end.abort();
    const rest = Promise.all(followed.map((readRest) => readRest()));
    await Deadline.in(lineWaitMs).race(rest);
  };
}

async function askLog(
  {service, ports}: PeerLogs,
  node: NodeName,
  {after, waitMs}: {readonly after: number | null; readonly waitMs: number},
): Promise<{readonly last: number; readonly records: readonly LogRecord[]} | null> {
  const deadline = Deadline.in(waitMs + answerMs);
  const end = await askPeer(ports, node, {op: 'log-part', service, after, waitMs}, {deadline});
  return readOrNull(logPart, dataOf(end));
}
