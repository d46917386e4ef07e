/** Handovers from Patroni, each interrupted at one of its steps. `ROUNDS` sets their number. */

import {expect} from 'vitest';
import {clusterTest} from '../cluster/harness/cluster-test.ts';
import {waitFor} from '../cluster/harness/wait-for.ts';
import {askStatus} from '../cluster/kit/status.ts';
import type {Machine} from '../recipes/kit/machine.ts';
import {readyMs, untilReady} from '../recipes/kit/ready.ts';
import {expectNothingLost, importAndWatch} from '../replicas/postgresql/patroni-migration.ts';
import {PatroniCluster, patroniData} from '../replicas/postgresql/patroni.ts';

const handover = 'ha import patroni --handover --yes';
/** The lines with which the command announces its steps. node2 has the primary. */
const steps = [
  'Pausing Patroni',
  'checkpoint on node2',
  'checkpoint on node1',
  'stopping Patroni on node1',
  'restarting PostgreSQL on node2',
];
const killDaemon = 'kill -KILL $(head -n 1 /run/ha/daemon.pid)';
/** Each fault is a command, and the index of the machine on which it and the handover run. */
const faults = [
  ["the standby's daemon is killed", 0, killDaemon],
  ["the primary's daemon is killed", 1, killDaemon],
  ["the command is killed on the primary's node", 1, 'kill -KILL $command'],
  ["the command is killed on the standby's node", 0, 'kill -KILL $command'],
] as const;
/** The numbers of steps and faults are coprime, so that 20 rounds cover every combination. */
const rounds = Array.from({length: Number(process.env['ROUNDS'] ?? 2)}, (_, at) => ({
  step: steps[(at + 1) % steps.length]!,
  fault: faults[at % faults.length]!,
}));

/** Returns who is in charge, or null while the status hides that nobody is. */
async function managerOf(machines: readonly Machine[]): Promise<string | null> {
  const isActive = `pgrep -f bin/patron[i] >/dev/null &&
    ! grep -q '"pause": *true' ${patroniData}/patroni.dynamic.json`;
  const codes = await Promise.all(machines.map(({node}) => node.exec(['sh', '-c', isActive])));
  const levels = await Promise.all(machines.map(async ({node}) => (await askStatus(node)).level));
  const hasPatroni = codes.map(({code}) => code === 0);
  if (levels.every((one) => one === 'UNPROTECTED') && !hasPatroni.includes(false)) return 'Patroni';
  if (hasPatroni.includes(true)) return null;
  if (levels.every((one) => one === 'OK')) return 'ha';
  return levels.every((one) => one === 'ALARM') ? 'nobody, and the status is critical' : null;
}

for (const {step, fault} of rounds) {
  const [title, index, inject] = fault;
  clusterTest(`at "${step}", ${title}`, {disk: 'none'}, async (cluster) => {
    const site = await PatroniCluster.start(cluster, '4.1');
    const {machines} = site;
    await site.untilHealthy(machines[0]!, 'synchronous');
    await importAndWatch(site, cluster.shared);
    await machines[index]!.type(`: >/run/said; ${handover} >/run/said 2>&1 & command=$!
      until grep -q '${step}' /run/said; do kill -0 $command; sleep 0.01; done
      ${inject} || true; wait $command || true; systemctl start ha`);
    const manager = await waitFor('a manager', () => managerOf(machines), readyMs);
    console.log(`at "${step}", ${title}. In charge: ${manager}`);
    await site.served();
    await waitFor('the handover', () => machines[index]!.type(handover), readyMs);
    const primary = await untilReady(machines, 'db');
    expect(await managerOf(machines)).toBe('ha');
    await expectNothingLost(site, primary);
  });
}

clusterTest("the standby's next daemon finishes the handover", {disk: 'none'}, async (cluster) => {
  const site = await PatroniCluster.start(cluster, '4.1');
  const [standby, primary] = site.machines as [Machine, Machine];
  await site.untilHealthy(standby, 'synchronous');
  await importAndWatch(site, cluster.shared);
  // The primary's Patroni cannot exit, and so holds the handover up, until that daemon is dead.
  const said = `${cluster.shared}/said`;
  await primary.type(`: >${said}; ${handover} >${said} 2>&1 & command=$!
    until grep -q 'checkpoint on node1' ${said}; do kill -0 $command; sleep 0.01; done
    pkill -STOP -f bin/patron[i]
    until grep -q 'restarting PostgreSQL' ${said}; do kill -0 $command; sleep 0.01; done`);
  await standby.type(killDaemon);
  await primary.type('pkill -CONT -f bin/patron[i]');
  await waitFor('the primary has stopped', () =>
    primary.type(`[ ! -e ${patroniData}/postmaster.pid ]`),
  );
  await standby.type('systemctl start ha');
  await expectNothingLost(site, await untilReady(site.machines, 'db'));
});
