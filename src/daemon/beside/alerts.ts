/**
 * Decides which alerts are due, if there is an `[alert#N]`. A process that starts on demand sends
 * them and searches the journals, so neither can delay a heartbeat.
 */

import {settled} from '../../base/host/faults.ts';
import {programUrl} from '../../base/host/start-helper.ts';
import type {AlertConfig} from '../../config/options/alert.ts';
import type {Answer} from '../../operator/alerts/answer.ts';
import {DaemonQuestions} from '../../operator/alerts/io/daemon-questions.ts';
import {retryingDeferred} from '../../operator/alerts/io/deferred-mail.ts';
import type {AlertJob} from '../../operator/alerts/io/main.ts';
import {serveTests} from '../../operator/alerts/io/test-socket.ts';
import {Watch, type WatchPorts} from '../../operator/alerts/io/watch.ts';
import type {FoundMoves} from '../../operator/alerts/moves.ts';
import type {Caller} from '../../operator/control/io/caller.ts';
import {Errands} from '../../operator/control/io/errands.ts';

interface Ports {
  readonly node: string;
  readonly options: {readonly state: string; readonly run: string};
  readonly call: Caller;
  /** Without a level the line is a warning. */
  readonly say: (line: string, level?: 'info') => void;
}

/** The variables of the daemon that say how to reach and to trust a receiver. */
const passedOn =
  /^(?:(?:https?|no|NODE_USE_ENV)_proxy|NODE_EXTRA_CA_CERTS|SSL_CERT_(?:FILE|DIR))$/i;
/** The pause between two looks. Some faults, and the notes of the peers, come without a record. */
const lookMs = {busy: 3_000, calm: 10_000};
/** Longer than a look, so that the alerts of one incident share a process. */
const stayMs = 10_000;
const journalsMs = 30_000;

export class Alerts {
  readonly #errands: Errands<AlertJob>;
  readonly #watch: Watch;
  readonly #closeTests: () => void;
  #alerts: readonly AlertConfig[] = [];
  #timer: NodeJS.Timeout | undefined;
  #isCalm = false;
  #hasNews = false;
  #isClosed = false;

  constructor(ports: Ports) {
    const {node, options, call, say} = ports;
    const {state, run} = options;
    this.#errands = new Errands({
      script: programUrl(new URL('../../operator/alerts/io/main.js', import.meta.url)),
      environment: Object.fromEntries(
        Object.entries(process.env).filter(([name]) => passedOn.test(name)),
      ),
      stayMs,
      say,
    });
    const deliver: WatchPorts['deliver'] = async (alert, message, sequence) => {
      const sent = await this.#errands.run<Answer>({alert, message, sequence}, alert.timeoutMs);
      // A delivery that the end of the daemon cuts short has not failed, and is not recorded.
      if (this.#isClosed) return new Promise(() => undefined);
      return sent.ok ? sent.value : {ok: false, text: sent.error};
    };
    this.#watch = new Watch({
      node,
      state,
      say,
      daemon: new DaemonQuestions(call),
      nowMs: () => Date.now(),
      steadyMs: () => performance.now(),
      deliver: retryingDeferred(deliver, say),
      findMoves: async (peers, limit) => {
        const found = await this.#errands.run<FoundMoves>({run, peers, limit}, journalsMs);
        return found.ok ? found.value : {moves: [], isWhole: false};
      },
    });
    this.#closeTests = serveTests(run, {alerts: () => this.#alerts, deliver, say});
    this.#plan(0);
  }

  apply(alerts: readonly AlertConfig[]): void {
    if (JSON.stringify(alerts) === JSON.stringify(this.#alerts)) return;
    this.#alerts = alerts;
    this.#watch.apply(alerts);
  }

  /** Call this when the engine has recorded something. */
  heed(): void {
    this.#hasNews = true;
    if (this.#isCalm) this.#plan(lookMs.busy / 2);
  }

  close(): void {
    this.#isClosed = true;
    clearTimeout(this.#timer);
    this.#watch.apply([]);
    this.#errands.close();
    this.#closeTests();
  }

  #plan(pauseMs: number): void {
    clearTimeout(this.#timer);
    this.#isCalm = pauseMs === lookMs.calm;
    if (!this.#isClosed) this.#timer = setTimeout(() => void this.#look(), pauseMs);
  }

  async #look(): Promise<void> {
    this.#isCalm = this.#hasNews = false;
    await settled('checking for alerts', () => this.#watch.look(), String);
    this.#plan(this.#watch.isCalm && !this.#hasNews ? lookMs.calm : lookMs.busy);
  }
}
