/**
 * `ha proxy` forwards commands to storage arrays, on behalf of hosts that have no direct access to
 * the arrays. It runs in the foreground, started by systemd or by a service. It needs no daemon and
 * no cluster.conf.
 */

import {resolve} from 'node:path';
import {arrayFiles} from '../config/array-host.ts';
import {readBounded} from '../../../base/host/bounded.ts';
import {decodeText} from '../../../config/io/decode-text.ts';
import {fileBytesMax} from '../../../config/findings/limits.ts';
import {proxyFile, readProxyFile, type ProxyOutcome} from '../config/proxy/proxy-file.ts';
import {foreignWriter} from '../../../base/host/foreign-writer.ts';
import {exitCodes} from '../../../base/common/exit-codes.ts';
import {writerSentence} from '../../../base/common/foreign-writer.ts';
import {err, ok, type Result} from '../../../base/common/result.ts';
import {printable} from '../../../operator/status/text.ts';
import {findingLines} from '../../../cli/config/config-lines.ts';
import type {Invocation} from '../../../cli/command-line/invocation.ts';
import {printLines} from '../../../cli/terminal/print.ts';
import {misuse} from '../../../cli/command-line/usage.ts';
import {Deadline} from '../../../base/os/deadline.ts';
import {nameProcess} from '../../../base/os/process-name.ts';

const readMs = 5_000;

export async function proxy(invocation: Invocation): Promise<number> {
  const {operands, world, command} = invocation;
  const [action, file] = operands;
  if (action === undefined) return serve(invocation);
  if (action === 'check' && file === undefined) return check(invocation);
  if (action === 'import' && file !== undefined) return convert(invocation, file);
  const found = operands.map(printable).join(' ');
  return misuse(world, command, `expected "check", "import FILE" or no argument, found "${found}"`);
}

async function textIn(path: string): Promise<Result<string, string>> {
  const read = await Deadline.in(readMs).race(readBounded(path, fileBytesMax));
  if (read === undefined) return err(`${printable(path)}: reading the file timed out`);
  if ('failure' in read) return err(`${printable(path)}: ${read.failure}`);
  return ok(decodeText(read.bytes));
}

async function load({paths}: Invocation): Promise<Result<ProxyOutcome, string>> {
  const path = `${resolve(paths.conf)}/${proxyFile}`;
  // Whoever can change this file decides which commands the hosts may send to the arrays. So the
  // proxy refuses a file that another user can change.
  const writer = await Deadline.in(readMs).race(foreignWriter(path));
  if (writer !== undefined && writer !== null) return err(writerSentence(writer));
  const text = await textIn(path);
  return text.ok ? ok(readProxyFile(text.value)) : text;
}

async function check(invocation: Invocation): Promise<number> {
  const {world, paths} = invocation;
  const outcome = await load(invocation);
  if (!outcome.ok) {
    world.stderr.write(`ha: ${outcome.error}\n`);
    return exitCodes.configuration;
  }
  const {config, findings} = outcome.value;
  if (findings.length > 0) printLines(world, findingLines(paths.conf, findings));
  if (config === null) return exitCodes.configuration;
  const {checkProxy} = await import('../io/proxy-check.ts');
  const {errors, warnings} = await checkProxy(config, config.arrays.flatMap(arrayFiles));
  const lines = [...errors, ...warnings.map((text) => `warning: ${text}`)];
  // The line "0 errors" must not stand above an error.
  if (findings.length + lines.length === 0) printLines(world, findingLines(paths.conf, []));
  world.stderr.write(lines.map((line) => `ha: ${printable(line)}\n`).join(''));
  return errors.length > 0 ? exitCodes.configuration : exitCodes.done;
}

async function convert({world}: Invocation, file: string): Promise<number> {
  const {fromPython} = await import('../config/proxy/from-python.ts');
  const source = await textIn(resolve(file));
  const text = source.ok ? fromPython(source.value, file) : err([source.error]);
  if (!text.ok) {
    world.stderr.write(text.error.map((line) => `ha: ${printable(line)}\n`).join(''));
    return exitCodes.configuration;
  }
  world.stdout.write(text.value);
  return exitCodes.done;
}

async function serve(invocation: Invocation): Promise<number> {
  const {world} = invocation;
  const {runProxy} = await import('../io/proxy-process.ts');
  nameProcess('ha-proxy');
  return runProxy({
    async load() {
      const outcome = await load(invocation);
      if (!outcome.ok) return outcome;
      const {config, findings} = outcome.value;
      if (config !== null) return ok(config);
      const errors = findings.filter(({severity}) => severity === 'error');
      return err(errors.map((one) => `${one.file}:${one.line}: ${one.message}`).join('; '));
    },
    say: (text) => world.stdout.write(`${text}\n`),
    complain: (text) => world.stderr.write(`ha: ${printable(text)}\n`),
  });
}
