/**
 * `ha report` prints one text with everything that support staff need to examine this node: the
 * output of other commands, and the configuration without secrets.
 */

import {hostname, release, uptime} from 'node:os';
import {exitCodes} from '../../base/common/exit-codes.ts';
import {formatAge} from '../../base/common/duration.ts';
import {hideSecretWords} from '../../base/common/secret-names.ts';
import {withoutSecrets as withoutValues} from '../../base/host/output.ts';
import {askView} from '../ask-daemon/ask.ts';
import {HeardViews} from '../ask-daemon/heard-views.ts';
import type {Program} from '../command-line/command-spec.ts';
import type {Invocation, Verb} from '../command-line/invocation.ts';
import {misuse} from '../command-line/usage.ts';
import {loadConfiguration} from '../config/load-config.ts';
import {unnamedSecrets} from '../config/unnamed-secrets.ts';
import {leftOut, withoutSecrets} from '../../operator/status/without-secrets.ts';
import type {Output, World} from '../terminal/process-context.ts';

/** Maximum length of one section. If a section is longer, its middle is left out. */
const charsMax = 300_000;
const eventsMax = 2_000;
const width = 100;

export function reportBy(program: Program): Verb {
  return async (invocation) => {
    const {world, flags, command} = invocation;
    if (flags['json'] === true) return misuse(world, command, '--json needs --platform');
    return report(invocation, program);
  };
}

async function report(asked: Invocation, program: Program): Promise<number> {
  const {paths} = asked;
  const world: World = {...asked.world, heard: new HeardViews()};
  const invocation = {...asked, world};
  const loaded = await loadConfiguration(paths);
  const secrets = unnamedSecrets(loaded);
  const say = (title: string, text: string): void => {
    const masked = hideSecretWords(shorten(withoutValues(text, secrets)).trimEnd(), leftOut);
    world.stdout.write(`==== ${title}\n${masked}\n\n`);
  };
  const at = new Date(world.wallMs()).toISOString();
  const system = `${world.platform} ${release()}, up for ${formatAge(uptime() * 1_000)}`;
  const node = paths.nodeName ?? hostname();
  say('ha report', `${node}, ${at}\n${system}, Node ${process.versions.node}`);
  const services = await servicesOf(invocation);
  for (const line of [...whole, ...services.flatMap(ofService)]) {
    say(`ha ${line.join(' ')}`, await said(invocation, line, program));
  }
  for (const [file, text] of loaded.files.texts) {
    if (text !== '' && !file.endsWith('/')) say(`${paths.conf}/${file}`, withoutSecrets(text));
  }
  return exitCodes.done;
}

const whole: readonly (readonly string[])[] = [
  ['version'],
  ['status'],
  ['hb'],
  ['check', '--all'],
  ['timeline'],
  ['schedule'],
  ['dr', 'status'],
  ['events', '--limit', String(eventsMax)],
  ['metrics'],
  ['status', '--json'],
];
const ofService = (name: string): readonly (readonly string[])[] => [
  ['status', name],
  ['explain', name],
];

async function servicesOf(invocation: Invocation): Promise<readonly string[]> {
  const world = {...invocation.world, stdout: silent, stderr: silent};
  const seen = await askView({...invocation, world}, null);
  return typeof seen === 'number' ? [] : seen.view.services.map(({name}) => name);
}

const silent: Output = {write: () => undefined, isTerminal: false, columns: width, rows: 0};

/** Returns what a command prints on stdout and stderr, and its exit code if that is not 0. */
async function said(
  {world, paths}: Invocation,
  line: readonly string[],
  program: Program,
): Promise<string> {
  let text = '';
  const output: Output = {...silent, write: (more) => (text += more)};
  const own = paths.nodeName === null ? [] : ['--nodename', paths.nodeName];
  const places = ['--conf', paths.conf, '--state', paths.state, '--run', paths.run, ...own];
  const quiet: World = {
    ...world,
    stdout: output,
    stderr: output,
    canAsk: false,
  };
  const exit = await program.run(quiet, [...line, ...(line[0] === 'version' ? [] : places)]);
  return exit === exitCodes.done ? text : `${text}(exit code ${exit})\n`;
}

function shorten(text: string): string {
  if (text.length <= charsMax) return text;
  const half = charsMax / 2;
  const cut = `\n(${text.length - charsMax} characters left out)\n`;
  return text.slice(0, half) + cut + text.slice(-half);
}
