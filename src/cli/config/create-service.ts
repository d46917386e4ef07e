/**
 * `ha config create` creates a service file from the command line or in an editor. The file is
 * checked before it is written, because the daemon refuses a configuration with errors.
 */

import {serviceFileName, serviceOfFile} from '../../config/service/service-names.ts';
import {exitCodes} from '../../base/common/exit-codes.ts';
import {printable} from '../../operator/status/text.ts';
import type {Invocation} from '../command-line/invocation.ts';
import {loadConfiguration} from './load-config.ts';
import {misuse} from '../command-line/usage.ts';
import {withKeys} from './change-service.ts';
import {editService} from './edit-service.ts';
import {install} from './install-file.ts';
import type {ServiceFile} from './service-file.ts';

export async function createService(invocation: Invocation): Promise<number> {
  const {paths, operands, world, command, flags} = invocation;
  const service = operands[1]!;
  const loaded = await loadConfiguration(paths);
  const found = serviceFileName(loaded.files, service);
  if (found !== null) {
    const text = `${printable(found)} already exists. To change it, run: ha config edit`;
    world.stderr.write(`ha: ${text} ${printable(service)}\n`);
    return exitCodes.failed;
  }
  const file = `${service}.conf`;
  if (serviceOfFile(file) === null)
    return misuse(
      world,
      command,
      `"${service}" is not a valid service name. A name must not be empty, begin with "." or ` +
        'contain "/", and the names cluster, node and auth are reserved',
    );
  const path = `${paths.conf}/${file}`;
  const opened: ServiceFile = {service, file, path, text: '', loaded, isNew: true};
  const nodes = loaded.config?.nodes ?? [loaded.files.facts.nodeName];
  const begun = `[DEFAULT]\nnodes = ${nodes.join(' ')}\n`;
  if (flags['kw'] === undefined) return editService(invocation, opened, `${begun}\n[app#1]\n`);
  const text = withKeys(invocation, begun, 'set');
  return typeof text === 'number' ? text : install(invocation, opened, text);
}
