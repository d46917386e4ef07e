/**
 * Decides from a watchdog driver's options whether the watchdog would still reset the node after
 * the daemon was killed. It would not in two cases:
 * - The driver has neither `magicClose` nor nowayout. Any close of the device then disarms the
 *   watchdog, including the close when the daemon is killed.
 * - The driver has `alarmOnly`: it raises an alarm instead of resetting the node.
 *
 * Some drivers report wrong options, and old kernels report options only for an armed watchdog. The
 * table `known` supplies the options in these cases.
 */

export interface DriverNature {
  /** The name that the driver reports. */
  readonly identity: string;
  /** The WDIOF_ bits of linux/watchdog.h. Null if the driver did not report them. */
  readonly options: number | null;
  /** True if the watchdog cannot be disarmed at all. Null if the driver did not report it. */
  readonly nowayout: boolean | null;
  /** What an IPMI watchdog does when it is not fed. Null for a driver without this choice. */
  readonly action: string | null;
}

const magicClose = 0x0100;
const alarmOnly = 0x0400;

/**
 * The options of some drivers, by the name that the driver reports. They are taken from the sources
 * of Linux 6.1: drivers/char/ipmi/ipmi_watchdog.c, and the files in drivers/watchdog that are named
 * below.
 */
const known: Readonly<Record<string, number>> = {
  // The IPMI driver reports no options, but it supports magic close: it stays armed when the device
  // is closed, unless `V` was written first.
  'IPMI': magicClose,
  // mei_wdt.c: the management engine only records the event, and does not reset the node.
  'iamt_wdt': alarmOnly,
  // mlx_wdt.c: the auxiliary watchdog of a Mellanox switch does not reset the node.
  'mlx-wdt-aux': magicClose | alarmOnly,
  // These drivers have no magic close: da9062_wdt.c, da9063_wdt.c, menf21bmc_wdt.c, rti_wdt.c,
  // tqmx86_wdt.c.
  'DA9062 WDT': 0,
  'DA9063 Watchdog': 0,
  'menf21bmc_wdt': 0,
  'K3 RTI Watchdog': 0,
  'TQMx86 Watchdog': 0,
};
const resets = ['reset', 'power_cycle', 'power_off'];

/**
 * Guesses the options of a driver from its name. This is needed on old kernels, which report the
 * options only while the watchdog is armed.
 */
export function presumedOptions(identity: string): number {
  return known[identity] ?? magicClose;
}

/**
 * Returns why this watchdog might fail to reset the node after the daemon is killed. Null if the
 * watchdog is certain to reset the node in that case.
 */
export function weaknessOfDriver(driver: DriverNature): string | null {
  const options = optionsOf(driver);
  if (options === undefined) {
    return 'if the daemon is killed, the watchdog might be disarmed and fail to reset the node';
  }
  const isGuarding = (options & magicClose) !== 0 || driver.nowayout === true;
  return (
    resetsNothing(driver) ??
    (isGuarding
      ? null
      : 'if the daemon is killed, the watchdog is disarmed and does not reset the node')
  );
}

/**
 * Checks that this watchdog resets the node when its timer expires. Returns null if it does,
 * otherwise a message that says why not.
 */
export function resetsNothing(driver: DriverNature): string | null {
  const {action} = driver;
  if (action !== null && !resets.includes(action)) {
    return `the watchdog is set to action = ${action}, which does not reset the node`;
  }
  const isAlarm = ((optionsOf(driver) ?? 0) & alarmOnly) !== 0;
  return isAlarm ? 'the watchdog only raises an alarm, and does not reset the node' : null;
}

function optionsOf({identity, options}: DriverNature): number | undefined {
  return identity === 'IPMI' ? known[identity] : (options ?? known[identity]);
}
