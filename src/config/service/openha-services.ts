/**
 * Reads the services from OpenHA's services file, with the additional keys in `[service#NAME]` of
 * cluster.conf.
 */

import {plainPlacement} from '../options/placement.ts';
import {nodeName, resourceId, serviceName} from '../../base/common/ids.ts';
import {readFailback} from '../options/failback.ts';
import type {Report} from '../findings/findings.ts';
import {serviceOverrideKeys} from '../keys.ts';
import {checkMembers} from '../read/members.ts';
import type {ServiceLine} from '../read/openha-lines.ts';
import {readSection, type Section} from '../section/section.ts';
import type {IniSection} from '../read/ini.ts';
import {checkInterval, checkTimesOf, readRepair} from '../section/repair-keys.ts';
import {baseDefaults} from '../declare/base.ts';
import {readLeftovers} from '../declare/leftovers.ts';
import type {ScriptResource} from '../../drivers/script/type.ts';
import {suspendTimeoutOf} from '../declare/deadlines.ts';
import {readRetries} from './start-retries.ts';
import {readTrack, type TrackDefaults} from '../options/track.ts';
import type {ServiceConfig} from '../types.ts';
import {readyCommandOf, readyIntervalOf} from '../declare/ready-keys.ts';
import {serviceDigest} from './digest.ts';

export interface OpenhaServiceOptions {
  readonly clusterNodes: readonly string[];
  readonly ownNode: string;
  readonly track: TrackDefaults;
  readonly report: Report;
}

/** Returns the service, or null if none of its nodes is usable. */
export function openhaService(
  line: ServiceLine,
  override: IniSection | undefined,
  options: OpenhaServiceOptions,
): ServiceConfig | null {
  const {report, clusterNodes} = options;
  const place = {file: line.file, line: line.line};
  const context = {report, nodes: clusterNodes};
  const values = readSection(override ?? place, serviceOverrideKeys, context);
  const listed = [line.primary, line.secondary].map((name) => ({...place, name}));
  const nodes = checkMembers(listed, clusterNodes, report).map(nodeName);
  if (nodes.length === 0) return null;
  const resource = {
    ...scriptResource(line, values),
    ...readyCommandOf(values.get('ready', options.ownNode), line.script),
  };
  checkInterval(checkTimesOf(values), {}, report);
  const monitorMs = values.get('monitor');
  const orchestrate = values.get('orchestrate');
  const service: Omit<ServiceConfig, 'digest'> = {
    name: serviceName(line.name),
    nodes,
    serviceClass: values.get('class'),
    orchestrate,
    resources: [resource],
    monitorMs: resource.probe === 'none' ? 0 : monitorMs,
    ...readyIntervalOf(values.get('ready_interval')),
    restarts: values.get('restarts'),
    monitorActions: [],
    ...readRepair(values),
    ...readRetries(values, report),
    ...suspendTimeoutOf(values.written('suspend_timeout')),
    origin: 'openha',
    placement: plainPlacement,
    ...readFailback(values, {orchestrate, policy: null}, report),
    ...readTrack({values, node: options.ownNode, resources: [], defaults: options.track}, report),
    drpnodes: [],
    filesCopy: null,
    place,
  };
  const variants = nodes.map((node) => ({node, resources: service.resources}));
  return {...service, digest: serviceDigest(service, variants)};
}

function scriptResource(
  line: ServiceLine,
  values: Section<typeof serviceOverrideKeys>,
): ScriptResource {
  return {
    ...baseDefaults,
    ...readLeftovers(values),
    rid: resourceId('script'),
    type: 'script',
    script: line.script,
    checkScript: line.check,
    probe: values.get('probe'),
    startMs: values.get('start_timeout'),
    stopMs: values.get('stop_timeout'),
    probeMs: values.get('check_timeout'),
    settleMs: values.get('settle_timeout'),
    place: {file: line.file, line: line.line},
  };
}
