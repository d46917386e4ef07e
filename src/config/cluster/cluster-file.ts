/** Reads cluster.conf, and groups its sections by their purpose. */

import {acceptSection, checkAcceptSection} from '../service/accept.ts';
import {quote, type Report} from '../findings/findings.ts';
import {readIni, type IniSection} from '../read/ini.ts';
import {withHeartbeatNames} from '../language/aliases.ts';
import {leftSections} from '../language/generations.ts';
import {didYouMean, nearest} from '../read/nearest.ts';
import type {Place} from '../findings/place.ts';
import {clusterFile} from '../service/service-names.ts';

export interface ClusterSections {
  /** The section `[cluster]`. If it is missing, findings refer to the whole file. */
  readonly cluster: IniSection | Place;
  /** `[hb#N]` with any N. */
  readonly heartbeats: readonly IniSection[];
  /** `[fence#NODE]` and `[fence#NODE.LEVEL]`. */
  readonly fences: readonly IniSection[];
  /** `[watchdog]`, or null. */
  readonly watchdog: IniSection | null;
  /** `[ping]`, or null. */
  readonly ping: IniSection | null;
  /** `[arbitrator#N]` with any N. */
  readonly arbitrators: readonly IniSection[];
  /** `[array#NAME]`. */
  readonly arrays: readonly IniSection[];
  /** `[web]`, or null. */
  readonly web: IniSection | null;
  /** `[alert#N]` with any N. */
  readonly alerts: readonly IniSection[];
  /** `[service#NAME]` by NAME. */
  readonly services: ReadonlyMap<string, IniSection>;
}

const sectionNames = [
  'cluster',
  'hb#1',
  'watchdog',
  'fence#NODE',
  'ping',
  'service#NAME',
  'arbitrator#1',
  'array#NAME',
  'web',
  'alert#1',
  acceptSection,
];

/**
 * Returns the hint for an unknown section. Only the first word is compared, because what follows
 * the `#` is chosen by the operator.
 */
function sectionHint(name: string): string {
  const familyOf = (text: string): string => /^[a-z]*/i.exec(text)![0];
  const near = nearest(familyOf(name), sectionNames.map(familyOf));
  const meant = sectionNames.find((one) => familyOf(one) === near);
  return meant === undefined
    ? didYouMean(name, sectionNames, `Write one of: ${sectionNames.join(', ')}.`)
    : `Did you mean "${meant}"?`;
}

export function readClusterFile(text: string | undefined, report: Report): ClusterSections {
  const sections = text === undefined ? [] : readIni(clusterFile, text, report).sections;
  const heartbeats: IniSection[] = [];
  const arbitrators: IniSection[] = [];
  const services = new Map<string, IniSection>();
  const fences: IniSection[] = [];
  const arrays: IniSection[] = [];
  const alerts: IniSection[] = [];
  let watchdog: IniSection | null = null;
  let ping: IniSection | null = null;
  let web: IniSection | null = null;
  let cluster: IniSection | Place = {file: clusterFile, line: 0};
  for (const section of sections) {
    const {name} = section;
    const [family = '', id] = splitName(name);
    if (name === 'cluster') cluster = section;
    else if (name === 'watchdog') watchdog = section;
    else if (name === 'ping') ping = section;
    else if (name === 'web') web = section;
    else if (name === acceptSection) checkAcceptSection(section, report);
    else if (family === 'hb' && id !== undefined) heartbeats.push(withHeartbeatNames(section));
    else if (family === 'fence' && id !== undefined) fences.push(section);
    else if (family === 'arbitrator' && id !== undefined) arbitrators.push(section);
    else if (family === 'service' && id !== undefined) services.set(id, section);
    else if (family === 'array' && id !== undefined) arrays.push(section);
    else if (family === 'alert' && id !== undefined) alerts.push(section);
    else if (Object.hasOwn(leftSections, family)) {
      const message = `[${name}] is not used by this version`;
      report('HA_CONF_NOT_USED', section, message, leftSections[family]);
    } else {
      const hint = sectionHint(name);
      report('HA_CONF_UNKNOWN_SECTION', section, `unknown section ${quote(`[${name}]`)}`, hint);
    }
  }
  return {cluster, heartbeats, fences, watchdog, ping, web, arbitrators, arrays, alerts, services};
}

function splitName(name: string): readonly string[] {
  const mark = name.indexOf('#');
  return mark === -1 ? [name] : [name.slice(0, mark), name.slice(mark + 1)];
}
