/**
 * The log for people. Each line passes here, loses its secrets, and gets the form of its
 * destination. Not every decision is logged. The complete record is in the state directory.
 */

import {pino, type DestinationStream, type Logger} from 'pino';
import {hideInOutput, isHiddenName} from '../../base/common/secret-names.ts';
import {withPriority} from '../../base/host/journal-stream.ts';
import {toText, wantsColour} from '../../operator/status/lines.ts';
import {logLine, type LogLevel} from '../../operator/status/log-line.ts';
import {printableLines} from '../../operator/status/text.ts';

/** The levels, from the fewest to the most messages. */
export const logLevels = ['error', 'warn', 'info', 'debug'] as const satisfies readonly LogLevel[];

export type Log = Logger;

export interface LogForm {
  readonly node: string;
  readonly place: 'terminal' | 'journal' | 'file';
  /** The key `log_format` as it is now. */
  readonly format: () => 'json' | 'text';
}

interface Entry {
  readonly level: LogLevel;
  readonly time: string;
  readonly node: string;
  readonly service?: string;
  readonly rid?: string;
  readonly peer?: string;
  readonly reason?: string;
  readonly msg?: string;
}

/** `out` gets whole lines. */
export function createLog(options: LogForm & {level: LogLevel; out: DestinationStream}): Log {
  const settings = {
    level: options.level,
    base: {node: options.node},
    timestamp: pino.stdTimeFunctions.isoTime,
    formatters: {level: (label: string) => ({level: label})},
  };
  const write = (line: string): void =>
    options.out.write(lineOf(JSON.parse(line, masked) as Entry, options));
  return pino(settings, {write});
}

/** Also for the lines that clients get, in `ha start` and on the web page. */
export const maskedText = (text: string): string => text.split('\n').map(hideInOutput).join('\n');

function masked(name: string, value: unknown): unknown {
  if (isHiddenName(name)) return '***';
  return typeof value === 'string' ? maskedText(value) : value;
}

/** Stands for the lines that a stuck destination has lost. */
export function droppedLine(droppedLines: number, form: LogForm): string {
  const head = {level: 'warn', time: new Date().toISOString(), node: form.node} as const;
  const entry = {
    ...head,
    droppedLines,
    msg: 'log lines were dropped, because nothing read the log in time',
  };
  return lineOf(entry, form);
}

function lineOf(entry: Entry, {place, format}: LogForm): string {
  const isText = format() === 'text';
  const line = isText ? textOf(entry, place) : `${JSON.stringify(entry)}\n`;
  return place === 'journal' ? withPriority(entry.level, line) : line;
}

const {NO_COLOR: noColor, TERM: term} = process.env;
const terminal = {isTerminal: true, noColor, term};
const levelWords = {error: 'error', warn: 'warning', info: '', debug: 'debug'};

const joined = (words: readonly (string | null | undefined)[], between: string): string =>
  words.filter(Boolean).join(between);

/**
 * A reason code stands before the message, so that one can look it up in the manual. A terminal
 * gets the columns of OpenSVC. The journal adds time and host by itself.
 */
function textOf(entry: Entry, place: LogForm['place']): string {
  const {level, time, node, service = null, rid = null, peer, reason, msg, ...rest} = entry;
  const fields = Object.entries(rest).map(([name, value]) => `${name}=${JSON.stringify(value)}`);
  const said = joined([joined([peer, reason], ' '), joined([msg, ...fields], ' ')], ': ');
  const text = printableLines(said);
  if (place === 'terminal') {
    const line = logLine({kind: 'log', at: time, node, service, rid, level, text});
    return toText([line], {colour: wantsColour(terminal)});
  }
  // A finding in a file has the word after its position.
  const word = text.includes(`: ${levelWords[level]}: `) ? '' : levelWords[level];
  const line = joined([word, joined([service, rid], ' '), text], ': ');
  return place === 'journal' ? `${line}\n` : `${time} ${node} ${line}\n`;
}

/** Changes the log level by one: 1 shows more messages, -1 shows fewer. Returns the new level. */
export function stepLevel(log: Log, step: 1 | -1): LogLevel {
  const index = logLevels.findIndex((level) => level === log.level);
  const next = logLevels[Math.min(Math.max(index + step, 0), logLevels.length - 1)]!;
  log.level = next;
  return next;
}
