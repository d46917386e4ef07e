/**
 * The real `ha`, typed on one node of a simulated cluster: its socket leads to the simulated
 * daemons, and time passes there while an order is waited for.
 */

import type {DaemonView} from '../../src/operator/control/daemon-view.ts';
import type {Exchange} from '../../src/operator/control/io/session.ts';
import type {Request} from '../../src/operator/control/types.ts';
import {isDaemonStart} from '../../src/operator/status/events.ts';
import {ownChecks} from '../../src/engine/index.ts';
import {onPeerChecks} from '../../src/engine/readiness/report.ts';
import type {Command} from '../../src/state/commands.ts';
import type {JournalRecord} from '../../src/journal/types.ts';
import {exitCodes} from '../../src/base/common/exit-codes.ts';
import {Place, serve, type Circumstances, type Outcome} from '../cli/cli.ts';
import {version} from '../packages/version.ts';
import type {Stage} from '../sim/stage.ts';

export class Console {
  readonly #stage: Stage;
  readonly #seat: string;
  readonly #place = new Place();
  readonly #own = {} as DaemonView;
  /** Orders that a person who has looked would not give. */
  readonly refused: Command[] = [];

  /** True if requests to other nodes need a link that works. */
  readonly #needsLinks: boolean;

  private constructor(stage: Stage, seat: string, needsLinks: boolean) {
    this.#needsLinks = needsLinks;
    this.#stage = stage;
    this.#seat = seat;
  }

  static async open(stage: Stage, seat: string, needsLinks = false): Promise<Console> {
    const made = new Console(stage, seat, needsLinks);
    await serve(made.#place, made.#own, (request, exchange) => made.#answer(request, exchange));
    return made;
  }

  /** What the daemon of the seat says is sent as it is now. */
  #refresh(): void {
    for (const key of Object.keys(this.#own)) Reflect.deleteProperty(this.#own, key);
    Object.assign(this.#own, this.#viewOf(this.#seat));
  }

  ha(line: readonly string[], circumstances: Circumstances = {}): Promise<Outcome> {
    this.#refresh();
    return this.#place.ha(line, {...circumstances, env: {HA_NODE: this.#seat}});
  }

  #answer(request: Request, exchange: Exchange): void {
    const node = request.node ?? this.#seat;
    const view = this.#viewOf(node);
    if (view === null) {
      const text = `${node} is not reachable`;
      exchange.reply({kind: 'end', exit: exitCodes.unreachable, text, data: null});
    } else if (request.op === 'view') {
      exchange.reply({kind: 'end', exit: exitCodes.done, text: '', data: view});
    } else if (request.op === 'events') {
      for (const record of this.#journalOf(node, request.service)) {
        exchange.reply({kind: 'event', record});
      }
      exchange.reply({kind: 'end', exit: exitCodes.done, text: '', data: null});
    } else if (request.op === 'command') this.#order(request.node, request.command, exchange);
    else exchange.reply({kind: 'end', exit: exitCodes.noSuch, text: '', data: null});
  }

  /** As in the daemon, only an order that names no node is passed on. */
  #order(node: string | null, command: Command, exchange: Exchange): void {
    if (!this.#reaches(this.#seat, node ?? this.#seat)) {
      const text = `${node} is not reachable`;
      return exchange.reply({kind: 'end', exit: exitCodes.unreachable, text, data: null});
    }
    if (!this.#stage.isHonest(command)) {
      this.refused.push(command);
      exchange.reply({kind: 'end', exit: exitCodes.unsafe, text: 'not typed', data: null});
      return;
    }
    const answer = this.#stage.order(node ?? this.#seat, command);
    this.#refresh();
    if (node === null && answer?.askNode != null) {
      this.#order(answer.askNode, command, exchange);
      return;
    }
    const {exit, text} = answer ?? {exit: exitCodes.running, text: 'under way'};
    exchange.reply({kind: 'end', exit, text, data: null});
  }

  #journalOf(node: string, service: string | null): readonly JournalRecord[] {
    const {records, events} = this.#stage;
    let incarnation = 0;
    return records
      .flatMap((entry, seq) => {
        if (entry.node !== node) return [];
        if (isDaemonStart(events[seq]!)) incarnation += 1;
        return [{...entry, seq, at: events[seq]!.at, incarnation, hash: ''}];
      })
      .filter((one) => service === null || one.service === service);
  }

  #reaches(from: string, to: string): boolean {
    return this.#needsLinks ? this.#stage.reaches(from, to) : this.#stage.view(to) !== null;
  }

  /** What the daemons tell each other over TCP. */
  #fetchChecks(here: string): void {
    const engine = this.#stage.engine(here);
    for (const node of engine.peers.keys()) {
      if (!this.#reaches(here, node)) continue;
      const there = this.#stage.engine(node);
      for (const service of engine.byName.keys()) {
        onPeerChecks(engine, {node, service, checks: ownChecks(there, there.nowMs, service)});
      }
    }
  }

  /** With what only the shell of a daemon knows; null where its daemon does not run. */
  #viewOf(node: string): DaemonView | null {
    if (!this.#reaches(this.#seat, node)) return null;
    this.#fetchChecks(node);
    const view = this.#stage.view(node)!;
    return {
      ...view,
      at: '2026-01-01T03:00:00Z',
      version,
      pid: 1,
      startedAt: '2026-01-01T00:00:00Z',
      grade: 'B',
      loopLag: {p99Ms: 1, maxMs: 2},
      configDirectory: '/etc/ha',
      mediaPids: {},
    };
  }
}
