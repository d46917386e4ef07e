/**
 * Reloads the configuration. The files are accepted or refused as a whole: after an error in one
 * file, the daemon keeps the old configuration. Once the files are accepted, a component of the
 * daemon can still fail to apply them. The answer then names that component, and the next reload
 * tries again.
 */

import type {Finding} from '../../config/place.ts';
import type {ClusterConfig} from '../../config/types.ts';
import {settled} from '../../drivers/host/faults.ts';
import type {ClusterKey} from '../../heartbeat/io/key-file.ts';
import {exitCodes} from '../../kernel/exit-codes.ts';
import {plural} from '../../kernel/plural.ts';
import type {Cause} from '../../kernel/words.ts';
import {levelsOf, warningLines} from '../log/findings-text.ts';
import type {Log} from '../log/log.ts';
import type {DaemonOptions} from '../process/options.ts';
import {otherName} from './judge-files.ts';
import {readConf, type Conf} from './read-conf.ts';
import {SharedTurn} from '../process/shared-turn.ts';
import type {StartFailure} from '../process/start-failure.ts';

export interface ReloadPorts {
  readonly options: DaemonOptions;
  readonly log: Pick<Log, 'error' | 'warn' | 'info'>;
  /** The configuration that the daemon uses now. */
  readonly config: () => ClusterConfig;
  /**
   * Checks whether the new configuration may be applied now. Returns null if so, otherwise the
   * lines of an error message.
   */
  readonly barrier: (config: ClusterConfig) => readonly string[] | null;
  /**
   * Applies the configuration, and returns an error message for each component that failed to apply
   * it. If the engine's input queue is full, nothing is applied and the result is null.
   */
  readonly takeOver: (
    config: ClusterConfig,
    keys: readonly ClusterKey[],
  ) => Promise<readonly string[] | null>;
  /**
   * Called when a reload has accepted the configuration, or has found an error in the files on
   * disk.
   */
  readonly judged: (verdict: Verdict) => void;
  /** Writes a record to the journal. Its kind is `config` unless another one is given. */
  readonly note: (
    cause: Cause,
    data?: Readonly<Record<string, unknown>>,
    kind?: 'config' | 'alarm',
  ) => void;
}

/** The accepted configuration, or the error that prevents its use. */
export type Verdict = {readonly taken: Conf} | {readonly refusal: string};

interface End {
  readonly exit: number;
  readonly text: string;
}

const busy = 'the daemon is overloaded: try again in a moment';

export class Reload {
  readonly #ports: ReloadPorts;
  readonly #turns = new SharedTurn((actor) => this.#readAgain(actor));

  constructor(ports: ReloadPorts) {
    this.#ports = ports;
  }

  /** Reloads the configuration, and returns the answer for the client. Never rejects. */
  run(actor: string): Promise<End> {
    return settled(
      'the reload',
      () => this.#turns.take(actor),
      (text) => ({exit: exitCodes.failed, text}),
    );
  }

  async #readAgain(actor: string): Promise<End> {
    const {options, log, config: inForce, barrier, takeOver, judged} = this.#ports;
    const conf = await readConf(options);
    if (!conf.ok) {
      judged({refusal: conf.error.brief});
      return this.#refuse(actor, conf.error, conf.error.findings);
    }
    const {config, findings, keys} = conf.value;
    const {name} = inForce();
    if (config.name !== name) {
      const found = otherName(name, config.name);
      judged({refusal: found});
      const named = [found, 'To rename a cluster, stop all its daemons first.'];
      return this.#refuse(actor, {exit: exitCodes.configuration, lines: named});
    }
    const lines = barrier(config);
    if (lines !== null) return this.#refuse(actor, {exit: exitCodes.unsafe, lines});
    for (const [line, level] of levelsOf(findings)) log[level](line);
    const failed = await takeOver(config, keys);
    if (failed === null) return this.#refuse(actor, {exit: exitCodes.busy, lines: [busy]});
    judged({taken: conf.value});
    const services = plural(config.services.length, 'service');
    const done = `configuration reloaded: ${services}, digest ${config.digest}`;
    const text = [done, ...warningLines(findings)];
    if (failed.length === 0) return {exit: exitCodes.done, text: text.join('\n')};
    return this.#tellPartial(actor, failed, text);
  }

  #refuse(actor: string, refused: StartFailure, findings: readonly Finding[] = []): End {
    const {log, note} = this.#ports;
    const known = levelsOf(findings);
    for (const line of refused.lines) {
      log[known.get(line) ?? 'error']({reason: 'config-refused'}, line);
    }
    const detail = `reload by ${actor}: ${refused.lines[0] ?? ''}`;
    note({reason: 'config-refused', detail}, {findings: refused.lines.slice(0, 20)});
    const text = [
      'the new configuration was not applied; the daemon continues with the old one',
      ...refused.lines,
    ];
    return {exit: refused.exit, text: text.join('\n')};
  }

  #tellPartial(actor: string, failed: readonly string[], done: readonly string[]): End {
    const detail = `reload by ${actor}: ${failed.join('; ')}`;
    this.#ports.note({reason: 'config-partial', detail});
    const left = 'a part of this daemon could not apply the new configuration';
    const lines = [`${left}; to try again: ha daemon reload`, ...failed, ...done];
    return {exit: exitCodes.failed, text: lines.join('\n')};
  }
}
