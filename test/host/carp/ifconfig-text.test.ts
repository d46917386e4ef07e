import {describe, expect, it} from 'vitest';
import {parseCarpLines} from '../../../src/base/host/carp/ifconfig-text.ts';

const fresh = `em0: flags=8943<UP,BROADCAST,RUNNING,PROMISC,SIMPLEX,MULTICAST> metric 0 mtu 1500
\tether 08:00:27:aa:bb:01
\tinet 10.0.0.10 netmask 0xffffffff broadcast 10.0.0.10 vhid 1
\tcarp: MASTER vhid 1 advbase 1 advskew 0
\t      peer 224.0.0.18 peer6 ff02::12
\tcarp: SLEEPING vhid 2 advbase 1 advskew 100
\tstatus: active
`;
const old = `carp0: flags=49<UP,LOOPBACK,RUNNING> metric 0 mtu 1500
\tinet 10.0.0.10 netmask 0xffffff00
\tcarp: BACKUP vhid 1 advbase 2 advskew 100
`;

describe('ifconfig of FreeBSD', () => {
  it('tells of each group of an interface, and not what an unknown word means', () => {
    expect(parseCarpLines(fresh)).toEqual([
      {device: 'em0', vhid: 1, state: 'MASTER', advbase: 1, advskew: 0},
      {device: 'em0', vhid: 2, state: null, advbase: 1, advskew: 100},
    ]);
  });

  it('tells of an interface of its own before FreeBSD 10', () => {
    expect(parseCarpLines(old)).toEqual([
      {device: 'carp0', vhid: 1, state: 'BACKUP', advbase: 2, advskew: 100},
    ]);
  });

  it('tells nothing where there is nothing of CARP', () => {
    expect(parseCarpLines('')).toEqual([]);
    expect(parseCarpLines(old.replace(/\tcarp.*\n/, ''))).toEqual([]);
  });
});
