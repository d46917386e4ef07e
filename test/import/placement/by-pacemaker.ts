/** Asks Pacemaker's own scheduler where the resources of a CIB run. It only uses files. */

import {attribute, below, readCibXml} from '../../../src/operator/import/pacemaker/xml.ts';
import {must} from '../../cluster/harness/command.ts';
import {placesOf, resourceOf, type Places} from './compare.ts';

export const crmSimulate = '/usr/sbin/crm_simulate';
const transitionsMax = 8;
/** Here the daemon does their work. */
const builtIn = /^stonith:|:ping$/;

/**
 * Plays transitions until one does nothing, and saves the CIB as `to`. Null if Pacemaker never
 * comes to rest: version 2.1.5 swaps the instances of some clones for ever.
 */
export async function placeByPacemaker(
  from: string,
  to: string,
  lost?: string,
): Promise<Places | null> {
  let input = ['--xml-file', from, ...(lost === undefined ? [] : ['--node-fail', lost])];
  for (let round = 0; round < transitionsMax; round += 1) {
    const argv = [crmSimulate, ...input, '--simulate', '--save-output', to, '--output-as=xml'];
    const output = await must(argv, {deadlineMs: 60_000});
    const hasActed = /<rsc_action [^>]*op="(?:start|stop|promote|demote)"/.test(output);
    if (round > 0 && !hasActed) return placesIn(output);
    input = ['--xml-file', to];
  }
  return null;
}

function placesIn(output: string): Places {
  const read = readCibXml(output);
  if (!read.ok) throw new Error(read.error);
  const [status] = below(read.value, 'revised_cluster_status');
  const found = below(status!, 'resource')
    .filter((one) => !builtIn.test(attribute(one, 'resource_agent')))
    .flatMap((one) => {
      const id = resourceOf(attribute(one, 'id'));
      const isPrimary = /^(?:Master|Promoted)$/.test(attribute(one, 'role'));
      return (isPrimary ? [id, `${id}:primary`] : [id]).flatMap((key) =>
        below(one, 'node').map((node) => [key, attribute(node, 'name')] as const),
      );
    });
  return placesOf(found);
}
