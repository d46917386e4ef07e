/**
 * Reloads the configuration. The files are accepted or refused as a whole: after an error in one
 * file, the daemon keeps the old configuration. If they change what must agree on all nodes, they
 * are only proposed, and the engine says when they go in force. A component of the daemon can still
 * fail to apply them. The answer then names that component, and the next reload tries again.
 */

import {performance} from 'node:perf_hooks';
import {setTimeout as delay} from 'node:timers/promises';
import type {Finding} from '../../config/findings/place.ts';
import {newDoubleClaims} from '../../config/service/claims.ts';
import type {ClusterConfig} from '../../config/types.ts';
import {settled} from '../../base/host/faults.ts';
import {waitText, type Admission, type Awaited, type EngineView} from '../../engine/index.ts';
import type {ClusterKey} from '../../base/host/key-file.ts';
import {exitCodes} from '../../base/common/exit-codes.ts';
import {plural} from '../../base/common/plural.ts';
import type {Cause} from '../../base/common/words.ts';
import {findingLine, levelsOf, warningLines} from '../log/findings-text.ts';
import type {Log} from '../log/log.ts';
import {lossesOf} from '../process/optional-code.ts';
import type {DaemonOptions} from '../process/options.ts';
import type {StartConf} from '../files/former-files.ts';
import {otherName} from '../files/judge-files.ts';
import {readConf, isRefusal, type Conf} from '../files/read-conf.ts';
import {SharedTurn} from '../process/shared-turn.ts';
import type {StartFailure} from '../process/start-failure.ts';
import {loadCode} from './load-code.ts';

export interface ReloadPorts {
  readonly options: DaemonOptions;
  readonly log: Pick<Log, 'error' | 'warn' | 'info'>;
  /** The configuration that the daemon uses now. */
  readonly config: () => ClusterConfig;
  /** Whether the new configuration may come into force, and how. */
  readonly admit: (config: ClusterConfig) => Admission;
  /**
   * Applies the configuration, and resolves to an error message for each component that failed to
   * apply it. If the engine's input queue is full, nothing is applied and the result is null.
   */
  readonly takeOver: (
    config: ClusterConfig,
    keys: readonly ClusterKey[],
  ) => Promise<readonly string[]> | null;
  /** Gives the engine a proposal, and loads the keys. False if the engine's queue is full. */
  readonly propose: (config: ClusterConfig, keys: readonly ClusterKey[]) => boolean;
  /** The engine's proposal, and the nodes that it waits for. */
  readonly proposal: () => EngineView['proposal'];
  /** Called when a configuration has gone in force. */
  readonly used: (conf: Conf) => void;
  /**
   * Called when a reload has accepted the configuration, or has found an error in the files on
   * disk.
   */
  readonly judged: (verdict: Verdict) => void;
  /** Writes a record to the journal. Its kind is `config` unless another one is given. */
  readonly note: (
    cause: Cause,
    data?: Readonly<Record<string, unknown>>,
    kind?: 'config' | 'alarm' | 'clock',
  ) => void;
}

/** The accepted configuration, or the error that prevents its use. */
export type Verdict = {readonly taken: Conf} | {readonly refusal: string};

interface End {
  readonly exit: number;
  readonly text: string;
}

const busy = 'the daemon is overloaded: try again in a moment';
/** How long a reload waits for a change that all nodes have loaded, and between its looks, ms. */
const agreeMsMax = 10_000;
const lookMs = 5;

export class Reload {
  readonly #ports: ReloadPorts;
  readonly #turns = new SharedTurn((actor) => this.#readAgain(actor));
  #inForce: Conf;
  #proposed: Conf | null = null;
  /** The configuration to which the engine may go back, after a start with other files. */
  #former: Conf | null = null;
  /** The faults of the last change that went in force after a proposal. */
  #applied: Promise<readonly string[] | null> = Promise.resolve([]);

  constructor(ports: ReloadPorts, start: Conf) {
    this.#ports = ports;
    this.#inForce = start;
  }

  get inForce(): Conf {
    return this.#inForce;
  }

  /** The files that this daemon has loaded, if they are not in force yet. */
  get proposed(): Conf | null {
    return this.#proposed;
  }

  /** Call this once the engine runs, if the daemon has started with changed files. */
  begin({proposed, replaced}: Pick<StartConf, 'proposed' | 'replaced'>): void {
    this.#former = replaced ?? null;
    if (proposed !== undefined) this.#propose(proposed);
  }

  /** Carries out the engine's effect `use-config`. A reload may have outdated it. */
  use(digest: string): void {
    const conf = [this.#proposed, this.#former].find((one) => one?.config.digest === digest);
    if (conf === null || conf === undefined) return;
    const files = conf === this.#former ? this.#inForce : null;
    const apply = async (): Promise<readonly string[] | null> => {
      const failed = await this.#takeOver(conf);
      if (failed !== null && files !== null) this.#propose(files);
      if (failed !== null && failed.length > 0) this.#notePartial('the cluster', failed);
      return failed;
    };
    this.#applied = settled('activating the configuration', apply, (why) => [why]);
  }

  #propose(conf: Conf): boolean {
    if (!this.#ports.propose(conf.config, conf.keys)) return false;
    this.#proposed = conf;
    this.#former = null;
    return true;
  }

  async #takeOver(conf: Conf): Promise<readonly string[] | null> {
    const applying = this.#ports.takeOver(conf.config, conf.keys);
    if (applying === null) return null;
    this.#inForce = conf;
    this.#proposed = null;
    if (conf.config.digest === this.#former?.config.digest) this.#former = null;
    this.#ports.used(conf);
    return applying;
  }

  /** Returns the nodes for which the proposal still waits, or null as soon as it is in force. */
  async #untilAgreed(conf: Conf): Promise<readonly Awaited[] | null> {
    const sinceMs = performance.now();
    // A new link is tried with the next heartbeat.
    const linksMs = 2 * conf.config.timing.beatMs;
    for (; ; await delay(lookMs)) {
      if (this.#proposed !== conf) return null;
      const proposal = this.#ports.proposal();
      const awaited = proposal?.digest === conf.config.digest ? proposal.awaited : [];
      const waitedMs = performance.now() - sinceMs;
      const isNear = ({why}: Awaited): boolean =>
        why === 'answer' || (why === 'links' && waitedMs < linksMs);
      if (!awaited.every(isNear) || waitedMs > agreeMsMax) return awaited;
    }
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
    const {options, log, config: inForce, admit, judged} = this.#ports;
    const conf = await readConf(options, {before: inForce()});
    if (!conf.ok) {
      if (!isRefusal(conf.error)) return this.#refuse(actor, conf.error);
      judged({refusal: conf.error.brief});
      return this.#refuse(actor, conf.error, conf.error.findings);
    }
    const {config, findings} = conf.value;
    const unloaded = await loadCode([config]);
    if (unloaded !== null) return this.#refuse(actor, unloaded);
    const losses = await lossesOf(inForce(), config);
    const {name} = inForce();
    if (config.name !== name) {
      const found = otherName(name, config.name);
      judged({refusal: found});
      const named = [found, 'To rename a cluster, stop all its daemons first.'];
      return this.#refuse(actor, {exit: exitCodes.configuration, lines: named});
    }
    const twice = newDoubleClaims(inForce(), config, findings).map(findingLine);
    if (twice.length > 0) return this.#refuse(actor, {exit: exitCodes.configuration, lines: twice});
    const admission = admit(config);
    if (admission.way === 'refuse')
      return this.#refuse(actor, {exit: exitCodes.unsafe, lines: admission.lines});
    for (const [line, level] of levelsOf(findings)) log[level](line);
    for (const loss of losses) log.warn(loss);
    const warnings = [...warningLines(findings), ...losses.map((loss) => `warning: ${loss}`)];
    const overloaded = {exit: exitCodes.busy, lines: [busy]};
    const what = `${plural(config.services.length, 'service')}, checksum ${config.digest}`;
    const isChange = admission.way === 'propose';
    if (isChange) {
      if (!this.#propose(conf.value)) return this.#refuse(actor, overloaded);
      judged({taken: conf.value});
      const awaited = await this.#untilAgreed(conf.value);
      if (awaited !== null) return pending(what, awaited, warnings);
    }
    const failed = await (isChange ? this.#applied : this.#takeOver(conf.value));
    if (failed === null) return this.#refuse(actor, overloaded);
    if (!isChange) judged({taken: conf.value});
    const text = [`configuration reloaded: ${what}`, ...warnings];
    if (failed.length === 0) return {exit: exitCodes.done, text: text.join('\n')};
    if (!isChange) this.#notePartial(actor, failed);
    const left = 'a part of this daemon could not apply the new configuration';
    const partial = [`${left}. To try again, run: ha daemon reload`, ...failed, ...text];
    return {exit: exitCodes.failed, text: partial.join('\n')};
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

  #notePartial(actor: string, failed: readonly string[]): void {
    const detail = `reload by ${actor}: ${failed.join('; ')}`;
    this.#ports.note({reason: 'config-partial', detail});
  }
}

function pending(what: string, awaited: readonly Awaited[], warnings: readonly string[]): End {
  const lacksFiles = awaited.some(({why}) => why === 'files');
  const lines = [
    `configuration reloaded: ${what}`,
    awaited.length === 0
      ? 'it is not active yet. To see when it is, run: ha status'
      : waitText(awaited),
    ...(lacksFiles ? ['To apply the files on every node, run: ha apply'] : []),
    ...warnings,
  ];
  return {exit: exitCodes.done, text: lines.join('\n')};
}
