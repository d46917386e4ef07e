/**
 * `ha simulate --FAULT ...` simulates faults with the user's own configuration in memory, and shows
 * what happens to the services.
 */

import {asKnown} from '../../operator/forecast/guard-known.ts';
import {formatDuration} from '../../base/common/duration.ts';
import {exitCodes} from '../../base/common/exit-codes.ts';
import type {NodeName} from '../../base/common/ids.ts';
import {rehearse, type Rehearsal, type ServiceOutcome} from '../sim/rehearsal.ts';
import {printable, printableLines} from '../../operator/status/text.ts';
import {daemonView, guardFacts, noteCaveats} from '../../cli/config/guard-facts.ts';
import {fateOf, isWell} from '../drill/verdict.ts';
import {readDuring, readFaults, timedActions} from '../drill/fault-options.ts';
import type {Invocation} from '../../cli/command-line/invocation.ts';
import {printJson} from '../../cli/terminal/print.ts';
import {misuse} from '../../cli/command-line/usage.ts';
import {usableConfig} from '../../cli/config/usable-config.ts';

/**
 * How long the simulation continues after the last fault, in ms. This is enough for a takeover with
 * the default settings.
 */
const lookOnMs = 180_000;
/** The maximum duration of a simulation. */
const playMsMax = 86_400_000;

export async function playFaults(invocation: Invocation): Promise<number> {
  const {world, flags, command, operands} = invocation;
  if (operands[0] !== undefined) {
    return misuse(world, command, 'a scenario FILE cannot be combined with fault options');
  }
  const loaded = await usableConfig(invocation);
  if (typeof loaded === 'number') return loaded;
  const node = loaded.files.facts.nodeName as NodeName;
  const facts = await guardFacts(invocation, node, await daemonView(invocation));
  const config = asKnown(loaded.config, facts);
  const faults = readFaults(flags, config);
  if (!faults.ok) return misuse(world, command, faults.error);
  const during = readDuring(flags, playMsMax);
  if (!during.ok) return misuse(world, command, during.error);
  const actions = timedActions(faults.value, config.nodes);
  const lastMs = actions.at(-1)?.atMs ?? 0;
  const runMs = during.value ?? lastMs + lookOnMs;
  const played = rehearse({config, faults: actions, runMs});
  const exit = isWell(played) ? exitCodes.done : exitCodes.failed;
  if (flags['json'] === true) printJson(world, {exit, runMs, ...played});
  else world.stdout.write(printableLines(textOf(played, runMs)));
  noteCaveats(invocation, config, facts);
  return exit;
}

function textOf({transcript, services, broken}: Rehearsal, runMs: number): string {
  const end = `\nsimulated state after ${formatDuration(runMs)}; your cluster was not touched:\n`;
  const rules = broken.map(({rule, text}) => `BROKEN ${rule}: ${text}\n`);
  return [transcript, end, ...services.map(serviceText), ...rules].join('');
}

function serviceText(outcome: ServiceOutcome): string {
  const {service, why} = outcome;
  const reasons = why.map((text) => `  ${printable(text)}\n`).join('');
  return `${printable(service)}: ${fateOf(outcome)}\n${reasons}`;
}
