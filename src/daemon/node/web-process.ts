/**
 * Runs `ha web` if there is a `[web]` section. It is a separate process, so that it can not delay a
 * heartbeat, and can outlive the daemon. A new one ends its predecessors once it listens.
 */

import {alarmOf} from '../../base/common/problem-codes.ts';
import type {ClusterConfig} from '../../config/types.ts';
import {KeptHelper} from '../../base/host/kept-helper.ts';
import {programUrl} from '../../base/host/start-helper.ts';
import type {AlarmView} from '../../engine/index.ts';
import {readLines} from '../../guard/io/wire.ts';
import type {NodeName} from '../../base/common/ids.ts';
import type {DaemonOptions} from '../process/options.ts';

export interface WebProcessPorts {
  readonly node: NodeName;
  readonly options: Pick<DaemonOptions, 'conf' | 'state' | 'run'>;
  readonly log: (level: 'info' | 'warn', line: string) => void;
}

/** A line of the process. `fault` says why the port is closed, and is null when it has opened. */
type Said = {readonly log: string} | {readonly fault: string | null};

const flags = ['--max-old-space-size=192', '--max-semi-space-size=4', '--disable-sigusr1'];

export class WebProcess {
  readonly #ports: WebProcessPorts;
  #helper: KeptHelper | null = null;
  /** The process with the previous settings. It answers until its successor does. */
  #former: KeptHelper | null = null;
  /** The settings of the running process. */
  #argument: string | null = null;
  #isOpen = false;
  #fault: {readonly why: string; readonly sinceMs: number} | null = null;

  constructor(ports: WebProcessPorts) {
    this.#ports = ports;
  }

  apply({web, name: cluster}: ClusterConfig): void {
    const {node, options} = this.#ports;
    const {conf, state, run} = options;
    const own = web?.get(node);
    if (own === undefined) return this.close();
    const paths = {conf, state, run, nodeName: node};
    // A section that has only moved in its file needs no new process.
    const argument = JSON.stringify({
      paths,
      cluster,
      web: {...own, place: {...own.place, line: 0}},
    });
    if (argument === this.#argument) return;
    if (this.#isOpen) {
      this.#former?.close();
      this.#former = this.#helper;
      this.#former?.release();
    } else this.#helper?.close();
    this.#isOpen = false;
    this.#argument = argument;
    this.#helper = this.#start(argument);
  }

  alarms(): readonly AlarmView[] {
    if (this.#fault === null) return [];
    const text = `the HTTP port of ${this.#ports.node} does not work: ${this.#fault.why}`;
    const ageMs = performance.now() - this.#fault.sinceMs;
    return [{...alarmOf('PORT_FAILED', text, []), ageMs}];
  }

  close(): void {
    this.#former?.close();
    this.#helper?.close();
    this.#helper = this.#former = this.#argument = null;
    this.#fault = null;
    this.#isOpen = false;
  }

  #start(argument: string): KeptHelper {
    const {log} = this.#ports;
    let told: string | null = null;
    const hear = (said: Said): void => {
      if ('log' in said) log('info', `ha web: ${said.log}`);
      else if (argument === this.#argument) this.#note((told = said.fault));
    };
    return new KeptHelper({
      script: programUrl(new URL('../../cli/web-main.js', import.meta.url)),
      flags,
      argument,
      hasPulse: true,
      onStart: () => {
        told = null;
        const take = readLines((said) => hear(said as Said));
        return (text) => take(Buffer.from(text, 'latin1').toString('utf8'));
      },
      onEnd: (how, pauseMs) => {
        this.#former?.close();
        this.#note(told ?? `its process has ended (${how})`);
        log('warn', `ha web has exited (${how}); restarting it in ${pauseMs} ms`);
      },
    });
  }

  #note(why: string | null): void {
    this.#isOpen = why === null;
    this.#fault = why === null ? null : {why, sinceMs: this.#fault?.sinceMs ?? performance.now()};
  }
}
