import {spawn} from 'node:child_process';
import {createSocket} from 'node:dgram';
import {once} from 'node:events';
import {closeSync, fstatSync, mkdtempSync, openSync, readFileSync, rmSync} from 'node:fs';
import {tmpdir} from 'node:os';
import {fileURLToPath} from 'node:url';
import {stripVTControlCharacters} from 'node:util';
import {describe, expect, onTestFinished, test} from 'vitest';
import {isJournal} from '../../../src/base/host/journal-stream.ts';
import {createLog, droppedLine, stepLevel} from '../../../src/daemon/log/log.ts';
import type {Log, LogForm} from '../../../src/daemon/log/log.ts';
import {eventually} from '../../eventually.ts';

const writer = fileURLToPath(new URL('../../../src/daemon/log/log-writer.ts', import.meta.url));

const ender = new URL('../../../src/daemon/process/end-process.ts', import.meta.url).href;

const program = (body: string): readonly string[] => {
  const text = `import {LogWriter} from ${JSON.stringify(writer)};
    const log = new LogWriter(1, (count) => 'dropped ' + count + '\\n'); ${body}`;
  return [process.execPath, '--input-type=module', '-e', text];
};

/** A process whose log is this file or device. */
function loggingTo(path: string, flags: string, body: string) {
  const fd = openSync(path, flags);
  const [node = '', ...words] = program(body);
  const child = spawn(node, words, {stdio: ['ignore', fd, 'ignore']});
  closeSync(fd);
  return child;
}

/** A process that writes to its log; its stdout is read only when the test does. */
function logging(body: string) {
  const [node = '', ...words] = program(body);
  return spawn(node, words, {
    stdio: ['ignore', 'pipe', 'pipe'],
  });
}

/** What is written for `say`. */
function written(place: LogForm['place'], format: ReturnType<LogForm['format']>, say: Say): string {
  let text = '';
  const out = {write: (line: string) => void (text += line)};
  say(createLog({level: 'info', node: 'node1', out, place, format: () => format}));
  return stripVTControlCharacters(text);
}

type Say = (log: Log) => void;

describe('the log', () => {
  const fields = {service: 'web', reason: 'start-failed-clean'};
  const failure: Say = (log) => {
    log.warn(fields, 'exit code 1');
    log.debug('too much');
  };

  test('is JSON for machines and one short line for people', () => {
    const entry = {level: 'warn', node: 'node1', ...fields, msg: 'exit code 1'};
    expect(JSON.parse(written('file', 'json', failure))).toMatchObject(entry);
    expect(JSON.parse(written('terminal', 'json', failure))).toMatchObject(entry);
    expect(written('terminal', 'text', failure)).toMatch(
      /^\d\d:\d\d:\d\d WARNING WEB {9}start-failed-clean: exit code 1\n$/,
    );
    expect(written('file', 'text', failure)).toMatch(
      /^\d{4}-\S+Z node1 warning: web: start-failed-clean: exit code 1\n$/,
    );
  });

  test('gives each line of the journal its priority', () => {
    expect(written('journal', 'json', failure)).toMatch(/^<4>\{"level":"warn".*\}\n$/);
    const text = written('journal', 'text', (log) => {
      log.info({service: 'web', rid: 'app#1', count: 2}, 'started');
      log.error('defect\n<7>at \u001B[2Jplace');
    });
    expect(text).toMatch(/^<6>web app#1: started count=2\n<3>error: defect\n<3><7>at .+2Jplace\n$/);
    const finding = 'web.conf:4: warning: no ping';
    expect(written('journal', 'text', (log) => log.warn(finding))).toBe(`<4>${finding}\n`);
    const form = {node: 'node1', place: 'journal', format: () => 'json' as const} as const;
    expect(droppedLine(3, form)).toMatch(/^<4>\{.*"droppedLines":3,/);
  });

  test.each(['json', 'text'] as const)('has no secret in any field, as %s', (format) => {
    const text = written('journal', format, (log) => {
      log.info({token: 'hunter2', more: [{url: 'pg://a:hunter2@db'}]}, 'x --password "a hunter2"');
      log.error(new Error('failed\npassword: hunter2\nPGPASSWORD=hunter2'));
    });
    expect(text).toContain('x --password ***');
    expect(text).not.toContain('hunter2');
  });

  test('takes only the stream that the variable names for the journal', () => {
    const [fd, other] = [openSync(writer, 'r'), openSync('/dev/null', 'r')];
    onTestFinished(() => [fd, other].forEach((one) => closeSync(one)));
    const {dev, ino} = fstatSync(fd, {bigint: true});
    expect([fd, other].map((one) => isJournal(one, `${dev}:${ino}`))).toEqual([true, false]);
  });

  test('talks more and less in steps, between its ends', () => {
    const out = {write: () => undefined};
    const log = createLog({
      level: 'info',
      node: 'n',
      out,
      place: 'file',
      format: () => 'json' as const,
    });
    expect([1, 1, -1, -1, -1, -1].map((step) => stepLevel(log, step as 1 | -1))).toEqual([
      'debug',
      'debug',
      'info',
      'warn',
      'error',
      'error',
    ]);
  });
});

describe('the writer of the log', () => {
  test('loses nothing that was written right before the end', async () => {
    const child = logging(`for (let n = 0; n < 2_000; n += 1) log.write('line ' + n + '\\n');
      process.exit(3);`);
    let text = '';
    child.stdout.on('data', (bytes) => {
      text += String(bytes);
    });
    const [code] = (await once(child, 'close')) as [number];
    expect(code).toBe(3);
    expect(text.trim().split('\n')).toHaveLength(2_000);
    expect(text.endsWith('line 1999\n')).toBe(true);
  });

  test('never blocks on a reader that does not read, and says how much it dropped', async () => {
    const child = logging(`for (let n = 0; n < 300; n += 1) log.write('x'.repeat(9_999) + '\\n');
      setTimeout(() => process.stderr.write('alive'), 20);`);
    child.stdout.pause();
    let alive = '';
    child.stderr.on('data', (bytes) => {
      alive += String(bytes);
    });
    await eventually(() => expect(alive).toBe('alive'));
    let text = '';
    child.stdout.on('data', (bytes) => {
      text += String(bytes);
    });
    child.stdout.resume();
    await once(child, 'close');
    expect(text).toMatch(/dropped 1\d\d/);
  });

  test('lets the process end while its reader hangs', async () => {
    const child = logging(`for (let n = 0; n < 300; n += 1) log.write('x'.repeat(9_999) + '\\n');
      setTimeout(() => process.exit(3), 20);`);
    try {
      child.stdout.pause();
      expect(await once(child, 'exit')).toEqual([3, null]);
    } finally {
      child.kill('SIGKILL');
    }
  });

  test('lets the process end while its terminal hangs', async () => {
    // Nobody reads from the other end of this new terminal. The first write is longer than its
    // buffer, so this write never ends.
    const child = loggingTo(
      '/dev/ptmx',
      'r+',
      `const {endProcess} = await import('${ender}');
      process.on('SIGTERM', () => undefined);
      log.write(('x'.repeat(99) + '\\n').repeat(1_000));
      log.write('the end\\n');
      void endProcess(0);`,
    );
    onTestFinished(() => void child.kill('SIGKILL'));
    expect(await once(child, 'exit')).toEqual([null, 'SIGTERM']);
  });

  test('writes everything to a file before the end, in order', async () => {
    const folder = mkdtempSync(`${tmpdir()}/ha-log-`);
    onTestFinished(() => rmSync(folder, {recursive: true}));
    const lines = Array.from({length: 2_000}, (_, at) => `line ${at}\n`);
    const child = loggingTo(
      `${folder}/log`,
      'w',
      `for (let n = 0; n < 2_000; n += 1) log.write('line ' + n + '\\n');
      process.exit(3);`,
    );
    expect(await once(child, 'exit')).toEqual([3, null]);
    expect(readFileSync(`${folder}/log`, 'utf8')).toBe(lines.join(''));
  });

  test('writes to a socket for datagrams', async () => {
    const reader = createSocket('udp4').bind(0, '127.0.0.1');
    onTestFinished(() => void reader.close());
    await once(reader, 'listening');
    const line = `exec "$@" >/dev/udp/127.0.0.1/${reader.address().port}`;
    const words = program(`log.write('one\\n');`);
    const child = spawn('bash', ['-c', line, 'bash', ...words], {stdio: 'ignore'});
    const [[text], [code]] = await Promise.all([once(reader, 'message'), once(child, 'exit')]);
    expect([String(text), code]).toEqual(['one\n', 0]);
  });

  test('outlives its reader', async () => {
    const child = logging(`log.write('one\\n');
      setTimeout(() => { log.write('two\\n'); log.write('three\\n'); }, 50);
      setTimeout(() => process.exit(7), 150);`);
    child.stdout.destroy();
    const [code] = (await once(child, 'exit')) as [number];
    expect(code).toBe(7);
  });
});
