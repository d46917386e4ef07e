/**
 * Forecasts what happens if the node that runs the service loses only its network to the clients.
 * The service then moves to another node after the configured time. This is a planned move, not a
 * takeover.
 */

import {stopBudgetMs} from '../../config/times/inequalities.ts';
import {formatDuration as time} from '../../base/common/duration.ts';
import {interfaceLookMs} from '../../base/common/reach.ts';
import type {FaultForecast, Ground, Moment, Span} from './types.ts';

export function forecastClients(ground: Ground): FaultForecast {
  const {config, service, owner, contender} = ground;
  const {name, track} = service;
  const base = {
    fault: 'clients',
    title: `${owner} loses the connection to its clients`,
    condition: null,
    proof: null,
  };
  const nothing = {start: null, moments: []};
  if (track === undefined) {
    const summary = "it is unknown which network interface the service's clients use.";
    return {...base, ...nothing, outcome: 'absent', summary};
  }
  if (config.takeover === 'manual' || service.orchestrate !== 'ha') {
    const summary =
      `It stays on ${owner}, where clients can not reach it. ` +
      `To move it, type: ha switch ${name}`;
    return {...base, ...nothing, outcome: 'stays', summary};
  }
  const {deadMs, delayMs, stallMs, clockErrorRatio} = config.timing;
  const patienceMs = Math.max(track.delayMs, deadMs);
  const stop = {
    fromMs: Math.floor(patienceMs * (1 - clockErrorRatio)),
    untilMs: Math.ceil((interfaceLookMs + patienceMs + stallMs) * (1 + clockErrorRatio)),
  };
  const start = {fromMs: stop.fromMs, untilMs: stop.untilMs + stopBudgetMs(service) + 2 * delayMs};
  const moment = (node: Moment['node'], span: Span, text: string): Moment => {
    return {...span, node, text, reason: null};
  };
  const out = `clients have been unable to reach ${owner} for ${time(patienceMs)}`;
  return {
    ...base,
    outcome: 'moves',
    summary: `It starts on ${contender} after ${time(start.fromMs)} to ${time(start.untilMs)}.`,
    start,
    moments: [
      moment(owner, {fromMs: 0, untilMs: interfaceLookMs}, 'notices that the link is down'),
      moment(owner, stop, `stops ${name}: ${out}, but can reach ${contender}`),
      moment(contender, start, `starts ${name}, which ${owner} has stopped`),
    ],
  };
}
