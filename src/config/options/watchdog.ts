/**
 * `[watchdog]` of cluster.conf: a device that resets this node if the node hangs or can not stop
 * its services in time.
 */

import {nodeName, type NodeName} from '../../base/common/ids.ts';
import type {Report} from '../findings/findings.ts';
import type {HostFacts} from '../host-facts.ts';
import type {IniSection} from '../read/ini.ts';
import {key} from '../read/key.ts';
import {readSection} from '../section/section.ts';
import {settingsOf, type Settings} from '../read/settings.ts';
import type {Place} from '../findings/place.ts';

export const watchdogKeys = {
  mode: key.choice(
    '`required`: services of class `data` start only with an armed watchdog. `automatic`: they ' +
      'start anyway, but then do not move automatically.',
    {
      choices: ['off', 'automatic', 'required'],
      otherwise: '`automatic`, but `off` without the section',
      default: 'automatic',
      scoped: true,
    },
  ),
  device: key.path('Device of the driver, or a FIFO with `assume = external-watchdog`.', {
    default: '/dev/watchdog',
    scoped: true,
  }),
  timeout: key.duration(
    'The node is reset if the watchdog was not fed for this long (T). Drivers may round it up. ' +
      'Short values can reset a stalling machine (I6). Long values delay takeovers by twice the ' +
      'time (I5).',
    {range: ['1s', '10m'], default: '5s', scoped: true},
  ),
  assume: key.choice(
    'What you guarantee. `no-vm-pause`: this virtual machine is never paused, saved or ' +
      'migrated. `external-watchdog`: the reader of `device` resets the node after `timeout`. If ' +
      'it is not true, both nodes may write to the data.',
    {choices: ['nothing', 'no-vm-pause', 'external-watchdog'], default: 'nothing', scoped: true},
  ),
  self_fence: key.choice(
    'How the node resets itself if it has lost its lease and a service is still running. If ' +
      'one method fails, the next of this list follows. `exit` only ends the daemon.',
    {choices: ['watchdog', 'sysrq', 'reboot', 'exit'], default: 'watchdog', scoped: true},
  ),
} as const;

export interface WatchdogConfig extends Settings<typeof watchdogKeys> {
  readonly mode: 'automatic' | 'required';
  readonly place: Place;
}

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
    const {mode, ...settings} = settingsOf(watchdogKeys, values, node);
    if (mode === 'off') continue;
    watchdogs.set(nodeName(node), {mode, ...settings, place: values.placeOf('timeout', node)});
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
