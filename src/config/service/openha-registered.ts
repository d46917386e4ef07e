/**
 * Services that OpenHA and OpenSVC managed together: OpenHA chose the node, and OpenSVC started the
 * resources. In OpenHA's services file, such a service has the script `SERVICE.cluster`. understudy
 * does both jobs, and reads the resources from the OpenSVC service file.
 */

import type {ConfigFiles} from '../config-files.ts';
import type {Report} from '../findings/findings.ts';
import type {ServiceLine} from '../read/openha-lines.ts';
import {serviceFileName} from './service-names.ts';
import type {ServiceConfig} from '../types.ts';

export function isRegistered({name, script}: ServiceLine, files: ConfigFiles): boolean {
  return script.endsWith(`/${name}.cluster`) && serviceFileName(files, name) !== null;
}

/**
 * Merges a line of OpenHA's services file into the service that was read from the OpenSVC service
 * file. The result behaves like any OpenHA service:
 * - It is frozen when the daemon sees it for the first time.
 * - If the line has a check script, the script runs before each start, and the service starts only
 *   if the script succeeds.
 */
export function registeredService(
  service: ServiceConfig,
  line: ServiceLine,
  report: Report,
): ServiceConfig {
  const listed = [line.primary, line.secondary].join(' ');
  const own = service.nodes.join(' ');
  if (listed !== own) {
    const place = {file: line.file, line: line.line};
    const message = `this line lists the nodes ${listed}, but ${service.place.file} lists ${own}`;
    const hint = 'List the same nodes, in the same order, in both files.';
    report('HA_CONF_DUPLICATE_SERVICE', place, message, hint);
  }
  const check = {action: 'start', moment: 'blocking_pre', command: [line.check, 'start']} as const;
  const triggers = [...(service.triggers ?? []), ...(line.check === '' ? [] : [check])];
  return {...service, origin: 'openha', ...(triggers.length === 0 ? {} : {triggers})};
}
