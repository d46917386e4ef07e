/**
 * `ha web` runs the HTTP server in the foreground. The daemon starts the same server by itself if
 * cluster.conf has a section `[web]`.
 */

import {hostname} from 'node:os';
import {defaultWeb, type WebConfig} from '../../config/options/web.ts';
import {serviceHostsOf} from '../../drivers/traits.ts';
import {call} from '../../operator/control/io/client.ts';
import {controlSocketPath} from '../../operator/control/paths.ts';
import {exitCodes} from '../../base/common/exit-codes.ts';
import {printable} from '../../operator/status/text.ts';
import {Answerer, type Printed} from '../../operator/web/io/answerer.ts';
import {Gate} from '../../operator/web/io/gate.ts';
import {tlsTexts} from '../../operator/web/io/tls-source.ts';
import type {Program} from '../command-line/command-spec.ts';
import type {Invocation, Verb} from '../command-line/invocation.ts';
import {misuse} from '../command-line/usage.ts';
import {usableConfig} from '../config/usable-config.ts';
import type {Paths} from '../terminal/paths.ts';
import {printJson} from '../terminal/print.ts';
import type {Output, World} from '../terminal/process-context.ts';
import {isJournal, withPriority} from '../../base/host/journal-stream.ts';
import {nameProcess} from '../../base/os/process-name.ts';

export function webBy(program: Program): Verb {
  return async (invocation) => {
    const {operands, world, command} = invocation;
    if (operands[0] === 'token') return (await import('./web-token.ts')).webToken(invocation);
    if (operands[0] === 'openapi') return printOpenapi(world);
    if (operands[0] === 'certificate') {
      return (await import('./web-certificate.ts')).webCertificate(invocation);
    }
    if (operands[0] !== undefined) {
      const expected = 'expected token, certificate, openapi or no argument';
      return misuse(world, command, `${expected}, found "${operands[0]}"`);
    }
    const loaded = await usableConfig(invocation);
    if (typeof loaded === 'number') return loaded;
    const {config} = loaded;
    const name = invocation.paths.nodeName ?? hostname();
    const own = [...(config.web ?? [])].find(([node]) => node === name)?.[1];
    const serviceHosts = serviceHostsOf(config.services);
    const settings = {...(own ?? defaultWeb(config.nodes)), cluster: config.name, serviceHosts};
    return runWeb(invocation, settings, program);
  };
}

interface WebSettings extends WebConfig {
  readonly cluster: string;
  readonly serviceHosts: readonly string[];
}

/** Prints the OpenAPI description of the HTTP port. conf/openapi.json is this output. */
async function printOpenapi(world: World): Promise<number> {
  const {openapi} = await import('../../operator/web/openapi.ts');
  const {ownVersion} = await import('./version.ts');
  printJson(world, openapi(ownVersion()));
  return exitCodes.done;
}

/** Serves the HTTP port until a signal ends the program. */
async function runWeb(
  {world, paths}: Pick<Invocation, 'world' | 'paths'>,
  {cluster, serviceHosts, ...web}: WebSettings,
  program: Program,
): Promise<number> {
  nameProcess('ha-web-gate');
  const say = (text: string, level: 'info' | 'warn' | 'error' = 'warn'): void => {
    const line = `${printable(text)}\n`;
    world.stdout.write(isJournal(1) ? withPriority(level, line) : line);
  };
  const place = {conf: paths.conf, cluster, web, run: null, serviceHosts};
  const tls = await tlsTexts(place);
  if (!tls.ok) {
    say(tls.error, 'error');
    return exitCodes.configuration;
  }
  const answerer = answererIn(world, paths, program);
  const gate = new Gate(place, {
    call: (options) => call({...options, socketPath: controlSocketPath(paths.run)}),
    perform: (command) => answerer.answer(command),
    makeTls: () => tlsTexts(place, say),
    say,
  });
  await new Promise<void>((resolve) => {
    const release = world.onInterrupt(() => {
      release();
      resolve();
    });
  });
  gate.close();
  return exitCodes.done;
}

export function answererIn(world: World, paths: Paths, program: Program): Answerer {
  return new Answerer({
    run: (line, actor) => printed({...world, actor: async () => actor}, paths, {program, line}),
    conf: paths.conf,
  });
}

/** Runs a command in this process, and returns its output. */
async function printed(
  world: World,
  paths: Paths,
  {program, line}: {readonly program: Program; readonly line: readonly string[]},
): Promise<Printed> {
  const text = {stdout: '', stderr: ''};
  const output = (name: keyof typeof text): Output => ({
    write: (more) => void (text[name] += more),
    isTerminal: false,
    columns: 100,
    rows: 0,
  });
  const own = paths.nodeName === null ? [] : ['--nodename', paths.nodeName];
  const places = ['--conf', paths.conf, '--state', paths.state, '--run', paths.run, ...own];
  const quiet = {...world, stdout: output('stdout'), stderr: output('stderr'), canAsk: false};
  const exit = await program.run(quiet, [...line, ...places]);
  return {exit, ...text};
}
