/** Manages two helper processes of the daemon: the web server and the alert sender. */

import type {ClusterConfig} from '../../config/types.ts';
import type {Log} from '../log/log.ts';
import {AlertProcess} from './alert-process.ts';
import {WebProcess, type WebProcessPorts} from './web-process.ts';

type Ports = Omit<WebProcessPorts, 'log'> & {readonly log: Pick<Log, 'info' | 'warn'>};

export class SideProcesses {
  readonly #web: WebProcess;
  readonly #alerts: AlertProcess;

  constructor({log, ...rest}: Ports) {
    const ports: WebProcessPorts = {...rest, log: (level, line) => log[level](line)};
    this.#web = new WebProcess(ports);
    this.#alerts = new AlertProcess(ports);
  }

  apply(config: ClusterConfig): void {
    this.#web.apply(config);
    this.#alerts.apply(config);
  }

  close(): void {
    this.#web.close();
    this.#alerts.close();
  }
}
