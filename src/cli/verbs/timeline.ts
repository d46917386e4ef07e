/** `ha timeline` shows what each fault would do to the services of this configuration. */

import type {ServiceGrade} from '../../config/times/timeline.ts';
import {forecastClone} from '../../operator/forecast/clone.ts';
import {diskName} from '../../operator/forecast/faults.ts';
import {asKnown, caveatsOf} from '../../operator/forecast/guard-known.ts';
import {forecastHung} from '../../operator/forecast/hung.ts';
import {forecastService, withUsual} from '../../operator/forecast/play.ts';
import {weakWatchdogs} from '../../operator/forecast/weak-watchdogs.ts';
import {blank, type Line} from '../../operator/status/lines.ts';
import {exitCodes} from '../../base/common/exit-codes.ts';
import type {NodeName} from '../../base/common/ids.ts';
import {daemonView, guardFacts} from '../config/guard-facts.ts';
import type {Invocation} from '../command-line/invocation.ts';
import {printJson, printLines} from '../terminal/print.ts';
import {caveatLines} from '../output/check-lines.ts';
import {failureLines, fateOf} from '../output/failure-lines.ts';
import {forecastLines, matrixLines, takeoverLines} from '../output/timeline-lines.ts';
import {usableConfig} from '../config/usable-config.ts';
import {liveTimeline} from '../config/live-timeline.ts';

export async function timeline(invocation: Invocation): Promise<number> {
  const {world, paths, flags, operands} = invocation;
  const loaded = await usableConfig(invocation);
  if (typeof loaded === 'number') return loaded;
  const {files} = loaded;
  const local = files.facts.nodeName as NodeName;
  const view = await daemonView(invocation);
  const facts = await guardFacts(invocation, local, view);
  const config = asKnown(loaded.config, facts);
  const weak = new Set(weakWatchdogs(config, files.facts).map(({node}) => node));
  const line = liveTimeline(config, weak, view);
  const [name] = operands;
  const grade = line.services.find((candidate) => candidate.service === name);
  if (name !== undefined && grade === undefined) {
    world.stderr.write(`ha: no service is called "${name}" in ${paths.conf}\n`);
    return exitCodes.noSuch;
  }
  const services = config.services.filter((one) => name === undefined || one.name === name);
  const forecasts = services.map((service) => ({
    ...withUsual(
      (service.flex === undefined ? forecastService : forecastClone)(config, service, weak),
      line.services.find((one) => one.service === service.name)!,
    ),
    hung: forecastHung(config, service, {hasCgroups: facts.machine.noCgroups === null}),
  }));
  const takeovers = grade === undefined ? line.takeovers : [grade];
  const all = flags['all'] === true;
  const caveats = caveatsOf({...config, services}, facts);
  if (flags['json'] === true) {
    printJson(world, {...line, takeovers, forecasts, ...(caveats.length > 0 && {caveats})});
    return exitCodes.done;
  }
  const stepsOf = (at: number, own: ServiceGrade): readonly Line[] =>
    forecastLines(forecasts[at]!, own, {all, fate: fateOf(config, own).text});
  if (grade !== undefined) printLines(world, stepsOf(0, grade));
  else if (all) {
    const each = line.services.flatMap((one, at) => [blank, ...stepsOf(at, one)]);
    printLines(world, [...takeoverLines(line.takeovers), ...each]);
  } else {
    printLines(world, [...failureLines(config, line), ...matrixLines(forecasts, diskName(config))]);
  }
  if (caveats.length > 0) printLines(world, caveatLines(caveats));
  return exitCodes.done;
}
