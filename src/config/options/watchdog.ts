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
    'With `required`, a service of class `data` starts only if the watchdog is armed. With ' +
      '`automatic`, it also starts if the watchdog cannot be armed, but it then does not fail ' +
      'over automatically on an expired lease.',
    {
      choices: ['off', 'automatic', 'required'],
      otherwise: '`automatic`, but `off` without the section',
      default: 'automatic',
      scoped: true,
    },
  ),
  device: key.path('The watchdog device. With `assume = external-watchdog`, it can be a FIFO.', {
    default: '/dev/watchdog',
    scoped: true,
  }),
  timeout: key.duration(
    'The node is reset if the watchdog is not fed for this long (T). The driver may round ' +
      'the value up. A short timeout can reset a machine that merely stalls (I6), and a long ' +
      'one delays takeovers, which wait for twice the timeout (I5).',
    {range: ['1s', '10m'], default: '5s', scoped: true},
  ),
  assume: key.choice(
    'A guarantee that you give, because the daemon cannot verify it. `no-vm-pause` states ' +
      'that this virtual machine is never paused, saved or migrated. `external-watchdog` ' +
      'states that the program that reads `device` resets the node after `timeout`. If the ' +
      'statement is false, two nodes may write to the data at once.',
    {choices: ['nothing', 'no-vm-pause', 'external-watchdog'], default: 'nothing', scoped: true},
  ),
  self_fence: key.choice(
    'How the node resets itself if it has lost its lease while a service is still running. ' +
      'If a method fails, the next one in the list is tried. `exit` only terminates the daemon.',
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
