/**
 * Sends requests to the daemon of this node. The daemon forwards the requests that are for another
 * node.
 */

import type {Caller} from '../../control/io/caller.ts';
import type {CallEnd} from '../../control/io/client.ts';
import type {DaemonView} from '../../control/daemon-view.ts';
import {protocolVersion, type Operation, type Request} from '../../control/types.ts';
import {nodeName} from '../../../base/common/ids.ts';
import {eventLine, isEventRecord, type EventRecord} from '../../status/events.ts';
import {toText} from '../../status/lines.ts';

const localMs = 5_000;
const remoteMs = 10_000;
/** A daemon that reads its journal is not silent, so the whole answer has a limit too. */
const wholeMs = 30_000;
const eventsRead = 200;
const eventsShown = 20;

type Question = Operation & Pick<Request, 'node'>;

export class DaemonQuestions {
  readonly #call: Caller;

  constructor(call: Caller) {
    this.#call = call;
  }

  /** Returns the status of the cluster. Null if the daemon does not answer. */
  async view(): Promise<DaemonView | null> {
    const end = await this.#ask({op: 'view', node: null, about: null});
    return end?.exit === 0 ? (end.data as DaemonView) : null;
  }

  /** The newest records of a peer, or with null of this node. Null if they can not be read. */
  async journal(peer: string | null, limit: number): Promise<readonly EventRecord[] | null> {
    const records: EventRecord[] = [];
    const node = peer === null ? null : nodeName(peer);
    const question = {op: 'events', node, service: null, sinceSeq: 0, limit} as const;
    const end = await this.#ask({...question, follow: false}, (record) => {
      if (isEventRecord(record)) records.push(record);
    });
    return end?.exit === 0 ? records : null;
  }

  /** Returns the newest events since `atMs`, as lines of `ha events`. */
  async eventsSince(atMs: number): Promise<readonly string[]> {
    const records = (await this.journal(null, eventsRead)) ?? [];
    return records
      .filter(({at}) => Date.parse(at) >= atMs)
      .slice(-eventsShown)
      .map((record) => toText([eventLine(record)], {colour: false}).trimEnd());
  }

  /**
   * Tells the local daemon which alerts this node has sent, so that the other nodes can ask for
   * that list.
   */
  async leave(notes: readonly string[]): Promise<void> {
    await this.#ask({op: 'alert-notes', node: null, notes});
  }

  /** Null if the node does not answer. */
  async notesOf(node: string): Promise<readonly string[] | null> {
    const end = await this.#ask({op: 'alert-notes', node: nodeName(node)});
    return end?.exit === 0 && Array.isArray(end.data) ? end.data.map(String) : null;
  }

  async #ask(question: Question, onEvent?: (record: unknown) => void): Promise<CallEnd | null> {
    const end = await this.#call({
      request: {v: protocolVersion, id: 1, actor: 'alerts', ...question},
      ...(question.op === 'events' && {signal: AbortSignal.timeout(wholeMs)}),
      silenceMs: question.node === null ? localMs : remoteMs,
      ...(onEvent === undefined ? {} : {onEvent}),
    });
    return end.ok ? end.value : null;
  }
}
