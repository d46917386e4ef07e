/**
 * `[watchdog]` of cluster.conf: a device that resets this node if the node hangs or can not stop
 * its services in time.
 */

import {nodeName, type NodeName} from '../../base/common/ids.ts';
import type {Report} from '../findings/findings.ts';
import type {HostFacts} from '../check/host-facts.ts';
import type {IniSection} from '../read/ini.ts';
import type {KeyTable} from '../read/key-spec.ts';
import {readSection} from '../read/section.ts';
import type {WatchdogConfig} from '../types.ts';

const secondMs = 1_000;

export const watchdogKeys = {
  mode: {
    type: 'choice',
    choices: ['off', 'automatic', 'required'],
    fallback: '`automatic`, but `off` without the section',
    scoped: true,
  },
  device: {type: 'path', fallback: '/dev/watchdog', scoped: true},
  timeout: {
    type: 'duration',
    minMs: secondMs,
    maxMs: 600 * secondMs,
    fallback: '5s',
    scoped: true,
  },
  assume: {
    type: 'choice',
    choices: ['nothing', 'no-vm-pause', 'external-watchdog'],
    fallback: '`nothing`',
    scoped: true,
  },
  self_fence: {
    type: 'choice',
    choices: ['watchdog', 'sysrq', 'reboot', 'exit'],
    fallback: '`watchdog`',
    scoped: true,
  },
} as const satisfies KeyTable;

const deviceDefault = '/dev/watchdog';
const timeoutMsDefault = 5 * secondMs;

/** Reads the watchdog settings of each node. Nodes with `mode = off` get no entry. */
export function readWatchdogs(
  section: IniSection | null,
  nodes: readonly string[],
  report: Report,
): ReadonlyMap<NodeName, WatchdogConfig> {
  const watchdogs = new Map<NodeName, WatchdogConfig>();
  if (section === null) return watchdogs;
  const values = readSection(section, watchdogKeys, {report, nodes});
  for (const node of nodes) {
    const mode = values.get('mode', node) ?? 'automatic';
    if (mode === 'off') continue;
    watchdogs.set(nodeName(node), {
      mode,
      device: values.get('device', node) ?? deviceDefault,
      timeoutMs: values.get('timeout', node) ?? timeoutMsDefault,
      assume: values.get('assume', node) ?? 'nothing',
      selfFence: values.get('self_fence', node) ?? 'watchdog',
      place: values.placeOf('timeout', node),
    });
  }
  return watchdogs;
}

/** Checks this host's watchdog. Does nothing if `facts` has no information about it. */
export function checkWatchdogHost(
  watchdog: WatchdogConfig | undefined,
  facts: HostFacts,
  report: Report,
): void {
  if (watchdog === undefined || facts.watchdog === undefined) return;
  const {kind, isVirtual, lack} = facts.watchdog;
  const {device, assume, place} = watchdog;
  if (lack !== undefined) {
    report('HA_CONF_SYSTEM_LACKS', place, lack, 'Write mode = off, and use fencing.');
  } else if (kind === 'missing') {
    const message = `the watchdog device ${device} does not exist on this host`;
    report('HA_CONF_WATCHDOG_MISSING', place, message);
  } else if (kind === 'other' && assume !== 'external-watchdog') {
    const message = `${device} is not a watchdog device`;
    report('HA_CONF_WATCHDOG_MISSING', place, message);
  }
  if (isVirtual === true && assume === 'nothing') {
    const message =
      'this host is a virtual machine, so its watchdog does not run while the machine is paused';
    report('HA_CONF_WATCHDOG_VIRTUAL', place, message);
  }
}
