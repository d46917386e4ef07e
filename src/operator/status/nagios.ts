/**
 * `ha status --check` for Nagios, Icinga and other monitoring that uses their plug-ins. It prints
 * one line with performance data. Exit codes are 0 OK, 1 WARNING, 2 CRITICAL and 3 UNKNOWN
 * (Monitoring Plugins guidelines).
 */

import type {DaemonView} from '../control/daemon-view.ts';
import {headline, headlineText, type Level} from './headline.ts';
import {countLinks, isPresent, runningNodes, type Stale} from './model.ts';
import {printable} from './text.ts';

export interface CheckResult {
  readonly exit: 0 | 1 | 2 | 3;
  /** One line without the newline. */
  readonly line: string;
}

const exits: Readonly<Record<Level, CheckResult['exit']>> = {
  'UNKNOWN': 3,
  'DUAL_ACTIVE': 2,
  'DOWN': 2,
  'ALARM': 2,
  'JEOPARDY': 1,
  'CHANGING': 1,
  'JOINING': 1,
  'FROZEN': 1,
  'NOT READY': 1,
  'DEGRADED': 1,
  'UNPROTECTED': 1,
  'OK': 0,
};

const words = ['OK', 'WARNING', 'CRITICAL', 'UNKNOWN'] as const;

export function check(view: DaemonView, stale: Stale | null): CheckResult {
  const line = headline(view, stale);
  const exit = exits[line.level];
  // Replace any vertical bar, which Nagios would take as the start of the performance data.
  const sentence = headlineText(view, line).replaceAll('|', '/');
  return {exit, line: printable(`HA ${words[exit]} - ${sentence} | ${performance(view)}`)};
}

/**
 * Returns the check result for when the daemon is unreachable and no cached status exists. `why` is
 * the error message.
 */
export function checkUnreachable(why: string): CheckResult {
  return {exit: 3, line: printable(`HA UNKNOWN - ${why.replaceAll('|', '/')}`)};
}

function performance(view: DaemonView): string {
  const links = countLinks(view);
  const present = view.nodes.filter(isPresent).length;
  const running = view.services.filter((service) => runningNodes(service).length > 0).length;
  return [
    `nodes=${present};;;0;${view.nodes.length}`,
    `links=${links.up};;;0;${links.total}`,
    `services=${running};;;0;${view.services.length}`,
    ...view.services.flatMap(({name, flex}) =>
      flex ? `instances_${name}=${flex.up};${flex.target}:;${flex.min}:;0;${flex.max}` : [],
    ),
  ].join(' ');
}
