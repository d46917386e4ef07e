/**
 * The output of a scenario: state changes with their reasons, verdicts, and responses to commands.
 */

import type {Effect, RecordEntry} from '../../state/effects.ts';
import type {GuardNews} from '../../guard/types.ts';
import {nodeName, type NodeName} from '../../base/common/ids.ts';
import type {DaemonEvent, Observer, Turn} from './observer.ts';

/** Returns the line for an effect of a turn, or null to leave the effect out. */
export type Wording = (effect: Effect, turn: Turn) => string | null;

export class Transcript implements Observer {
  readonly #lines: string[] = [];
  readonly #fromMs: number;
  readonly #wording: Wording;
  #isOn: boolean;

  /**
   * Printed times are relative to `fromMs`. If `fromMs` is not 0, events are ignored until `begin`
   * is called.
   */
  constructor(fromMs = 0, wording: Wording = describe) {
    this.#wording = wording;
    this.#fromMs = fromMs;
    this.#isOn = fromMs === 0;
  }

  begin(): void {
    this.#isOn = true;
  }

  /** Adds a line of the scenario's input to the transcript. */
  command(text: string): void {
    this.#lines.push(text);
  }

  note(text: string, atMs: number): void {
    if (this.#isOn) this.#lines.push(`  ${seconds(atMs - this.#fromMs)} ${text}`);
  }

  onEffects(turn: Turn): void {
    const {node, effects, atMs} = turn;
    for (const effect of effects) {
      const text = this.#wording(effect, turn);
      if (text !== null) this.note(`${node} ${text}`, atMs);
    }
  }

  onCloneEffects(turn: Turn): void {
    this.onEffects({...turn, node: nodeName(`${turn.node}-clone`)});
  }

  onDaemon(node: NodeName, event: DaemonEvent, atMs: number): void {
    this.note(`${node} (${event})`, atMs);
  }

  onGuard(node: NodeName, {service, kind}: GuardNews, atMs: number): void {
    this.note(`${node} (guard: ${service} ${kind})`, atMs);
  }

  text(): string {
    return this.#lines.map((line) => `${line}\n`).join('');
  }
}

function describe(effect: Effect): string | null {
  switch (effect.type) {
    case 'record':
      return describeRecord(effect.entry);
    case 'run-plan':
      return `${effect.plan.service} run ${effect.plan.kind}`;
    case 'reply':
      return `answers ${effect.answer.exit}: ${effect.answer.text.replaceAll('\n', '; ')}`;
    default:
      return null;
  }
}

function describeRecord({kind, service, cause, data}: RecordEntry): string | null {
  const why = `${cause.reason}: ${cause.detail}`;
  const name = service ?? '';
  switch (kind) {
    case 'transition':
      return `${name} ${textOf(data['from'])} -> ${textOf(data['to'])}  ${why}`;
    case 'verdict':
      return `${name} verdict ${textOf(data['proof'])} over ${textOf(data['over'])}  ${why}`;
    case 'peer':
      return data['to'] === undefined ? null : cause.detail;
    case 'alarm':
      return `alarm ${cause.detail}`;
    case 'config':
      return cause.reason === 'config-proposed' ? 'files proposed' : 'files in force';
    case 'stall':
    case 'fence':
      return cause.detail;
    default:
      return null;
  }
}

function textOf(value: unknown): string {
  return typeof value === 'string' ? value : '?';
}

/**
 * Formats a time in seconds. It is rounded to whole milliseconds to keep the output reproducible.
 */
function seconds(atMs: number): string {
  return `${(Math.round(atMs) / 1_000).toFixed(3).padStart(8)} s`;
}
