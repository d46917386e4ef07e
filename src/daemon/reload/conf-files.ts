/**
 * Manages the configuration files while the daemon runs. It reads them at a reload, and checks them
 * for errors after each change. It also saves accepted files for the next start.
 */

import type {EngineView} from '../../state/view.ts';
import {AcceptedSaver} from '../files/accepted-saver.ts';
import type {Conf} from '../files/read-conf.ts';
import {filesAlarm, type FilesAlarm, type FilesState} from '../files/files-alarm.ts';
import {FilesWatch} from '../files/files-watch.ts';
import type {StartConf} from '../files/former-files.ts';
import {textsDigest, type Judged} from '../files/judge-files.ts';
import {TreeWatch} from '../files/tree.ts';
import type {DaemonOptions} from '../process/options.ts';
import {Reload, type ReloadPorts, type Verdict} from './reload.ts';

export interface ConfFilesPorts extends Omit<ReloadPorts, 'judged' | 'used'> {
  readonly options: DaemonOptions;
  /** The configuration with which this daemon started. */
  readonly start: StartConf;
  /** Resolves when the engine has saved what follows from the configuration in force. */
  readonly saved?: () => Promise<unknown>;
  /** Called when the status has changed. */
  readonly changed: () => void;
}

export class ConfFiles {
  readonly watch: TreeWatch;
  readonly #ports: ConfFilesPorts;
  readonly #reload: Reload;
  readonly #check: FilesWatch;
  readonly #saver: AcceptedSaver;
  #state: Omit<FilesState, 'isKept'>;
  #standing: {readonly alarm: FilesAlarm; readonly sinceMs: number} | null = null;

  constructor(ports: ConfFilesPorts) {
    const {options, log, config, start} = ports;
    this.#ports = ports;
    const judged = (verdict: Verdict): void => this.#judged(verdict);
    this.#reload = new Reload({...ports, judged, used: (conf) => this.#saver.keep(conf)}, start);
    this.#saver = new AcceptedSaver(options.state, log, ports.saved);
    this.watch = new TreeWatch(options.conf);
    this.#check = new FilesWatch({
      options,
      watch: this.watch,
      cluster: () => config().name,
      judged: (seen) => this.#seen(seen),
      failed: (why) => log.warn(why),
    });
    const {former} = start;
    this.#state = {refusal: former?.refused.brief ?? null, formerAt: former?.acceptedAt ?? null};
  }

  begin(): void {
    const {start} = this.#ports;
    if (start.former === null) this.#saver.keep(start);
    this.#check.told(start.proposed ?? start, start.former === null ? start.readMs : 0);
    this.watch.listen(() => this.#check.look());
    this.#reload.begin(start);
    this.#tell();
  }

  get inForce(): Conf {
    return this.#reload.inForce;
  }

  /** The files that this daemon has loaded, if they are not in force yet. */
  get proposed(): Conf | null {
    return this.#reload.proposed;
  }

  /** True if the last check of the files on disk found an error. */
  get hasError(): boolean {
    return this.#state.refusal !== null;
  }

  /** Puts the configuration in force that the engine has chosen. */
  use(digest: string): void {
    this.#reload.use(digest);
  }

  /** Handles SIGHUP and `ha daemon reload`. */
  reload(actor: string): ReturnType<Reload['run']> {
    return this.#reload.run(actor);
  }

  /** Adds the alarm about the configuration files to the status. */
  withAlarm(view: EngineView): EngineView {
    if (this.#standing === null) return view;
    const {alarm, sinceMs} = this.#standing;
    return {...view, alarms: [...view.alarms, {...alarm, ageMs: performance.now() - sinceMs}]};
  }

  async close(): Promise<void> {
    this.watch.close();
    this.#check.close();
    await this.#saver.close();
  }

  #judged(verdict: Verdict): void {
    if ('taken' in verdict) {
      this.#state = {refusal: null, formerAt: null};
      this.#check.told(verdict.taken, verdict.taken.readMs);
    } else {
      this.#state = {...this.#state, refusal: verdict.refusal};
      this.#check.askAgain();
    }
    this.#tell();
  }

  /** Handles the result of a regular check of the files. */
  #seen({refusal, digest}: Judged): void {
    const {start} = this.#ports;
    const isBack = refusal === null && digest === textsDigest(start.files);
    this.#state = {refusal, formerAt: isBack ? null : this.#state.formerAt};
    this.#tell();
  }

  #tell(): void {
    const {note, changed} = this.#ports;
    const before = this.#standing;
    const alarm = filesAlarm({...this.#state, isKept: this.#saver.isKept});
    const isSame = alarm?.code === before?.alarm.code;
    const sinceMs = isSame && before !== null ? before.sinceMs : performance.now();
    this.#standing = alarm === null ? null : {alarm, sinceMs};
    if (alarm?.text !== before?.alarm.text) changed();
    if (isSame) return;
    const reason = 'config-refused';
    if (before !== null) {
      const {code} = before.alarm;
      note({reason, detail: `${code} is over`}, {code, raised: false}, 'alarm');
    }
    if (alarm !== null) {
      const {code, text} = alarm;
      note({reason, detail: `${code}: ${text}`}, {code, raised: true}, 'alarm');
    }
  }
}
