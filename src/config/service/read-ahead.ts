/**
 * Parses the services in advance, one at a time, so that the event loop is not blocked for long.
 *
 * The services are the largest part of the configuration. The caller can return to the event loop
 * after each service. The results are cached in `unchanged-service.ts`, where `parseConfig` later
 * finds them.
 */

import type {ConfigFiles} from '../config-files.ts';
import {readHead} from '../draft.ts';
import {silent} from '../findings/findings.ts';
import {serviceReadings} from './service-list.ts';
import type {ServiceConfig} from '../types.ts';

/** Each step reads one service and yields the result. Null if the file defines no valid service. */
export function* readAhead(files: ConfigFiles): Generator<ServiceConfig | null, void, undefined> {
  for (const {read} of serviceReadings(readHead(files, silent).list)) {
    yield read();
  }
}
