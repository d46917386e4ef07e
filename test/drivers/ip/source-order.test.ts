/** The host's own address is renewed while service addresses are up. */

import {describe, expect, test} from 'vitest';
import {canUnshare, inOwnNetwork} from './own-network.ts';

/** `until` gives up after a long time, so that the assertion shows the wrong value. */
const daemon = `
  const {Announcer} = await from('drivers/kit/network/announce.ts');
  const asked = [];
  let mayHold = true;
  const announcer = new Announcer({mayHold: (name) => (asked.push(name), mayHold)});
  const driver = createIpDriver({node: 'node1', announcer});
  const until = async (isMet, looks = 400) => {
    while (!isMet() && looks-- > 0) await new Promise((done) => setTimeout(done, 25));
  };
  const sourceFor = (to) => /src (\\S+)/.exec(sh('ip route get ' + to))[1];
  const listed = () => sh('ip -4 -o addr').match(/(?<=inet )\\S+/g);
  const start = async (resource) => {
    await driver.probe(...on(resource));
    await driver.start(...on(resource, {resumes: true}));
    await driver.probe(...on(resource));
  };
  const renew = () => sh(\`set -e; echo 1 >/proc/sys/net/ipv4/conf/d0/promote_secondaries
    ip addr del 10.9.0.1/16 dev d0; ip addr add 10.9.0.1/16 dev d0
    echo 0 >/proc/sys/net/ipv4/conf/d0/promote_secondaries\`);`;

describe.skipIf(!canUnshare)('after the renewal of the own address', () => {
  test.each([16, 24, 32])('it is the source again, beside two addresses /%i', async (prefix) => {
    const seen = await inOwnNetwork(`${daemon}
      await start(ip('10.9.0.100', ${prefix}));
      await start(ip('10.9.0.101', ${prefix}, {label: 'd0:1'}));
      sh('ip route add 198.51.100.0/24 dev d0 src 10.9.0.100');
      renew();
      sh('ip route add 192.0.2.0/24 via 10.9.0.254');
      await until(() => listed()[1] === '10.9.0.1/16');
      return {
        listed: listed(),
        sources: ['10.9.0.2', '192.0.2.1', '198.51.100.1'].map(sourceFor),
        labelled: sh('ip -4 -o addr show label d0:1').match(/(?<=inet )[\\d.]+/g),
      };`);
    expect(seen).toEqual({
      listed: ['127.0.0.1/8', '10.9.0.1/16', `10.9.0.100/${prefix}`, `10.9.0.101/${prefix}`],
      sources: ['10.9.0.1', '10.9.0.1', '10.9.0.100'],
      labelled: ['10.9.0.101'],
    });
  });

  test('an address is touched only while this node may hold it', async () => {
    const seen = await inOwnNetwork(`${daemon}
      await start(ip('10.9.0.100', 16));
      announcer.cancel(parseAddress('10.9.0.100'));
      mayHold = false;
      asked.length = 0;
      renew();
      await until(() => asked.length > 0);
      const before = sourceFor('10.9.0.2');
      mayHold = true;
      await until(() => sourceFor('10.9.0.2') !== before);
      return [before, sourceFor('10.9.0.2')];`);
    expect(seen).toEqual(['10.9.0.100', '10.9.0.1']);
  });

  test('a heartbeat link notices that the daemon has removed the address it uses', async () => {
    const seen = await inOwnNetwork(`${daemon}
      const {InterfaceWatch} = await from('heartbeat/io/interface-watch.ts');
      const watch = new InterfaceWatch({iface: 'd0', address: null, family: 4, onChange() {}});
      const service = ip('10.9.0.100', 16);
      await start(service);
      mayHold = false;
      renew();
      await until(() => watch.state.address === '10.9.0.100');
      const before = watch.state.address;
      await driver.stop(...on(service));
      await until(() => watch.state.address !== before);
      return [before, watch.state.address];`);
    expect(seen).toEqual(['10.9.0.100', '10.9.0.1']);
  });
});
