/**
 * Runs the HTTP port if there is a `[web]` section. The daemon is its gate. The requests are read
 * by a separate process, which is not root, can not delay a heartbeat, and can outlive the daemon.
 * Its predecessors are ended once it listens.
 */

import type {NodeName} from '../../base/common/ids.ts';
import {alarmOf} from '../../base/common/problem-codes.ts';
import type {ClusterConfig} from '../../config/types.ts';
import {apart} from '../../base/host/faults.ts';
import {programUrl} from '../../base/host/start-helper.ts';
import {localFiles} from '../../base/host/local-files.ts';
import {belongsToPatroni} from '../../drivers/app/postgresql/config/origin.ts';
import {serviceHostsOf, traitsOf} from '../../drivers/traits.ts';
import type {AlarmView} from '../../engine/index.ts';
import type {Caller} from '../../operator/control/io/caller.ts';
import {Errands} from '../../operator/control/io/errands.ts';
import {fault} from '../../operator/web/answers.ts';
import {Gate, type GatePlace, type GatePorts} from '../../operator/web/io/gate.ts';
import {retireOthers} from '../../operator/web/io/succession.ts';
import type {Answer, Command} from '../../operator/web/messages.ts';

type Folders = Readonly<Record<'conf' | 'state' | 'run', string>>;

export interface WebProcessPorts {
  readonly node: NodeName;
  readonly options: Folders;
  readonly call: Caller;
  readonly caughtUp: () => Promise<void>;
  /** Without a level the line is a warning. */
  readonly say: (line: string, level?: 'info') => void;
}

export type WebJob =
  | {readonly tls: GatePlace}
  | {readonly command: Command; readonly paths: Folders & {readonly nodeName: string}};

/** An order may wait for ten minutes, and a dry run may follow it. */
const withinMs = {tls: 10_000, explain: 60_000, order: 660_000};
/** Somebody who has clicked once will click again. */
const stayMs = 20_000;

export class WebProcess {
  readonly #ports: WebProcessPorts;
  readonly #errands: Errands<WebJob>;
  #gate: Gate | null = null;
  /** The port with the previous settings. It answers until its successor does. */
  #former: Gate | null = null;
  #settings = '';
  /** The data directory of the service for which Patroni's health checks are answered. */
  #patronisData: string | null = null;
  #isOpen = false;
  #fault: {readonly why: string; readonly sinceMs: number} | null = null;

  constructor(ports: WebProcessPorts) {
    this.#ports = ports;
    const script = programUrl(new URL('../../cli/web-main.js', import.meta.url));
    this.#errands = new Errands({script, stayMs, say: ports.say});
  }

  apply({web, name: cluster, services}: ClusterConfig): void {
    const {node, options, call, say, caughtUp} = this.#ports;
    const own = web!.get(node)!;
    const resources = services.find(({name}) => name === own.patroni)?.resources;
    this.#patronisData = resources?.flatMap((one) => traitsOf(one).dataOf?.(one) ?? [])[0] ?? null;
    const serviceHosts = serviceHostsOf(services);
    // A section that has only moved in its file needs no new process.
    const settings = JSON.stringify([cluster, serviceHosts, {...own, place: null}]);
    if (settings === this.#settings) return;
    if (this.#isOpen) {
      this.#former?.close();
      this.#former = this.#gate;
      this.#former?.release();
    } else this.#gate?.close();
    this.#isOpen = false;
    this.#settings = settings;
    const place = {conf: options.conf, run: options.run, cluster, web: own, serviceHosts};
    this.#gate = new Gate(place, {
      call,
      say,
      caughtUp,
      perform: (command) => this.#perform(command),
      makeTls: () => this.#makeTls(place),
      isReserved: async () =>
        this.#patronisData !== null && belongsToPatroni(localFiles, this.#patronisData),
      report: (why) => settings === this.#settings && this.#note(why),
    });
  }

  alarms(): readonly AlarmView[] {
    if (this.#fault === null) return [];
    const text = `the HTTP port of ${this.#ports.node} does not work: ${this.#fault.why}`;
    const ageMs = performance.now() - this.#fault.sinceMs;
    return [{...alarmOf('PORT_FAILED', text, []), ageMs}];
  }

  close(): void {
    this.#former?.close();
    this.#gate?.close();
    this.#errands.close();
  }

  async #perform(command: Command): Promise<Answer> {
    const {node: nodeName, options} = this.#ports;
    const paths = {conf: options.conf, state: options.state, run: options.run, nodeName};
    const done = await this.#errands.run<Answer>({command, paths}, withinMs[command.kind]);
    return done.ok ? done.value : fault(500, done.error);
  }

  async #makeTls(tls: GatePlace): ReturnType<GatePorts['makeTls']> {
    const made = await this.#errands.run<Awaited<ReturnType<GatePorts['makeTls']>>>(
      {tls},
      withinMs.tls,
    );
    return made.ok ? made.value : made;
  }

  /** The predecessors also go after a failure: they may be in the way, or have laxer settings. */
  #note(why: string | null): void {
    this.#isOpen = why === null;
    this.#fault = why === null ? null : {why, sinceMs: this.#fault?.sinceMs ?? performance.now()};
    const former = this.#former;
    apart('stopping the previous HTTP server', async () => {
      await retireOthers(this.#ports.options.run, () => this.#gate?.pid ?? null);
      former?.close();
    });
  }
}
