/** What a watchdog is worth: only one that resets in real time makes a lease P3. */

import {describe, expect, it} from 'vitest';
import {gradeWatchdog} from '../../src/arbitration/watchdog.ts';
import type {WatchdogNature} from '../../src/arbitration/watchdog.ts';

const hardware: WatchdogNature = {
  identity: 'iTCO_wdt',
  options: 0x8180,
  nowayout: false,
  action: null,
  isDriver: true,
  isVirtual: false,
  assume: 'nothing',
};

describe('a watchdog', () => {
  it.each<[string, Partial<WatchdogNature>, string]>([
    ['of hardware', {}, 'P3: iTCO_wdt resets this node'],
    [
      'in a virtual machine',
      {isVirtual: true},
      'P2: iTCO_wdt: this is a virtual machine, and pausing the VM also pauses its watchdog',
    ],
    [
      'of which nobody knows whether it is virtual',
      {isVirtual: null},
      'P2: iTCO_wdt: this may be a virtual machine, and pausing the VM also pauses its watchdog',
    ],
    [
      'in a machine that is never paused',
      {isVirtual: true, assume: 'no-vm-pause'},
      'P3: iTCO_wdt resets this node',
    ],
    [
      'of software',
      {identity: 'Software Watchdog'},
      'P2: Software Watchdog is a software timer: it cannot reset the node if the kernel hangs',
    ],
    [
      'of software, whatever is assumed',
      {identity: 'softdog', assume: 'no-vm-pause'},
      'P2: softdog is a software timer: it cannot reset the node if the kernel hangs',
    ],
    [
      'that the end of a killed daemon disarms',
      {options: 0x8080},
      'P2: iTCO_wdt: if the daemon is killed, the watchdog is disarmed and does not reset the node',
    ],
    [
      'that nothing disarms, whatever its options',
      {options: 0x8080, nowayout: true},
      'P3: iTCO_wdt resets this node',
    ],
    [
      'that only alarms',
      {options: 0x8580},
      'P2: iTCO_wdt: the watchdog only raises an alarm, and does not reset the node',
    ],
    [
      'of IPMI, which tells no options',
      {identity: 'IPMI', options: 0},
      'P3: IPMI resets this node',
    ],
    [
      'of IPMI that is set to do nothing',
      {identity: 'IPMI', options: 0, action: 'none'},
      'P2: IPMI: the watchdog is set to action = none, which does not reset the node',
    ],
    [
      'that does not tell what it does',
      {options: null},
      'P2: iTCO_wdt: if the daemon is killed, ' +
        'the watchdog might be disarmed and fail to reset the node',
    ],
    [
      'that does not tell, and is known',
      {options: null, identity: 'iamt_wdt'},
      'P2: iamt_wdt: the watchdog only raises an alarm, and does not reset the node',
    ],
    [
      'without a name',
      {identity: ''},
      'P2: unidentified watchdog: it might be a software watchdog',
    ],
    ['behind a FIFO', {isDriver: false}, 'P2: iTCO_wdt: this is not a kernel watchdog device'],
    [
      'that the operator runs',
      {isDriver: false, assume: 'external-watchdog'},
      'P3: iTCO_wdt: the configuration trusts an external program to reset this node (assume = ' +
        'external-watchdog)',
    ],
    [
      'that is external in a virtual machine',
      {isVirtual: true, assume: 'external-watchdog'},
      'P3: iTCO_wdt resets this node',
    ],
  ])('%s is worth what it proves, and says why', (_, change, said) => {
    const {proof, detail} = gradeWatchdog({...hardware, ...change});
    expect(`${proof}: ${detail}`).toBe(said);
  });
});
