/**
 * Caches parsed service files, so that a file is parsed again only if it has changed. Without the
 * cache, each reading would parse every file twice: once to find out what to check on this host,
 * and once to build the configuration.
 */

import type {ServiceName} from '../../base/common/ids.ts';
import {servicesMax} from '../../base/common/limits.ts';
import {deepFreeze} from '../deep-freeze.ts';
import type {Report} from '../findings/findings.ts';
import {findingsMax} from '../findings/limits.ts';
import type {WrittenPlacement} from './relations.ts';
import {readServiceFile, type ServiceOptions, type ServiceSource} from './service-file.ts';
import type {ServiceConfig} from '../types.ts';

interface Reading {
  readonly text: string;
  /**
   * The other inputs of `readServiceFile` (file name, options), as JSON. Together with `text`, this
   * is the cache key.
   */
  readonly around: string;
  readonly service: ServiceConfig | null;
  readonly reports: readonly Parameters<Report>[];
  readonly placements: readonly (readonly [ServiceName, WrittenPlacement])[];
}

/** The cached parse results by file name, the least recently used first. */
const readings = new Map<string, Reading>();

/**
 * A caching version of `readServiceFile`. If the file is unchanged, returns the cached service, and
 * repeats the errors and warnings of the original parse.
 */
export function readServiceOnce(
  source: ServiceSource,
  options: ServiceOptions,
): ServiceConfig | null {
  const {text, ...named} = source;
  const around = JSON.stringify({...named, ...options});
  const former = readings.get(source.file);
  const isSame = former?.text === text && former.around === around;
  const reading = isSame ? former : read(source, options, around);
  readings.delete(source.file);
  // To limit memory use, do not cache a file that has very many findings.
  if (reading.reports.length <= findingsMax) readings.set(source.file, reading);
  const [oldest] = readings.keys();
  if (readings.size > servicesMax && oldest !== undefined) readings.delete(oldest);
  for (const report of reading.reports) options.report(...report);
  for (const placement of reading.placements) options.onPlacement?.(...placement);
  return reading.service;
}

function read(source: ServiceSource, options: ServiceOptions, around: string): Reading {
  const reports: Parameters<Report>[] = [];
  const placements: [ServiceName, WrittenPlacement][] = [];
  const service = readServiceFile(source, {
    ...options,
    report: (...finding) => void reports.push(finding),
    onPlacement: (...placement) => void placements.push(placement),
  });
  return {text: source.text, around, service: deepFreeze(service), reports, placements};
}
