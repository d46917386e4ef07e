/** docs/install.md on Debian 13, typed as printed: from the package to a failover and back. */

import {expect} from 'vitest';
import {diskPath} from '../cluster/harness/node.ts';
import {joinNodes} from '../cluster/kit/dialogue.ts';
import {block, play, takeoverMs, untilAnswer, untilStatus} from '../cluster/kit/tutorial.ts';
import {debian13Test, type Debian13} from './debian13.ts';

/** udev does not run in these machines. This makes its link at each boot. */
const nameDisk = `echo 'L /dev/disk/by-id/wwn-0x5000c500a1b2c3d4 - - - - ${diskPath}' \\
  >/etc/tmpfiles.d/disk.conf
systemd-tmpfiles --create disk.conf`;
const well = /^cluster ha: OK .*takeover possible/;

debian13Test('the tutorial leads to a failover of nginx', {}, async (machines) => {
  const [one, two] = machines as [Debian13, Debian13];
  const onBoth = (commands: string) => Promise.all(machines.map((each) => each.type(commands)));
  await onBoth(nameDisk);
  const init = await (await play(one.node, 'ha init')).ends();
  expect(init.code, init.screen).toBe(0);
  await joinNodes(one.node, two.node, {unknown: true});
  for (const words of ['enable --now ha', 'apt install nginx', 'index.html']) {
    await onBoth(block(words));
  }
  await one.type(block('web.conf <<'));
  await one.type(block('ha apply'));
  await untilStatus(two.node, well, takeoverMs);
  expect(await one.type(block('ha hb'))).toContain('hb#3');
  await untilAnswer(two.node, 'node1');

  const mainPid = () => one.type('systemctl show --value -p MainPID nginx');
  const before = await mainPid();
  await one.type('systemctl reload nginx');
  await onBoth('apt install --reinstall nginx');
  expect(await mainPid()).not.toBe(before);
  expect((await two.node.exec(['systemctl', 'is-active', 'nginx'])).stdout).toBe('inactive\n');
  await untilStatus(one.node, well, takeoverMs);
  await untilAnswer(two.node, 'node1');

  await one.node.powerOff();
  await untilAnswer(two.node, 'node2', takeoverMs);
  await one.node.powerOn();
  await untilStatus(two.node, well, takeoverMs);
  await untilAnswer(one.node, 'node2');
  expect(await two.type('journalctl -u ha -o cat -p warning')).toMatch(/^warning: .*unreachable/m);
  expect(await two.type('cat /proc/[0-9]*/comm || :')).not.toContain('MainThread');
  await two.type('ha switch web');
  await untilAnswer(two.node, 'node1');
});
