/**
 * Checksums of the settings that must be the same on all nodes. As long as the checksums differ, no
 * node acts automatically. Only the parsed values of these settings count, not the text of the
 * files. Comments, the order of sections, paths of commands and names of interfaces are not
 * compared. Their keys are declared with `agree`. The text that is hashed must stay the same
 * between releases. It is written out here for the values that are computed.
 */

import {digestText} from '../base/common/hash.ts';
import {isSecretName} from '../base/common/secret-names.ts';
import type {ClusterConfig, Endpoint, FenceConfig} from './types.ts';
import {agreedLines} from './options/cluster-keys.ts';

/** The name of the checksum for the cluster-wide settings. */
export const clusterPart = 'cluster';

/**
 * Returns separate checksums for the cluster-wide settings (`cluster`) and for each service
 * (`service NAME`).
 */
export function partDigests(config: ClusterConfig): Readonly<Record<string, string>> {
  const services = config.services.map(({name, digest}) => [`service ${name}`, digest] as const);
  return Object.fromEntries([[clusterPart, clusterDigest({...config, services: []})], ...services]);
}

/**
 * Returns the checksum of the settings that must be the same on all nodes. Links and services are
 * sorted first, so their order in the files does not matter. The order of `nodes` matters only if
 * several nodes have a fence section, because the fence sections are hashed in that order.
 */
export function clusterDigest(config: Omit<ClusterConfig, 'digest'>): string {
  const {timing} = config;
  const lines = [
    `cluster ${config.name}`,
    `nodes ${[...config.nodes].sort().join(' ')}`,
    ...agreedLines(config),
    ...(config.quorum === null ? [] : [`no_quorum ${config.quorum.policy}`]),
    `timing ${timing.beatMs} ${timing.deadMs} ${timing.delayMs} ${timing.stallMs}`,
    `grace ${timing.graceMs} damping ${timing.dampingMs}`,
    ...config.links.map(linkLine).sort(),
    ...config.disks.map(diskLine).sort(),
    ...config.fences.map(fenceLine),
    ...witnessLines(config.witness),
    ...config.services.map(({name, digest}) => `service ${name} ${digest}`).sort(),
  ];
  return digestText(lines.join('\n'));
}

function linkLine(link: ClusterConfig['links'][number]): string {
  const ends = [...link.ends].map(
    ([node, end]) => `${node} ${endpoints(end.listen)} ${endpoints(end.sendTo)}`,
  );
  return [`link ${link.id} ${link.kind} ${link.deadMs}`, ...ends.sort()].join('\n');
}

function endpoints(list: readonly Endpoint[]): string {
  const texts = list.map(({address, port}) => `${address}:${port}`);
  return texts.sort().join(',');
}

function witnessLines(witness: ClusterConfig['witness']): readonly string[] {
  if (witness === null) return [];
  const {kind, prefix, leaseMs} = witness;
  return [`arbiter ${kind} ${prefix} ${leaseMs} ${[...witness.endpoints].sort().join(' ')}`];
}

function diskLine(disk: ClusterConfig['disks'][number]): string {
  const numbers = [disk.slotBlocks, disk.ioMs, disk.renewMs, disk.leaseMs, disk.deadMs];
  const slots = [...disk.slotBlock].map(
    ([node, slot]) => `${node} ${disk.device.get(node) ?? ''} ${slot}`,
  );
  return [`disk ${disk.id} ${numbers.join(' ')}`, ...slots.sort()].join('\n');
}

/**
 * The default fence timeout of ha 0.1. If no timeout is configured, the checksum contains this
 * value instead of the current default. Otherwise nodes that still run 0.1 would compute a
 * different checksum from the same file.
 */
const unwrittenMs = 20_000;

/**
 * Returns the settings of a fence device for the checksum. Secrets are left out, and so is the path
 * of the agent, which may differ between nodes.
 */
function fenceLine(fence: FenceConfig): string {
  const {node, level, action, retries, delayMs, method} = fence;
  const timeoutMs = fence.hasDefaultTimeout === true ? unwrittenMs : fence.timeoutMs;
  const words =
    method.kind === 'command'
      ? ['command', method.status === null ? 'exit' : 'status']
      : [
          method.agent.split('/').at(-1)!,
          ...[...method.parameters]
            .filter(([name]) => !isSecretName(name))
            .map(([name, value]) => `${name}=${value}`)
            .sort(),
        ];
  return JSON.stringify(['fence', node, level, action, timeoutMs, retries, delayMs, ...words]);
}
