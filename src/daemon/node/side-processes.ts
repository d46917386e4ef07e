/** Starts and ends the HTTP port and the alerts, as the configuration wants them. */

import {rm} from 'node:fs/promises';
import {servingPath} from '../../base/common/serving.ts';
import type {NodeName} from '../../base/common/ids.ts';
import type {ClusterConfig} from '../../config/types.ts';
import type {AlarmView, Effect, Engine} from '../../engine/index.ts';
import {callerOf} from '../../operator/control/io/caller.ts';
import type {RequestHandler} from '../../operator/control/io/session.ts';
import type {Log} from '../log/log.ts';
import {alertCode, webCode} from '../process/optional-code.ts';
import type {DaemonOptions} from '../process/options.ts';
import type {Alerts} from '../beside/alerts.ts';
import type {ServingWriter} from '../beside/serving-writer.ts';
import type {WebProcess} from '../beside/web-process.ts';
import type {TokenExchange} from '../peers/token-exchange.ts';

interface Ports {
  readonly node: NodeName;
  readonly options: Pick<DaemonOptions, 'conf' | 'state' | 'run'>;
  readonly log: Pick<Log, 'info' | 'warn'>;
  readonly engine: () => Engine;
  readonly requests: () => {readonly fromClient: RequestHandler};
  readonly tokens: Pick<TokenExchange, 'caughtUp'>;
}

export class SideProcesses {
  readonly #ports: Ports;
  readonly #bootId: string;
  #serving: ServingWriter | null = null;
  #web: WebProcess | null = null;
  #alerts: Alerts | null = null;

  constructor(ports: Ports, bootId: string) {
    this.#ports = ports;
    this.#bootId = bootId;
  }

  /** Takes over what the previous daemon has told its port. Call this before the engine starts. */
  open(config: ClusterConfig): Promise<void> {
    const {node, log, options, engine} = this.#ports;
    if (config.web?.has(node) !== true) return this.#removeServing();
    const ports = {run: options.run, bootId: this.#bootId, engine};
    this.#serving ??= new (webCode.get().ServingWriter)({...ports, warn: (line) => log.warn(line)});
    return this.#serving.open(config);
  }

  /** This also ends a port that an earlier daemon has left. */
  async #removeServing(): Promise<void> {
    await this.#serving?.leave();
    await rm(servingPath(this.#ports.options.run), {force: true});
  }

  async apply(config: ClusterConfig): Promise<void> {
    const {node, options, log, requests} = this.#ports;
    const ports = {node, options, call: callerOf((...given) => requests().fromClient(...given))};
    const {alerts = [], web} = config;
    if (alerts.length > 0) {
      const say = (line: string, level?: 'info'): void => log[level ?? 'warn'](line);
      this.#alerts ??= new (alertCode.get().Alerts)({...ports, say});
      this.#alerts.apply(alerts);
    } else {
      this.#alerts?.close();
      this.#alerts = null;
    }
    if (web?.has(node) === true) {
      const say = (line: string, level?: 'info'): void => log[level ?? 'warn'](`ha web: ${line}`);
      const caughtUp = (): Promise<void> => this.#ports.tokens.caughtUp();
      this.#web ??= new (webCode.get().WebProcess)({...ports, say, caughtUp});
      this.#web.apply(config);
    } else {
      this.#web?.close();
      this.#web = null;
    }
    await this.open(config);
  }

  heed(effects: readonly Effect[]): void {
    this.#serving?.heed(effects);
    if (this.#alerts !== null && effects.some(({type}) => type === 'record')) this.#alerts.heed();
  }

  alarms(): readonly AlarmView[] {
    return this.#web?.alarms() ?? [];
  }

  /** The port stays if the services stay. */
  async close(): Promise<void> {
    this.#alerts?.close();
    if (this.#ports.engine().leaving === 'keeping') return this.#serving?.leave();
    this.#web?.close();
    await this.#removeServing();
  }
}
