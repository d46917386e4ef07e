/** One address goes, on a real interface in a network of its own, and takes nobody along. */

import {execFileSync, spawnSync} from 'node:child_process';
import {fileURLToPath} from 'node:url';
import {describe, expect, test} from 'vitest';
import {noForwarding} from '../../no-forwarding.ts';

const canUnshare = spawnSync('unshare', ['--net', 'true']).status === 0;
const module = fileURLToPath(new URL('../../../src/drivers/ip/', import.meta.url));

/** Removes 10.9.0.1 as the driver does, after `setup`; what is left on the interface. */
function leftAfter(setup: string): string {
  return inNetwork(
    setup,
    `
    import {spawnSync} from 'node:child_process';
    import {removalOf} from '${module}address/removal.ts';
    import {findAddress} from '${module}../kit/network/interfaces.ts';
    import {readInterfaces} from '${module}../kit/network/read-interfaces.ts';
    import {parseAddress} from '${module}../../base/common/ip-address.ts';
    const found = findAddress(await readInterfaces(), parseAddress('10.9.0.1'));
    const {argv: [program, ...words], input = ''} = await removalOf(found, () => undefined);
    process.exitCode = spawnSync(program, words, {input}).status;`,
  );
}

/** What the program prints in a network of its own, and then its addresses. */
function inNetwork(setup: string, code: string): string {
  const script = `
    ${noForwarding}
    ip link add d0 type veth peer name d1; ip link set d0 up; ip link set d1 up
    echo 0 >/proc/sys/net/ipv4/conf/all/promote_secondaries
    echo 0 >/proc/sys/net/ipv4/conf/d0/promote_secondaries
    for last in 1 2 3; do ip addr add 10.9.0.$last/24 dev d0; done; ip addr add 10.8.0.1/24 dev d0
    ${setup}
    "$0" --input-type=module --eval "$1" && ip -o -4 addr show dev d0`;
  const words = ['--net', '--mount', 'sh', '-c', script, process.execPath, code];
  return execFileSync('unshare', words, {encoding: 'utf8', timeout: 60_000});
}

const addresses = (text: string): readonly string[] =>
  [...text.matchAll(/inet (\S+)/g)].map(([, one]) => one!).toSorted();

describe.runIf(canUnshare)('the removal of the first address of a network', () => {
  const others = ['10.8.0.1/24', '10.9.0.2/24', '10.9.0.3/24'];

  test('leaves the others where they are', () => {
    expect(addresses(leftAfter(''))).toEqual(others);
  });

  test('is told to a person so that it harms nobody either', () => {
    const told = (address: string): string =>
      inNetwork(
        '',
        `import {glimpse} from '${module}../kit/network/read-interfaces.ts';
        import {removalByHand} from '${module}address/removal.ts';
        import {parseAddress} from '${module}../../base/common/ip-address.ts';
        const address = parseAddress('${address}');
        console.log(removalByHand(address, glimpse(address)).removal);`,
      ).split('\n')[0]!;
    expect(told('10.9.0.2')).toBe('ip addr del 10.9.0.2/24 dev d0');
    expect(told('10.8.0.1')).toBe('ip addr del 10.8.0.1/24 dev d0');
    expect(told('10.9.0.1')).toBe(
      'sysctl -w net/ipv4/conf/d0/promote_secondaries=1 && ip addr del 10.9.0.1/24 dev d0',
    );
  });

  test('puts them back where /proc/sys can not be written, as they were', () => {
    const sealed = 'mount --bind /proc/sys /proc/sys; mount -o remount,bind,ro /proc/sys';
    const change = 'ip addr change 10.9.0.3/24 dev d0 valid_lft 900 preferred_lft 800';
    const left = leftAfter(`${change}; ${sealed}`);
    expect(addresses(left)).toEqual(others);
    expect(left).toMatch(/10\.9\.0\.3\/24.*dynamic.*valid_lft (?:900|89\d)sec/);
  });
});
