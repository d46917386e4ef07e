/** Prints the result of a drill, and writes it to a file. */

import {writeFile} from 'node:fs/promises';
import {exitCodes} from '../../base/common/exit-codes.ts';
import type {Rehearsal} from '../sim/rehearsal.ts';
import type {Tallied} from '../sim/tally.ts';
import {printable} from '../../operator/status/text.ts';
import type {Invocation} from '../../cli/command-line/invocation.ts';
import {printJson} from '../../cli/terminal/print.ts';
import {judgeDrill, type Judged} from './verdict.ts';

/** Returns 0 if everything happened as forecast and the file was written. */
export async function conclude(
  invocation: Invocation,
  about: {
    readonly cluster: string;
    readonly forecast: Rehearsal;
    readonly seen: readonly Tallied[];
  },
): Promise<number> {
  const {world, flags} = invocation;
  const {cluster, forecast, seen} = about;
  const services = judgeDrill(forecast.services, seen);
  const asForecast = services.every((one) => one.asForecast);
  const at = new Date(world.wallMs()).toISOString();
  const verdict = {
    cluster,
    at,
    by: await world.actor(),
    drill: world.args.join(' '),
    asForecast,
    services,
    seen,
    forecast: forecast.services,
    transcript: forecast.transcript.split('\n'),
  };
  const name = `drill-${cluster}-${at.slice(0, 19).replaceAll(':', '')}.json`;
  const path = typeof flags['save'] === 'string' ? flags['save'] : name;
  const fault = await writeFile(path, `${JSON.stringify(verdict, null, 2)}\n`).catch(
    (error: unknown) => (error instanceof Error ? error.message : 'unknown'),
  );
  if (flags['json'] === true) printJson(world, verdict);
  else for (const one of services) world.stdout.write(lineOf(one));
  const isKept = typeof fault !== 'string';
  world.stderr.write(
    isKept ? `saved as ${path}\n` : `ha: the report was not saved: ${path}: ${fault}\n`,
  );
  return asForecast && isKept ? exitCodes.done : exitCodes.failed;
}

function lineOf({asForecast, text}: Judged): string {
  return `${asForecast ? 'as forecast' : 'OTHERWISE'.padEnd(11)}  ${printable(text)}\n`;
}
