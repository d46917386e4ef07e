/**
 * Remembers which fence devices have reported at least once that their node is powered on. A device
 * that has never done so may be wired to the wrong machine, or to none. If such a device reports
 * "off", this does not prove that the node is off.
 */

import {digestText} from '../../base/common/hash.ts';
import {isSecretName} from '../../base/common/secret-names.ts';
import type {FenceConfig} from '../types.ts';

/** The maximum number of remembered fence devices. It is more than any cluster can have. */
const devicesMax = 256;

export class SeenOn {
  /**
   * The devices that have reported "on". Each entry is a text made of the device's settings. So if
   * a setting such as the outlet number changes, the device must report "on" again to be trusted.
   */
  readonly #devices = new Set<string>();

  note(fence: FenceConfig, state: 'on' | 'off' | 'unknown'): void {
    if (state !== 'on') return;
    if (this.#devices.size >= devicesMax) this.#devices.clear();
    this.#devices.add(keyOf(fence));
  }

  /** True if this device can be trusted when it reports that the node is off. */
  knows(fence: FenceConfig): boolean {
    return isBlind(fence) || this.#devices.has(keyOf(fence));
  }
}

function keyOf({node, method}: FenceConfig): string {
  const words =
    method.kind === 'agent' ? [method.agent, ...method.parameters] : [method.off, method.status];
  return JSON.stringify([node, ...words]);
}

/** A text that changes with every setting on which the answers of the device depend. */
export function deviceSettings(fence: FenceConfig): string {
  const {level, method} = fence;
  return JSON.stringify([level, keyOf(fence), method.kind === 'agent' && method.passwordFile]);
}

/**
 * Returns a text that identifies the device. The text stays the same after a restart of the daemon,
 * and after a change of the password.
 */
export function deviceMark(fence: FenceConfig): string {
  const {node, method} = fence;
  if (method.kind === 'command') return digestText(keyOf(fence));
  const open = [...method.parameters].filter(([name]) => !isSecretName(name));
  return digestText(JSON.stringify([node, method.agent, ...open]));
}

/**
 * True if the fence method has no way to query the power state: it is a `command` without a
 * `status` command. The exit code of the fence command is then the only evidence, and is trusted.
 */
export function isBlind({method}: FenceConfig): boolean {
  return method.kind === 'command' && method.status === null;
}
