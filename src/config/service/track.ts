/**
 * `track`, `track_interface` and `track_delay`: how a node notices that clients can not reach a
 * service that it runs. If this lasts long enough, the service moves to a node that clients can
 * reach.
 */

import {quote, type Report} from '../findings/findings.ts';
import type {KeyTable} from '../read/key-spec.ts';
import {isInterface} from '../../drivers/ip/address/type.ts';
import type {ResourceConfig} from '../../drivers/types.ts';
import type {Section} from '../read/section.ts';
import {hourMs, secondMs} from '../read/spans.ts';

/** The interfaces and ping targets that must work for clients to reach the service. */
export interface TrackConfig {
  /** Interfaces of this node; at least one. */
  readonly devices: readonly string[];
  /** If true, the ping targets of this node must also answer. */
  readonly usesPing: boolean;
  /** The service moves after clients have not been able to reach it for this long. */
  readonly delayMs: number;
}

/** What is checked. `interface`: only the carrier. `yes`: the carrier and the ping targets. */
const trackModes = ['yes', 'interface', 'no'] as const;
const delay = {type: 'duration', minMs: secondMs, maxMs: hourMs} as const;

/** Keys of `[cluster]`, for all services. */
export const clusterTrackKeys = {
  track: {type: 'choice', choices: trackModes, fallback: '`yes`'},
  track_delay: {...delay, fallback: '2 x `dead`'},
} as const satisfies KeyTable;

/** Keys of one service. */
export const trackKeys = {
  track: {type: 'choice', choices: trackModes, fallback: 'that of `[cluster]`'},
  track_interface: {type: 'text', fallback: 'the interfaces of its addresses', scoped: true},
  track_delay: {...delay, fallback: 'that of `[cluster]`'},
} as const satisfies KeyTable;

export interface TrackDefaults {
  readonly mode: (typeof trackModes)[number];
  readonly delayMs: number;
}

const delayDeads = 2;

export function readTrackDefaults(
  cluster: Section<typeof clusterTrackKeys>,
  deadMs: number,
): TrackDefaults {
  return {
    mode: cluster.get('track') ?? 'yes',
    delayMs: cluster.get('track_delay') ?? delayDeads * deadMs,
  };
}

export interface TrackSource {
  readonly values: Section<typeof trackKeys>;
  readonly node: string;
  /** The resources with their values for `node`. */
  readonly resources: readonly ResourceConfig[];
  readonly defaults: TrackDefaults;
}

/**
 * Reads the tracking settings of a service. Returns `{}` with `track = no`, or if no interface is
 * known.
 */
export function readTrack(
  {values, node, resources, defaults}: TrackSource,
  report: Report,
): {readonly track?: TrackConfig} {
  const mode = values.get('track') ?? defaults.mode;
  const written = writtenDevices(values, node, report);
  const devices = [...new Set(written ?? resources.flatMap(deviceOf))];
  if (mode === 'no' || devices.length === 0) return {};
  const delayMs = values.get('track_delay') ?? defaults.delayMs;
  return {track: {devices, usesPing: mode === 'yes', delayMs}};
}

function writtenDevices(
  values: Section<typeof trackKeys>,
  node: string,
  report: Report,
): readonly string[] | null {
  const text = values.get('track_interface', node);
  if (text === null) return null;
  const words = text.split(/\s+/).filter((word) => word !== '');
  const wrong = words.find((word) => !isInterface(word));
  if (wrong === undefined) return words;
  const place = values.placeOf('track_interface', node);
  const message = `"track_interface" must list interface names, but contains ${quote(wrong)}`;
  report('HA_CONF_BAD_VALUE', place, message);
  return null;
}

/** OCF agents that manage an address, and have the parameter `nic` for its interface. */
const addressAgents = ['IPaddr', 'IPaddr2', 'IPv6addr'];

/** Returns the interface of an address that clients use. */
function deviceOf(resource: ResourceConfig): readonly string[] {
  const {disabled, optional, encap, standby} = resource;
  if (disabled || optional || encap || standby) return [];
  if (resource.type === 'ip') return resource.checkCarrier ? [resource.device] : [];
  if (resource.type === 'ip.carp') return [resource.device];
  if (resource.type !== 'app.ocf' || !addressAgents.includes(resource.agent)) return [];
  const [device = ''] = (resource.parameters.get('nic') ?? '').split(':');
  return isInterface(device) ? [device] : [];
}
