/**
 * Carrier of interfaces that stand on others, in a tree of files as Linux has it below
 * /sys/class/net (Documentation/ABI/testing/sysfs-class-net): `lower_NAME` for what is below one,
 * `device` for a card, and a `carrier` that can not be read while the interface is down.
 */

import {mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync} from 'node:fs';
import {tmpdir} from 'node:os';
import {join} from 'node:path';
import {afterEach, beforeEach, describe, expect, it} from 'vitest';
import {uplinkOf} from '../../../src/base/os/linux/uplink.ts';

let folder: string;

beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'ha-net-'));
});
afterEach(() => {
  rmSync(folder, {recursive: true});
});

interface Made {
  readonly carrier?: boolean;
  readonly isCard?: boolean;
  readonly on?: readonly string[];
}

function make(name: string, {carrier = true, isCard = false, on = []}: Made = {}): void {
  const path = join(folder, name);
  mkdirSync(path);
  set(name, carrier);
  if (isCard) symlinkSync('/sys/devices', join(path, 'device'));
  for (const lower of on) symlinkSync(`../${lower}`, join(path, `lower_${lower}`));
}

function set(name: string, carrier: boolean): void {
  writeFileSync(join(folder, name, 'carrier'), carrier ? '1\n' : '0\n');
}

describe('the way out behind an interface', () => {
  it('is its own carrier where no card is below it', async () => {
    make('veth0');
    const look = () => uplinkOf('veth0', folder);
    expect(await look()).toBeNull();
    set('veth0', false);
    expect(await look()).toBe('no carrier on veth0');
  });

  it('of a bridge is lost with its card, whatever machines hang on it', async () => {
    make('eth0', {isCard: true});
    make('tap1');
    make('br0', {on: ['eth0', 'tap1']});
    const look = () => uplinkOf('br0', folder);
    expect(await look()).toBeNull();
    set('eth0', false);
    expect(await look()).toBe('no carrier on eth0 (used by br0)');
  });

  it('of a bond lasts as long as one of its cards has carrier', async () => {
    for (const card of ['eth0', 'eth1']) make(card, {isCard: true});
    make('bond0', {on: ['eth0', 'eth1']});
    make('bond0.7', {on: ['bond0']});
    const look = () => uplinkOf('bond0.7', folder);
    set('eth0', false);
    expect(await look()).toBeNull();
    set('eth1', false);
    expect(await look()).toBe('no carrier on eth0, no carrier on eth1 (used by bond0.7)');
  });

  it('is looked for anew when cards are added', async () => {
    make('eth0', {isCard: true, carrier: false});
    make('br0');
    const look = () => uplinkOf('br0', folder);
    expect(await look()).toBeNull();
    symlinkSync('../eth0', join(folder, 'br0', 'lower_eth0'));
    expect(await look()).toBe('no carrier on eth0 (used by br0)');
  });

  it('is none without the interface, and there again with it', async () => {
    const look = () => uplinkOf('eth3', folder);
    expect(await look()).toBe('no interface eth3');
    make('eth3', {isCard: true});
    expect(await look()).toBeNull();
  });
});

describe('the kernel', () => {
  it('says of the loopback that it has carrier', async () => {
    expect(await uplinkOf('lo')).toBeNull();
  });
});
