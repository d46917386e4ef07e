/**
 * The recipe for a whole application, as printed, on two virtual machines with the real DRBD module.
 * Clients commit orders and upload files while the active machine loses its power or is paused.
 */

import {expect, test} from 'vitest';
import {waitFor} from '../cluster/harness/wait-for.ts';
import {Witness} from '../cluster/kit/witness.ts';
import {pageBlocks, type PageBlock} from '../recipes/kit/blocks.ts';
import {prepareImage} from './harness/image.ts';
import {patienceMs, withMachines, type OperatedMachine, type Room} from './harness/operated.ts';
import {Shoppers} from './harness/shoppers.ts';

type Pair = readonly [OperatedMachine, OperatedMachine];

/** The number of power cuts, and of pauses. */
const rounds = Number(process.env['HA_TEST_ROUNDS'] ?? 2);
const blocks = pageBlocks('docs/recipes/application.md');

/** The machines have the host's packages, but no systemd. */
const standIns = [
  `printf '#!/bin/sh\\nshift; dpkg-query -W "$@" >/dev/null\\n' >/usr/local/bin/apt`,
  `printf '#!/bin/sh\\n' >/usr/local/bin/systemctl`,
  'chmod 755 /usr/local/bin/apt /usr/local/bin/systemctl',
  'mount -t tmpfs -o mode=1777 shm /dev/shm',
];
/** The host's database may be in any state, so each machine gets that of a new package. */
const newDatabase = `v=$(ls -v /etc/postgresql | tail -1)
rm -rf /var/lib/postgresql/$v/main
runuser -u postgres -- /usr/lib/postgresql/$v/bin/initdb -N /var/lib/postgresql/$v/main`;

async function play(pair: Pair, room: Room, section: string): Promise<void> {
  const [node1, node2] = pair;
  let code = '';
  const type = async ({places, text}: PageBlock): Promise<unknown> => {
    if (places.includes('witness')) return (code = await addToWitness(room, text));
    if (text === '$ ha witness use\n') return node1.type(`echo ${code} | ha witness use`);
    if (text === '$ ha invite\n') {
      await node1.type('setsid ha invite --yes >/run/invitation 2>&1 </dev/null &');
      return (code = /Code: (\S+)/.exec(
        await node1.untilShows('cat /run/invitation', /Code: \S+ /),
      )![1]!);
    }
    if (text.startsWith('$ ha join')) return node2.type(`${text.slice(2).trim()} ${code}`);
    const typing = pair.filter(({name}) => places.includes(name) || places.includes('both'));
    if (text === 'systemctl enable --now ha\n')
      return Promise.all(typing.map((machine) => machine.startDaemon()));
    return Promise.all(typing.map((machine) => machine.type(text)));
  };
  for (const block of blocks.filter((one) => one.section === section)) await type(block);
}

async function addToWitness({network, run}: Room, command: string): Promise<string> {
  const witness = await Witness.plug({network, shared: run.directory});
  const code = await witness.must(...command.trim().split(' ').slice(1));
  await witness.startPort();
  return code.trim();
}

/** Boots each machine that has reset itself, and returns the active one once the status is OK. */
function untilWell(pair: Pair): Promise<OperatedMachine> {
  const look = async (): Promise<OperatedMachine | undefined> => {
    for (const machine of pair) if (machine.isOff) await machine.powerOn();
    const status = await pair[0].status();
    if (status.level !== 'OK') throw new Error(status.summary);
    return pair.find(({name}) => status.stateOf('web', name) === 'STARTED');
  };
  return waitFor('the cluster is well', look, patienceMs);
}

async function strike(pair: Pair, shoppers: Shoppers, fault: 'power cut' | 'pause'): Promise<void> {
  const active = await untilWell(pair);
  const passive = pair.find((one) => one !== active)!;
  await shoppers.untilServedBy(active);
  await (fault === 'pause' ? active.pause() : active.powerOff());
  await shoppers.untilServedBy(passive);
  if (fault === 'pause') {
    await active.resume();
    await waitFor(`${active.name} has reset itself`, () => active.isOff, patienceMs);
  }
  expect(await untilWell(pair)).toBe(passive);
  expect(await shoppers.lost(), `after a ${fault} of ${active.name}`).toEqual([]);
}

test('no order and no upload is lost', {timeout: (20 + 10 * rounds) * 60_000}, async () => {
  // The shared disk is unused, and makes each machine's own disk /dev/vdb.
  const disks = {sharedDisks: 1, ownDisks: 1, ownMebibytes: 512};
  const plan = {
    image: await prepareImage(),
    links: 1,
    machines: {node1: standIns, node2: standIns},
  };
  await withMachines({...plan, ...disks}, async (machines, room) => {
    const pair = machines as Pair;
    await Promise.all(pair.map((machine) => machine.type(newDatabase)));
    const shoppers = await Shoppers.plug(room);
    await play(pair, room, 'Set up');
    await untilWell(pair);
    await play(pair, room, 'Create the database');
    await shoppers.begin(pair);
    try {
      await pair[0].type('ha switch db');
      for (let round = 0; round < rounds; round += 1)
        for (const fault of ['power cut', 'pause'] as const) await strike(pair, shoppers, fault);
    } finally {
      await shoppers.end();
    }
    expect(shoppers.alerts()).toContain('MOVED');
  });
});
