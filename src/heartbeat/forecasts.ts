/** Writes and reads the extension `forecasts`: how long the sender would need for a takeover. */

import {proofClasses} from '../base/common/proof.ts';
import * as layout from './layout.ts';
import type {ForecastReport, Frame} from './types.ts';

/** The sources of a proof, by their number on the wire. New ones must be added at the end. */
const sources = [
  'silence',
  'carrier on our links',
  'fencing',
  'node majority',
  'disk lease',
  'etcd lease',
  'disk and etcd lease',
  'disk lease and watchdog',
  'etcd lease and watchdog',
  'disk and etcd lease and watchdog',
];

const msMax = 0xffff_ffff;

export function bytesOfForecasts({forecasts = []}: Frame): number {
  if (forecasts.length === 0) return 0;
  return layout.extensionHeadBytes + forecasts.length * layout.forecastBytes;
}

/** Returns the position after the extension. */
export function writeForecasts(view: DataView, start: number, {forecasts = []}: Frame): number {
  if (forecasts.length === 0) return start;
  view.setUint16(start, layout.extensionForecasts);
  view.setUint16(start + 2, forecasts.length * layout.forecastBytes);
  let at = start + layout.extensionHeadBytes;
  for (const {subject, source, proof, usualMs, worstMs, dampedMs} of forecasts) {
    view.setUint32(at, subject);
    view.setUint8(at + 4, sources.indexOf(source));
    view.setUint8(at + 5, proofClasses.indexOf(proof));
    for (const [index, ms] of [usualMs, worstMs, dampedMs].entries())
      view.setUint32(at + 6 + 4 * index, Math.min(Math.round(ms), msMax));
    at += layout.forecastBytes;
  }
  return at;
}

/** Reads the value of the extension. An entry with an unknown source or proof is ignored. */
export function readForecasts(view: DataView, start: number, bytes: number): ForecastReport[] {
  const length = Math.min(layout.forecastsMax, Math.floor(bytes / layout.forecastBytes));
  return Array.from({length}, (_, index) => start + index * layout.forecastBytes).flatMap((at) => {
    const [source, proof] = [sources[view.getUint8(at + 4)], proofClasses[view.getUint8(at + 5)]];
    if (source === undefined || proof === undefined) return [];
    return {
      subject: view.getUint32(at),
      source,
      proof,
      usualMs: view.getUint32(at + 6),
      worstMs: view.getUint32(at + 10),
      dampedMs: view.getUint32(at + 14),
    };
  });
}
