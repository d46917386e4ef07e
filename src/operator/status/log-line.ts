/**
 * Formats a human-readable log line with the same columns as OpenSVC: time, level, service and
 * resource (`WEB.IP#0`), and message. The daemon prints these lines on its terminal. A command such
 * as `ha start` also shows them live while its action runs.
 */

import type {Line, Tone} from './lines.ts';

export type LogLevel = 'error' | 'warn' | 'info' | 'debug';

export interface LogRecord {
  readonly kind: 'log';
  /** The time in RFC 3339. The output uses the local time of the host that shows it. */
  readonly at: string;
  readonly node: string;
  /** The name of the service. Null if the line is about the daemon itself. */
  readonly service: string | null;
  /** The id of the resource. Null if the line is about the whole service. */
  readonly rid: string | null;
  readonly level: LogLevel;
  readonly text: string;
}

const levels: Readonly<Record<LogLevel, {readonly word: string; readonly tone: Tone}>> = {
  error: {word: 'ERROR', tone: 'bad'},
  warn: {word: 'WARNING', tone: 'warn'},
  info: {word: 'INFO', tone: 'plain'},
  debug: {word: 'DEBUG', tone: 'dim'},
};
const levelColumns = 7;
/**
 * The width reserved for the resource id after the service name, so that the messages line up. It
 * is enough for `.sync#i0`.
 */
const ridColumns = 8;

export function logLine({at, node, service, rid, level, text}: LogRecord): Line {
  const subject = service ?? node;
  const name = (rid === null ? subject : `${subject}.${rid}`).toUpperCase();
  const columns = subject.length + ridColumns;
  const {word, tone} = levels[level];
  const head = `${timeOfDay(at)} ${word.padEnd(levelColumns)} ${name.padEnd(columns)}`;
  return [{text: `${head} ${text}`, tone}];
}

/** Validates a log record, because data from a socket is not trusted. */
export function isLogRecord(value: unknown): value is LogRecord {
  if (typeof value !== 'object' || value === null) return false;
  const record = value as Readonly<Record<string, unknown>>;
  const isName = (one: unknown): boolean => one === null || typeof one === 'string';
  return (
    record['kind'] === 'log' &&
    typeof record['at'] === 'string' &&
    typeof record['node'] === 'string' &&
    typeof record['text'] === 'string' &&
    isName(record['service']) &&
    isName(record['rid']) &&
    typeof record['level'] === 'string' &&
    Object.hasOwn(levels, record['level'])
  );
}

/** Formats the local time of day, for example `03:12:40`. */
export function timeOfDay(at: string): string {
  const date = new Date(at);
  const parts = [date.getHours(), date.getMinutes(), date.getSeconds()];
  return parts.map((part) => String(part).padStart(2, '0')).join(':');
}
