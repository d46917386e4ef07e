/** `ha sync VERB SVC` copies the data of a service, and its configuration files. */

import {nearest} from '../../config/read/nearest.ts';
import {serviceName} from '../../base/common/ids.ts';
import {syncVerbs} from '../../base/common/sync-verbs.ts';
import {nodeFlag} from '../ask-daemon/ask.ts';
import type {Invocation} from '../command-line/invocation.ts';
import {carryOut} from '../ask-daemon/wait-options.ts';
import {misuse} from '../command-line/usage.ts';

export async function sync(invocation: Invocation): Promise<number> {
  const {world, operands, command, flags} = invocation;
  const [word = '', service = ''] = operands;
  const verb = syncVerbs.find((one) => one === word);
  if (verb === undefined) {
    const near = nearest(word, syncVerbs);
    const hint = near === null ? '' : `. Did you mean "${near}"?`;
    return misuse(
      world,
      command,
      `expected one of ${syncVerbs.join(', ')}, found "${word}"${hint}`,
    );
  }
  return carryOut(invocation, `sync ${verb} ${service}`, ({wait}) => ({
    op: 'sync',
    node: nodeFlag(invocation),
    service: serviceName(service),
    verb,
    rid: typeof flags['rid'] === 'string' ? flags['rid'] : null,
    force: flags['force'] === true,
    dryRun: flags['dry-run'] === true,
    ...(wait ? {} : {wait}),
  }));
}
