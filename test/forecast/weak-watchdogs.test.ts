import {describe, expect, it} from 'vitest';
import type {HostFacts} from '../../src/config/host-facts.ts';
import {weakWatchdogs} from '../../src/operator/forecast/weak-watchdogs.ts';
import {accept, filesOf, withDisk} from '../config/support.ts';

type Watchdog = NonNullable<HostFacts['watchdog']>;

function weak(watchdog: Watchdog | undefined, section = ''): readonly string[] {
  const text = `${withDisk}[watchdog]\nmode = required\n${section}`;
  const {facts} = filesOf({}, watchdog === undefined ? {} : {watchdog});
  const config = accept({'cluster.conf': text});
  return weakWatchdogs(config, facts).map(({node, why}) => `${node}: ${why}`);
}

const hardware: Watchdog = {kind: 'device', isVirtual: false, identity: 'iTCO_wdt'};

describe('a watchdog that proves less than it is configured for', () => {
  it('is none of hardware on hardware, nor one of a host that was not asked', () => {
    expect(weak(hardware)).toEqual([]);
    expect(weak(undefined)).toEqual([]);
  });

  it('is that of a virtual machine, unless somebody vouches for it', () => {
    expect(weak({...hardware, isVirtual: true})).toMatchSnapshot();
    expect(weak({...hardware, isVirtual: true}, 'assume = no-vm-pause\n')).toEqual([]);
    expect(weak({...hardware, isVirtual: null})).toHaveLength(1);
  });

  it('is one of software, by the name that its driver gives', () => {
    expect(weak({...hardware, identity: 'Software Watchdog'})).toHaveLength(1);
  });

  it('is one that is not there, or no device', () => {
    expect(weak({kind: 'missing', isVirtual: false})).toMatchSnapshot();
    expect(weak({kind: 'other', isVirtual: false})).toHaveLength(1);
    expect(weak({kind: 'other', isVirtual: false}, 'assume = external-watchdog\n')).toEqual([]);
  });

  it('is one of which /sys tells that it can not reset a node whose daemon is gone', () => {
    const driver = {options: 0x8180, nowayout: false, action: null, limitsMs: [1_000, 0]} as const;
    expect(weak({...hardware, driver})).toEqual([]);
    expect(weak({...hardware, driver: {...driver, options: 0x8080}})).toMatchSnapshot();
    expect(
      weak({...hardware, identity: 'iamt_wdt', driver: {...driver, options: null}}),
    ).toMatchSnapshot();
    const ipmi = {...driver, options: 0, action: 'none'};
    expect(weak({...hardware, identity: 'IPMI', driver: ipmi})).toMatchSnapshot();
  });

  it('is one whose driver does not take the time-out', () => {
    const told = {options: 0x8180, nowayout: false, action: null};
    const limited = (limitsMs: [number, number]): readonly string[] =>
      weak({...hardware, driver: {...told, limitsMs}}, 'timeout = 30s\n');
    expect(limited([120_000, 0])).toMatchSnapshot();
    expect(limited([1_000, 20_000])).toMatchSnapshot();
    expect(limited([1_000, 30_000])).toEqual([]);
  });
});
