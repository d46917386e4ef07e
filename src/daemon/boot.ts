/** Starts the daemon from its command line, and handles signals. */

import {flushCompileCache} from 'node:module';
import {performance} from 'node:perf_hooks';
import {isatty} from 'node:tty';
import type {ClusterConfig} from '../config/types.ts';
import {exitCodes} from '../base/common/exit-codes.ts';
import {asComplaint, isJournal} from '../base/host/journal-stream.ts';
import {saveAddressesIn} from '../base/host/remote-host.ts';
import {Boundary} from './process/boundary.ts';
import {Daemon} from './daemon.ts';
import {readVersion} from './requests/daemon-view.ts';
import type {BothClocks} from './saved-state/facts-format.ts';
import {formerLines} from './files/former-files.ts';
import type {Reader} from './files/reader.ts';
import {LogWriter} from './log/log-writer.ts';
import {createLog, droppedLine, stepLevel, type Log, type LogForm} from './log/log.ts';
import {endProcess} from './process/end-process.ts';
import {lossesOf} from './process/optional-code.ts';
import {parseOptions, type DaemonOptions} from './process/options.ts';
import {unblockSignal} from '../base/os/unblock-signal.ts';
import {urgency} from '../base/os/urgency.ts';
import {loadSavedPatch} from './patch/on-demand.ts';
import {prepare} from './start/prepare.ts';
import {openServiceManager} from './start/service-manager.ts';
import {shutdownFault} from './start/shutdown-limits.ts';
import {shutdownMs} from './start/shutdown-time.ts';
import type {StartFailure} from './process/start-failure.ts';
import {platform} from '../base/os/platform.ts';
import {system} from '../base/os/system.ts';
import {messageOf} from '../base/common/result.ts';

/**
 * Durations are measured with the monotonic clock. The wall clock is for times that people read or
 * that must survive a restart.
 */
function clocks(): BothClocks {
  return {nowMs: performance.now(), wallMs: Date.now()};
}

export async function boot(reader: Reader): Promise<void> {
  // Scripts get this umask unless their resource sets another one. The daemon sets the modes of its
  // own files itself.
  process.umask(0o022);
  const startedAt = new Date().toISOString();
  const parsed = parseOptions(process.argv.slice(2), {env: process.env, platform});
  if (!parsed.ok) {
    fail({exit: exitCodes.usage, lines: [parsed.error, 'More: ha help daemon']});
    return;
  }
  try {
    await system.machine.loadRequired?.();
  } catch (error) {
    fail({exit: exitCodes.failed, lines: [messageOf(error)]});
    return;
  }
  const options = parsed.value;
  const {log, formatLog} = openLog(options);
  endOnDefects(log);
  const isRaised = urgency.takePrecedence();
  const prepared = await prepare(options, clocks, reader);
  if (!prepared.ok) {
    fail(prepared.error);
    return;
  }
  formatLog(prepared.value.config);
  if (isRaised) log.debug("raised the CPU priority of this daemon's scheduler autogroup");
  const noPatch = await loadSavedPatch(options.state);
  if (noPatch !== null) {
    fail({exit: exitCodes.failed, lines: noPatch.split('\n')});
    return;
  }
  // As in main.ts, now for the drivers.
  flushCompileCache();
  // BEFORE the first heartbeat: later, this pause would count against the dead time.
  await urgency.releaseMemory();
  await urgency.trimRegularly();
  const {incarnation} = prepared.value.facts;
  const version = readVersion();
  log.info(
    `understudy ${version}, start number ${incarnation}, cluster ${prepared.value.config.name}`,
  );
  const {former, config, before, proposed} = prepared.value;
  if ((before ?? proposed) !== undefined) {
    for (const loss of await lossesOf(before ?? config, proposed?.config ?? config)) log.warn(loss);
  }
  if (former !== null) {
    for (const line of formerLines(former)) log.error({reason: 'config-refused'}, line);
  }
  for (const {service, cause} of prepared.value.warnings) {
    log.warn({service, reason: cause.reason}, cause.detail);
  }
  const boundary = new Boundary(log, (code) => void endProcess(code));
  saveAddressesIn(options.state);
  const daemon = new Daemon({
    options,
    prepared: prepared.value,
    log,
    formatLog,
    manager: await openServiceManager(process.env),
    identity: {version, pid: process.pid, startedAt, configDirectory: options.conf},
    clocks,
    boundary,
    onEnd: (code) => void endProcess(code),
  });
  boundary.take();
  onSignals(daemon, log);
  void unblockSignal('SIGUSR1');
  // `start` rejects only if the engine could not be created. The process then exits, because
  // without an engine it can neither send heartbeats nor answer commands.
  const started = await daemon.start().catch((error: unknown) => boundary.end(error));
  if (started === undefined) return;
  if (!started.ok) fail(started.error);
  else await warnOfShutdown(prepared.value.config, log);
}

function openLog({nodeName: node, logLevel: level}: DaemonOptions) {
  let format: ClusterConfig['logFormat'] = 'text';
  const elsewhere = isJournal(1) ? 'journal' : 'file';
  const form: LogForm = {node, place: isatty(1) ? 'terminal' : elsewhere, format: () => format};
  const out = new LogWriter(1, (count) => droppedLine(count, form));
  const formatLog = ({logFormat}: ClusterConfig): void => void (format = logFormat);
  return {log: createLog({...form, level, out}), formatLog};
}

async function warnOfShutdown({services}: ClusterConfig, log: Log): Promise<void> {
  const fault = await shutdownFault(shutdownMs(services.values()));
  if (fault !== null) log.warn({reason: 'shutdown'}, fault);
}

function onSignals(daemon: Daemon, log: Log): void {
  for (const signal of ['SIGTERM', 'SIGINT'] as const) {
    process.on(signal, () => daemon.shutdown(signal));
  }
  process.on('SIGHUP', () => {
    void daemon.reload('SIGHUP').then(({exit, text}) => {
      if (exit === exitCodes.done) log.info(text);
      else log.error(text.split('\n', 1)[0]!);
    });
  });
  for (const [signal, direction] of [
    ['SIGUSR1', 1],
    ['SIGUSR2', -1],
  ] as const) {
    process.removeAllListeners(signal);
    process.on(signal, () => {
      const level = stepLevel(log, direction);
      log.error(`${signal}: the log level is now ${level}`);
    });
  }
}

/**
 * During startup, exit on any uncaught error. This is safe, because the daemon manages no services
 * yet. Once it has started, `Boundary` handles such errors and keeps the daemon running.
 */
function endOnDefects(log: Log): void {
  const end = (error: unknown): void => {
    const text = error instanceof Error ? (error.stack ?? error.message) : String(error);
    log.error(`defect: ${text}`);
    process.exit(exitCodes.failed);
  };
  process.on('uncaughtException', end);
  process.on('unhandledRejection', end);
}

function fail(failure: StartFailure): void {
  for (const line of failure.lines) {
    if (line !== '') process.stderr.write(asComplaint(`ha daemon: ${line}\n`));
  }
  process.exit(failure.exit);
}
