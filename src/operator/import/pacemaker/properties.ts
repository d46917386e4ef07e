/** Names the cluster properties that do not become a key. */

import type {Notes} from '../notes.ts';
import {isFalse, isTrue, type Cib} from './cib.ts';

const needless: ReadonlyMap<string, string> = new Map(
  [
    'dc-version',
    'have-watchdog',
    'cluster-infrastructure',
    'last-lrm-refresh',
    'cluster-recheck-interval',
    'pe-error-series-max',
    'pe-warn-series-max',
    'pe-input-series-max',
    'batch-limit',
    'migration-limit',
    'stop-orphan-resources',
    'stop-orphan-actions',
    'enable-acl',
    'enable-startup-probes',
    'remove-after-stop',
    'transition-delay',
    'concurrent-fencing',
    'election-timeout',
    'join-finalization-timeout',
    'join-integration-timeout',
    'shutdown-escalation',
    'cluster-ipc-limit',
    'node-action-limit',
    'load-threshold',
    'cluster-delay',
    'dc-deadtime',
    'resource-stickiness',
  ].map((name) => [name, "these settings only concern Pacemaker's own daemons"]),
);
const readProperties = [
  'cluster-name',
  'no-quorum-policy',
  'symmetric-cluster',
  'stop-all-resources',
  'default-resource-stickiness',
];

const ways: Readonly<Record<string, string>> = {
  'stonith-enabled':
    'in ha, the key "class" of each service decides whether a takeover needs fencing or other ' +
    'proof',
  'stonith-action': 'set "action" in each [fence#NODE] section instead',
  'stonith-timeout': 'set "timeout" in each [fence#NODE] section instead',
  'stonith-watchdog-timeout': 'add a [watchdog] section instead',
  'startup-fencing':
    'use the key "startup_fencing" of [cluster], which sets how long a node may take to boot ' +
    'before it is fenced',
  'priority-fencing-delay': 'set "delay" in a [fence#NODE] section instead',
  'maintenance-mode': 'type ha freeze --all',
  'node-health-strategy':
    'services no longer leave a node because of its health attributes; add a [track#N] check ' +
    'to each service that should',
  'placement-strategy':
    'ha ignores the capacity of nodes; spread the services with "nodes" or "placement"',
  'start-failure-is-fatal':
    'ha retries a failed start once on the same node, and then tries the others; set ' +
    '"start_retries" in each service',
};

const isDefault = (name: string, value: string): boolean =>
  (/^(?:stonith-enabled|startup-fencing)$/.test(name) && isTrue(value)) ||
  (name === 'maintenance-mode' && isFalse(value)) ||
  ['node-health-strategy=none', 'placement-strategy=default'].includes(`${name}=${value}`);

export function nameProperties(cib: Cib, notes: Notes): void {
  for (const [written, value] of cib.properties) {
    // Pacemaker 3 has new names for the same properties.
    const name = written.replace(/^fencing-/, 'stonith-').replace(/-removed-/, '-orphan-');
    if (isDefault(name, value) || readProperties.includes(name)) continue;
    const why = needless.get(name);
    if (why !== undefined) notes.needless(cib.placeOfProperty(written), written, why);
    else if (Object.hasOwn(ways, name)) notes.changed(`${written}=${value}: ${ways[name]}`);
    else notes.missing(cib.placeOfProperty(written), `${written}=${value}`);
  }
}
