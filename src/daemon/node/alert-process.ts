/**
 * Runs the process that sends alerts, if there is an `[alert#N]`. It is a separate process, so a
 * slow mail server can not delay a heartbeat.
 */

import {programUrl} from '../../base/host/start-helper.ts';
import type {AlertConfig} from '../../config/options/alert.ts';
import type {ClusterConfig} from '../../config/types.ts';
import {KeptHelper} from '../../base/host/kept-helper.ts';

interface Ports {
  readonly node: string;
  readonly options: {readonly state: string; readonly run: string};
  readonly log: (level: 'info' | 'warn', line: string) => void;
}

const flags = ['--max-old-space-size=128', '--max-semi-space-size=4', '--disable-sigusr1'];
/** The variables of the daemon that say how to reach and to trust a receiver. */
const passedOn =
  /^(?:(?:https?|no|NODE_USE_ENV)_proxy|NODE_EXTRA_CA_CERTS|SSL_CERT_(?:FILE|DIR))$/i;

export class AlertProcess {
  readonly #ports: Ports;
  #helper: KeptHelper | null = null;
  #settings = '';

  constructor(ports: Ports) {
    this.#ports = ports;
  }

  apply({alerts = []}: Pick<ClusterConfig, 'alerts'>): void {
    const settings = `${JSON.stringify(alerts satisfies readonly AlertConfig[])}\n`;
    if (alerts.length === 0) this.close();
    else if (this.#helper === null) this.#start(settings);
    else if (settings !== this.#settings) this.#helper.tell(settings);
    this.#settings = settings;
  }

  #start(settings: string): void {
    this.#settings = settings;
    const {node, options, log} = this.#ports;
    const {state, run} = options;
    this.#helper = new KeptHelper({
      script: programUrl(new URL('../../operator/alerts/io/main.js', import.meta.url)),
      flags,
      argument: JSON.stringify({node, state, run}),
      environment: Object.fromEntries(
        Object.entries(process.env).filter(([name]) => passedOn.test(name)),
      ),
      onStart: (helper) => {
        // Pass the settings on standard input, not as arguments: they may contain secrets, and any
        // user can see the arguments of a process.
        helper.tell(this.#settings);
        return (text) => {
          const lines = Buffer.from(text, 'latin1').toString('utf8').split('\n');
          for (const line of lines) if (line !== '') log('info', line);
        };
      },
      onEnd: (how, pauseMs) => {
        log('warn', `the alert process has exited (${how}); restarting it in ${pauseMs} ms`);
      },
    });
  }

  close(): void {
    this.#helper?.close();
    this.#helper = null;
  }
}
