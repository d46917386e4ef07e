/** Prints the report of a series of drills, and saves it as text and as HTML. */

import {writeFile} from 'node:fs/promises';
import {exitCodes} from '../../base/common/exit-codes.ts';
import {printable, printableLines} from '../../operator/status/text.ts';
import type {Invocation} from '../command-line/invocation.ts';
import {printJson} from '../terminal/print.ts';
import {isPassed, reportHtml, reportText, type DrillReport} from './series-report.ts';

/** Returns 0 if every fault went as forecast and both files were written. */
export async function saveReport({world, flags}: Invocation, report: DrillReport): Promise<number> {
  const date = new Date(report.beganMs).toISOString().slice(0, 19).replaceAll(':', '');
  const typed = flags['save'];
  const base =
    typeof typed === 'string'
      ? typed.replace(/\.(?:html|txt)$/, '')
      : `drill-${report.cluster}-${date}`;
  const text = reportText(report);
  if (flags['json'] === true) printJson(world, {isPassed: isPassed(report), ...report});
  else world.stdout.write(printableLines(text));
  try {
    await writeFile(`${base}.txt`, text);
    await writeFile(`${base}.html`, reportHtml(report));
  } catch (error) {
    const why = error instanceof Error ? error.message : String(error);
    world.stderr.write(`ha: the report was not saved: ${printable(why)}\n`);
    return exitCodes.failed;
  }
  world.stderr.write(`saved as ${printable(base)}.txt and ${printable(base)}.html\n`);
  return isPassed(report) ? exitCodes.done : exitCodes.failed;
}
