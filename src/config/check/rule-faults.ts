/** What a broken timing rule is called, and what it endangers, in an operator's words. */

import type {ConfigCode} from '../findings/codes.ts';
import type {RuleId} from '../times/inequalities.ts';

interface RuleFault {
  readonly code: ConfigCode;
  /** The left side of the rule in words. The subject follows. */
  readonly what: string;
  readonly danger: string;
}

/** The finding that is reported if a required rule does not hold. */
export const inequalityFaults: Readonly<Partial<Record<RuleId, RuleFault>>> = {
  I1: {
    code: 'HA_CONF_I1_DEAD',
    what: 'the dead time of',
    danger: 'three lost heartbeats make a healthy node look dead',
  },
  I2: {
    code: 'HA_CONF_I2_DISK_DEAD',
    what: 'the dead time of',
    danger: 'a slow disk makes a healthy node look dead',
  },
  I3: {
    code: 'HA_CONF_I3_LEASE',
    what: 'the lease of',
    danger: 'a slow disk makes a healthy node lose its lease',
  },
  I6: {
    code: 'HA_CONF_I6_WATCHDOG',
    what: 'the stall that is tolerated by the watchdog of',
    danger: 'a busy node is reset',
  },
  I7: {
    code: 'HA_CONF_I7_GRACE',
    what: '"grace" of the',
    danger: 'two nodes can start a service at the same time',
  },
  I12: {
    code: 'HA_CONF_I12_ARBITER',
    what: 'the lease in',
    danger: 'two slow requests make a healthy node lose its lease',
  },
  I13: {
    code: 'HA_CONF_I13_PROMISE',
    what: 'the dead time of',
    danger: 'heartbeat acknowledgements can arrive too late',
  },
};
