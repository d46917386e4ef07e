/**
 * The human-readable log: JSON lines under systemd, short lines on a terminal. Not every decision
 * is logged. The complete record is the journal in the state directory.
 */

import {pino, type DestinationStream, type Logger} from 'pino';
import {toText, wantsColour} from '../../operator/status/lines.ts';
import {logLine, type LogLevel, type LogRecord} from '../../operator/status/log-line.ts';

/** The levels, from the fewest to the most messages. */
export const logLevels = ['error', 'warn', 'info', 'debug'] as const satisfies readonly LogLevel[];

export type Log = Logger;

export function createLog(options: {
  readonly level: LogLevel;
  readonly node: string;
  /** The destination. It gets whole lines. */
  readonly out: DestinationStream;
  /** True for short lines on a terminal, false for JSON. */
  readonly pretty: boolean;
}): Log {
  const settings = {
    level: options.level,
    base: {node: options.node},
    timestamp: pino.stdTimeFunctions.isoTime,
    formatters: {level: (label: string) => ({level: label})},
  };
  const {out} = options;
  return pino(settings, options.pretty ? {write: (line) => out.write(pretty(line))} : out);
}

const {NO_COLOR: noColor, TERM: term} = process.env;
const terminal = {isTerminal: true, noColor, term};

/** Changes the log level by one: 1 shows more messages, -1 shows fewer. Returns the new level. */
export function stepLevel(log: Log, step: 1 | -1): LogLevel {
  const index = logLevels.findIndex((level) => level === log.level);
  const next = logLevels[Math.min(Math.max(index + step, 0), logLevels.length - 1)]!;
  log.level = next;
  return next;
}

/**
 * Converts a JSON log line to OpenSVC's log format. If the line has a reason code, the code is put
 * before the message, so that the user can look it up in the manual.
 */
export function pretty(line: string): string {
  const fields = JSON.parse(line) as Readonly<Record<string, unknown>>;
  const text = (key: string): string => (typeof fields[key] === 'string' ? fields[key] : '');
  const [service, rid, peer, reason] = ['service', 'rid', 'peer', 'reason'].map(text);
  const words = [peer, reason].filter((word) => word !== '');
  const record: LogRecord = {
    kind: 'log',
    at: text('time'),
    node: text('node'),
    service: service || null,
    rid: rid || null,
    level: logLevels.find((one) => one === fields['level']) ?? 'error',
    text: `${words.length > 0 ? `${words.join(' ')}: ` : ''}${text('msg')}`,
  };
  return toText([logLine(record)], {colour: wantsColour(terminal)});
}
