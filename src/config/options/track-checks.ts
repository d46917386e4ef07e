/**
 * `[track#N]`: a command that says whether a node is fit for a service. It runs on every node of
 * the service. Each node acts on its own results, so the section is in no checksum.
 */

import type {UrlCheck} from '../../base/common/check-url.ts';
import {asDaemon, type RunAs} from '../../base/common/run-as.ts';
import type {IniSection} from '../read/ini.ts';
import {key} from '../read/key.ts';
import {runAsKeys} from '../declare/run-as.ts';
import {readSection, type SectionContext} from '../section/section.ts';
import {readUrlCheck, urlKeys} from '../section/url-keys.ts';
import {settingsOf, type Settings} from '../read/settings.ts';

export interface TrackCheck
  extends UrlCheck, Omit<Settings<typeof trackCheckKeys>, 'user' | 'group' | keyof UrlCheck> {
  /** The name of the section. */
  readonly id: string;
  /** Empty if it has a `checkUrl`. */
  readonly check: readonly string[];
  readonly runAs: RunAs;
}

export const trackCheckKeys = {
  check: key.command('The command that performs the check. It runs without a shell.', {
    scoped: true,
  }),
  ...urlKeys,
  required: key.boolean(
    'With `yes`, a node on which the check fails stops the service immediately and does not ' +
      'start it, even if the service is then down. A frozen service keeps running.',
    {default: false, scoped: true},
  ),
  interval: key.duration(
    'The interval from the start of one run to the start of the next. Runs never overlap.',
    {range: ['100ms', '1d'], default: '2s', scoped: true},
  ),
  timeout: key.duration('The timeout of one run.', {
    range: ['100ms', '1h'],
    default: '10s',
    scoped: true,
  }),
  failures: key.integer(
    'The number of consecutive failures after which the check counts as failed. On a node ' +
      'where the service is stopped, the first result after the daemon starts counts ' +
      'immediately.',
    {range: [1, 1_000], default: 1, scoped: true},
  ),
  successes: key.integer(
    'The number of consecutive successes after which a failed check counts as passing again.',
    {range: [1, 1_000], default: 1, scoped: true},
  ),
  user: runAsKeys.user,
  group: runAsKeys.group,
} as const;

export const trackChecksMax = 32;

/** Reads the sections with the values that apply to `node`. */
export function readTrackChecks(
  sections: readonly IniSection[],
  node: string,
  context: SectionContext,
): {readonly trackChecks?: readonly TrackCheck[]} {
  for (const section of sections.slice(trackChecksMax, trackChecksMax + 1)) {
    const message = `the service has more than ${trackChecksMax} sections [track#N]`;
    context.report('HA_CONF_TOO_MANY', section, message);
  }
  const trackChecks = sections.slice(0, trackChecksMax).flatMap((section): TrackCheck[] => {
    const values = readSection(section, trackCheckKeys, context);
    if (!section.entries.some((entry) => entry.key === 'check' || entry.key === 'check_url')) {
      const message = `[${section.name}] lacks the key "check"`;
      context.report('HA_CONF_MISSING_KEY', section, message, 'Write check = COMMAND.');
    }
    const settings = settingsOf(trackCheckKeys, values, node);
    const {check, intervalMs, timeoutMs, failures, successes, required, user, group} = settings;
    const url = readUrlCheck(
      {get: (name) => values.get(name, node), placeOf: (name) => values.placeOf(name, node)},
      context.report,
    );
    if (check !== null && url.checkUrl !== undefined) {
      const message = `[${section.name}] has both "check" and "check_url"`;
      const hint = 'Give each of them its own [track#N].';
      context.report('HA_CONF_BAD_VALUE', values.placeOf('check_url', node), message, hint);
    }
    if (check === null && url.checkUrl === undefined) return [];
    const rules = {intervalMs, timeoutMs, failures, successes, required};
    const runAs = {...asDaemon, user, group};
    return [{id: section.name, check: check ?? [], ...url, ...rules, runAs}];
  });
  return trackChecks.length === 0 ? {} : {trackChecks};
}
