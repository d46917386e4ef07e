/**
 * `track`, `track_interface` and `track_delay`: how a node notices that clients can not reach a
 * service that it runs. If this lasts long enough, the service moves to a node that clients can
 * reach.
 */

import {quote, type Report} from '../findings/findings.ts';
import {key} from '../read/key.ts';
import {isInterface} from '../../drivers/ip/address/type.ts';
import {kindOf, type ResourceConfig} from '../../drivers/types.ts';
import type {Section} from '../section/section.ts';
import {trackModes, type clusterKeys} from './cluster-keys.ts';

/** The interfaces and ping targets that must work for clients to reach the service. */
export interface TrackConfig {
  /** Interfaces of this node. None with `track = ping`. */
  readonly devices: readonly string[];
  /** If true, the ping targets of this node must also answer. */
  readonly usesPing: boolean;
  /** The service moves after clients have not been able to reach it for this long. */
  readonly delayMs: number;
}

/** Keys of one service. */
export const trackKeys = {
  track: key.choice('Overrides `track` in `[cluster]` for this service.', {
    choices: trackModes,
    otherwise: 'the value in `[cluster]`',
  }),
  track_interface: key.text(
    'The interfaces through which clients reach the service. You must set this key if a ' +
      'script configures the service address.',
    {otherwise: "the interfaces of the service's addresses", scoped: true},
  ),
  track_delay: key.duration('Overrides `track_delay` in `[cluster]` for this service.', {
    range: ['1s', '1h'],
    otherwise: 'the value in `[cluster]`',
  }),
} as const;

export interface TrackDefaults {
  readonly mode: (typeof trackModes)[number];
  readonly hasPing: boolean;
  readonly delayMs: number;
}

const delayDeads = 2;

export function readTrackDefaults(
  cluster: Section<typeof clusterKeys>,
  deadMs: number,
  hasPing: boolean,
): TrackDefaults {
  return {
    hasPing,
    mode: cluster.get('track'),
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
 * Reads the tracking settings of a service. Returns `{}` with `track = no`, or if an interface is
 * needed and none is known.
 */
export function readTrack(
  {values, node, resources, defaults}: TrackSource,
  report: Report,
): {readonly track?: TrackConfig} {
  const mode = values.get('track') ?? defaults.mode;
  const written = writtenDevices(values, node, report);
  const devices = [...new Set(written ?? resources.flatMap(deviceOf))];
  const delayMs = values.get('track_delay') ?? defaults.delayMs;
  if (mode === 'ping') {
    if (!defaults.hasPing) {
      const message = 'track = ping needs ping targets, but cluster.conf has no [ping] section';
      const hint = 'Add [ping] with the key "targets", or remove track = ping.';
      report('HA_CONF_PING_TARGETS', values.placeOf('track'), message, hint);
    }
    return {track: {devices: [], usesPing: true, delayMs}};
  }
  if (mode === 'no' || devices.length === 0) return {};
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

/** Returns the interface of an address that clients use. */
function deviceOf(resource: ResourceConfig): readonly string[] {
  const {disabled, optional, encap, standby} = resource;
  if (disabled || optional || encap || standby) return [];
  const device = kindOf(resource).trackedInterface?.(resource) ?? null;
  return device === null ? [] : [device];
}
