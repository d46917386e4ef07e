/**
 * Converts Pacemaker's alert agents to `[alert#N]` sections. understudy passes the agents the same
 * environment variables as Pacemaker does.
 */

import {formatDuration} from '../../../base/common/duration.ts';
import {quotedWord} from '../commands.ts';
import type {Notes} from '../notes.ts';
import type {Key, PlannedSection} from '../plan.ts';
import type {Cib} from './cib.ts';
import {durationOf} from './sections.ts';
import {attribute, below, type Element} from './xml.ts';

const faultsRemark =
  'ha sends alerts for lasting faults, not for every operation. The alert agent now runs as ' +
  'root instead of hacluster. Test it with "ha alert test".';
const shortestMs = 1_000;
const longestMs = 300_000;

export function alertsOf(cib: Cib, notes: Notes): readonly PlannedSection[] {
  const sections = below(cib.root, 'alert').flatMap((alert) => {
    const recipients = alert.children.filter(({name}) => name === 'recipient');
    const each = recipients.length === 0 ? [null] : recipients;
    return each.map((recipient) => sectionOf(cib, [alert, recipient], notes));
  });
  return sections.map((section, at) => ({...section, name: `alert#${at + 1}`}));
}

/**
 * Builds the `[alert#N]` section for one recipient of an alert. Values that are set on the
 * recipient override values that are set on the alert.
 */
function sectionOf(
  cib: Cib,
  [alert, recipient]: readonly [Element, Element | null],
  notes: Notes,
): Omit<PlannedSection, 'name'> {
  const sources = recipient === null ? [alert] : [alert, recipient];
  const valuesIn = (set: string): ReadonlyMap<string, string> =>
    new Map(sources.flatMap((one) => [...cib.setsOf(one, set).all]));
  const meta = valuesIn('meta_attributes');
  for (const [name, value] of meta) {
    if (name === 'timestamp-format')
      notes.needless(cib.placeOf(alert), name, 'ha always passes timestamps in RFC 3339 format');
    else if (!['timeout', 'enabled'].includes(name)) {
      notes.missing(
        cib.placeOf(alert),
        `${attribute(alert, 'id')} ${name}=${value}: unknown setting`,
      );
    }
  }
  const variables = [...valuesIn('instance_attributes')].map((pair) => quotedWord(pair.join('=')));
  const path = quotedWord(attribute(alert, 'path'));
  const command = variables.length === 0 ? path : ['/usr/bin/env', ...variables, path].join(' ');
  const timeoutMs = durationOf(meta.get('timeout'));
  const isOff = /^(?:false|no|off|0)$/i.test(meta.get('enabled') ?? '');
  const keys: readonly Key[] = [
    ['command', command],
    ...(recipient === null ? [] : [['recipient', attribute(recipient, 'value')] as const]),
    ...(timeoutMs === null
      ? []
      : [
          [
            'timeout',
            formatDuration(Math.min(longestMs, Math.max(shortestMs, timeoutMs))),
          ] as const,
        ]),
  ];
  return {
    keys,
    comment: `${attribute(alert, 'id')} of Pacemaker`,
    remarks: [faultsRemark],
    ...(isOff ? {incomplete: 'This alert was disabled in Pacemaker (enabled=false).'} : {}),
  };
}
