/** Manages two helper processes of the daemon: the web server and the alert sender. */

import type {ClusterConfig} from '../../config/types.ts';
import type {AlarmView, Effect, Engine} from '../../engine/index.ts';
import type {Log} from '../log/log.ts';
import {AlertProcess} from './alert-process.ts';
import {ServingWriter} from './serving-writer.ts';
import {WebProcess, type WebProcessPorts} from './web-process.ts';

interface Ports extends Omit<WebProcessPorts, 'log'> {
  readonly log: Pick<Log, 'info' | 'warn'>;
  readonly engine: () => Engine;
}

export class SideProcesses {
  readonly #ports: Ports;
  readonly #web: WebProcess;
  readonly #serving: ServingWriter;
  readonly #alerts: AlertProcess;

  constructor(given: Ports, bootId: string) {
    const {log, node, options, engine} = given;
    const ports: WebProcessPorts = {node, options, log: (level, line) => log[level](line)};
    const warn = (line: string): void => log.warn(line);
    this.#ports = given;
    this.#web = new WebProcess(ports);
    this.#serving = new ServingWriter({run: options.run, bootId, engine, warn});
    this.#alerts = new AlertProcess(ports);
  }

  /** Takes over what the previous daemon has told its port. Call this before the engine starts. */
  open(config: ClusterConfig): Promise<void> {
    const hasPort = config.web?.has(this.#ports.node) === true;
    return hasPort ? this.#serving.open(config) : this.#serving.remove();
  }

  async apply(config: ClusterConfig): Promise<void> {
    this.#alerts.apply(config);
    this.#web.apply(config);
    await this.open(config);
  }

  heed(effects: readonly Effect[]): void {
    this.#serving.heed(effects);
  }

  alarms(): readonly AlarmView[] {
    return this.#web.alarms();
  }

  /** The port stays if the services stay. */
  async close(): Promise<void> {
    this.#alerts.close();
    if (this.#ports.engine().leaving === 'keeping') return this.#serving.leave();
    this.#web.close();
    await this.#serving.remove();
  }
}
