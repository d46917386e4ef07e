/**
 * Both rc.shutdown and init have a time limit. If rc.shutdown runs longer than init allows, the
 * machine stays in single-user mode (rc.conf(5), init(8)).
 */

import type {ShutdownLimit} from '../parts/machine.ts';

/** init must wait longer than rc.shutdown, s. */
const initMargin = 60;

export const shutdownLimits: readonly ShutdownLimit[] = [
  // `sysrc` normally finds the default of 90 s in /etc/defaults/rc.conf. If it finds no value at
  // all, rc.shutdown has no timeout, hence `Infinity`.
  {
    ask: ['sysrc', '-n', 'rcshutdown_timeout'],
    set: (seconds) => `sysrc rcshutdown_timeout=${seconds}`,
    usual: Infinity,
  },
  {
    ask: ['sysctl', '-n', 'kern.init_shutdown_timeout'],
    // sysrc refuses a name with dots.
    set: (seconds) => {
      const line = `kern.init_shutdown_timeout=${seconds + initMargin}`;
      return `sysctl ${line}; echo ${line} >>/etc/sysctl.conf`;
    },
    usual: 120,
  },
];
