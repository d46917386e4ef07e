/** Asks Pacemaker's own scheduler where the resources of a CIB run. It only uses files. */

import {readFileSync, writeFileSync} from 'node:fs';
import {attribute, below, readCibXml} from '../../../src/tools/import/pacemaker/xml.ts';
import {must, runCommand} from '../../cluster/harness/command.ts';
import {placesOf, resourceOf, type Aftermath, type Failure, type Places} from './compare.ts';

export const crmSimulate = '/usr/sbin/crm_simulate';
const transitionsMax = 8;
const deadlineMs = 60_000;
/** Here the daemon does their work. */
const builtIn = /^stonith:|:ping$/;

/**
 * Plays transitions until one does nothing, and saves the CIB as `to`. Null if Pacemaker never
 * comes to rest: version 2.1.5 swaps the instances of some clones for ever, and calls its own
 * transition invalid if a blocked resource is banned.
 */
export async function placeByPacemaker(
  from: string,
  to: string,
  lost?: string,
): Promise<Places | null> {
  const input = ['--xml-file', from, ...(lost === undefined ? [] : ['--node-fail', lost])];
  return (await settle(input, to))?.places ?? null;
}

/** The same after the monitor of a resource has failed on a node, or has run into its timeout. */
export async function failByPacemaker(
  from: string,
  to: string,
  {id, node, intervalMs, kind}: Failure & {readonly intervalMs: number},
): Promise<Aftermath | null> {
  const inject = ['--op-inject', `${id}_monitor_${intervalMs}@${node}=1`];
  await must([crmSimulate, '--xml-file', from, ...inject, '--save-input', to], {deadlineMs});
  const failed = readFileSync(to, 'utf8');
  const mark = 'rc-code="1" op-status="0"';
  if (!failed.includes(mark)) throw new Error(`no failure of ${id} was injected`);
  // The program can only inject an exit code. The status 2 is that of a timeout.
  const status = kind === 'timeout' ? 2 : 0;
  writeFileSync(to, failed.replaceAll(mark, `rc-code="1" op-status="${status}"`));
  return settle(['--xml-file', to], to);
}

async function settle(first: readonly string[], to: string): Promise<Aftermath | null> {
  let input = first;
  const stopped = new Set<string>();
  for (let round = 0; round < transitionsMax; round += 1) {
    const argv = [crmSimulate, ...input, '--simulate', '--save-output', to, '--output-as=xml'];
    const {code, stdout: output, stderr} = await runCommand(argv, {deadlineMs});
    if (output.includes('An invalid transition was produced')) return null;
    if (code !== 0) throw new Error(`${argv.join(' ')}: ${stderr}${output}`);
    const hasActed = /<rsc_action [^>]*op="(?:start|stop|promote|demote)"/.test(output);
    if (round > 0 && !hasActed) return {places: placesIn(output), stopped};
    for (const [, id] of output.matchAll(/<rsc_action resource="([^"]+)" op="(?:stop|demote)"/g))
      stopped.add(resourceOf(id!));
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
