/** `ha report --platform` shows where this machine answers differently from what we expect. */

import {hostname, release} from 'node:os';
import {exitCodes} from '../../base/common/exit-codes.ts';
import {isSameHost} from '../../base/common/ids.ts';
import {systemOf} from '../../base/os/system.ts';
import {configuredTrials} from './configured.ts';
import {programTrials} from './programs.ts';
import {systemTrials} from './system.ts';
import {thisHost, tryOne, type Tried} from './trial.ts';
import {printable} from '../../operator/status/text.ts';
import {withoutSecrets} from '../../operator/status/without-secrets.ts';
import type {Invocation} from '../../cli/command-line/invocation.ts';
import {loadConfiguration} from '../../cli/config/load-config.ts';
import {printJson} from '../../cli/terminal/print.ts';

const charsMax = 4_000;
const callsMax = 4;

export async function reportPlatform({world, paths, flags}: Invocation): Promise<number> {
  const {name, title} = await systemOf(world.platform);
  const {config} = await loadConfiguration(paths);
  const node = config?.nodes.find((one) => isSameHost(one, paths.nodeName ?? hostname()));
  const configured =
    config === null || node === undefined
      ? null
      : configuredTrials(config, node, name === 'freebsd');
  const about = {system: `${title} ${release()} ${process.arch}`, node: process.versions.node};
  const say = (text: string): void => {
    if (flags['json'] !== true) world.stdout.write(text);
  };
  say(`${about.system}, Node ${about.node}\n`);
  const trials: Tried[] = [];
  for (const trial of [...systemTrials, ...programTrials[name], ...(configured ?? [])]) {
    trials.push(shareable(await tryOne(trial, thisHost)));
    say(textOf(trials.at(-1)!));
  }
  if (configured === null) {
    say('No valid configuration, so no resource or array was asked. To see why: ha check\n');
  }
  if (flags['json'] === true) printJson(world, {...about, configured: configured !== null, trials});
  return trials.some(({result}) => result === 'differs') ? exitCodes.failed : exitCodes.done;
}

/** Hides secrets and limits each text. Only a difference keeps the answers. */
export function shareable(tried: Tried): Tried {
  const safe = (text: string): string =>
    withoutSecrets(text.slice(0, 2 * charsMax)).slice(0, charsMax);
  const calls = tried.calls.slice(-callsMax).map(({command, exit, answer}) => ({
    command: safe(command),
    exit,
    answer: tried.result === 'differs' ? safe(answer).trimEnd() : '',
  }));
  return {...tried, found: safe(tried.found), calls};
}

function textOf({name, result, found, expected, calls}: Tried): string {
  const head = `${result.replace('-', ' ').padEnd(14)}${printable(`${name}: ${found}`)}\n`;
  if (result !== 'differs') return head;
  const shown = calls.map(
    ({command, exit, answer}) =>
      `    $ ${printable(command)} (exit code: ${exit ?? 'none'})\n` +
      `${answer.replaceAll(/^/gm, '    | ')}\n`,
  );
  return `${head}    expected: ${expected}\n${shown.join('')}`;
}
