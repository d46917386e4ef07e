/** The watchdogs of Linux. */

import type {Watchdogs} from '../parts/watchdog.ts';
import {openWatchdog} from './watchdog-device.ts';
import {isCounting, timeoutLimits, watchdogFacts} from './watchdog-facts.ts';
import {textOf} from './file-text.ts';

/** The contents of the files that can reveal a hypervisor. Each is null if it can not be read. */
interface MachineTexts {
  /** The text of /proc/cpuinfo. */
  readonly cpu: string | null;
  /** Vendor and product of /sys/class/dmi/id, one per line. */
  readonly dmi: string | null;
  /** /sys/hypervisor/type, or the `hypervisor` node of a device tree. */
  readonly hypervisor: string | null;
}

const virtualProducts =
  /\b(?:qemu|kvm|vmware|virtualbox|bochs|xen|bhyve|parallels|virtual machine|hvm domu)\b/i;

/**
 * Detects whether this host is a virtual machine, from files in /proc and /sys. This matters for
 * takeovers, because pausing a virtual machine also pauses its watchdog. So on a virtual machine,
 * an armed watchdog is no proof of a reset (P3 in docs/reference/rules.md), unless the operator has
 * declared that the machine is never paused.
 *
 * Returns whether this host is a virtual machine. Null if this is unknown.
 */
function isVirtual({cpu, dmi, hypervisor}: MachineTexts): boolean | null {
  if (hypervisor !== null && hypervisor.trim() !== '') return true;
  const flags = cpu === null ? null : /^flags\s*:(.*)$/m.exec(cpu)?.[1];
  if (flags !== undefined && flags !== null && /\bhypervisor\b/.test(flags)) return true;
  if (dmi !== null && virtualProducts.test(dmi)) return true;
  // There is no sign of a hypervisor. That is conclusive only on x86, where /proc/cpuinfo has a
  // `flags` line. On other architectures the answer is unknown.
  return typeof flags === 'string' ? false : null;
}

/** Returns whether this host is a virtual machine. Null if unknown. */
async function detectVirtualMachine(): Promise<boolean | null> {
  const dmi = '/sys/class/dmi/id';
  const [cpu, vendor, product, type, tree] = await Promise.all(
    [
      '/proc/cpuinfo',
      `${dmi}/sys_vendor`,
      `${dmi}/product_name`,
      '/sys/hypervisor/type',
      '/sys/firmware/devicetree/base/hypervisor/compatible',
    ].map(textOf),
  );
  const known = [vendor, product].filter((text) => typeof text === 'string');
  return isVirtual({
    cpu: cpu ?? null,
    dmi: known.length === 0 ? null : known.join('\n'),
    hypervisor: type ?? tree ?? null,
  });
}

export const watchdog: Watchdogs = {
  lack: null,
  pathOf: (path) => path,
  open: openWatchdog,
  facts: async (rdev) => ({...(await watchdogFacts(rdev)), limitsMs: await timeoutLimits(rdev)}),
  isCounting: (path) => isCounting(path),
  isVirtual: detectVirtualMachine,
};
