/**
 * The network over which clients reach a service, and no heartbeat alone, is lost on one node or on
 * both: real interfaces, an address of the service, and a client that asks for it.
 */

import {setTimeout as delay} from 'node:timers/promises';
import {describe, expect} from 'vitest';
import {runCommand} from './harness/command.ts';
import {waitFor} from './harness/wait-for.ts';
import {pairTest, serviceName, type Pair, type PairOptions} from './kit/pair.ts';

const address = '10.50.1.70';
/** The link of the clients; heartbeats go over the other one as well. */
const clients = 1;
/** Longer than a move would be waited for. */
const quietMs = 10_000;
const options: PairOptions = {
  resources: ['[ip#1]', `ipname = ${address}`, 'ipdev = eth1', 'netmask = 24'],
};

async function running(pair: Pair): Promise<void> {
  await pair.cluster.network.plug('client', 99);
  await pair.start();
  await pair.untilRuns('node1', 'node2');
  await untilReached(pair);
}

/** A port on which nobody listens: whoever has the address refuses, and nobody else answers. */
const knock =
  `require('node:net').connect({host: '${address}', port: 9, timeout: 2000})` +
  ".on('error', ({code}) => process.exit(code === 'ECONNREFUSED' ? 0 : 1))" +
  ".on('timeout', () => process.exit(2))";

async function untilReached(pair: Pair): Promise<void> {
  const inside = ['ip', 'netns', 'exec', pair.cluster.network.namespaceOf('client')];
  await waitFor(`a client reaches ${address}`, async () => {
    const asked = [...inside, process.execPath, '-e', knock];
    const {code, stderr} = await runCommand(asked, {deadlineMs: 10_000});
    if (code !== 0) throw new Error(`it ended with ${code}: ${stderr}`);
    return true;
  });
}

/** Some of these lines stand there for 2 s only. */
async function untilSays(pair: Pair, name: string, text: string): Promise<void> {
  await waitFor(`the first line on ${name} has "${text}"`, async () => {
    const {level, summary} = await pair.status(name);
    const first = `${level} - ${summary}`;
    if (!first.includes(text)) throw new Error(first);
    return true;
  });
}

const gateway = {name: 'gateway', number: 98, address: '10.50.1.98'};
const asked: PairOptions = {...options, sections: ['[ping]', `targets = ${gateway.address}`]};

describe('the network of the clients', () => {
  pairTest('lost on the active node: they reach the other one', options, async (pair) => {
    await running(pair);
    await pair.cluster.network.cut('node1', clients);
    await untilSays(pair, 'node1', `clients cannot reach ${serviceName} on node1`);
    await pair.untilRuns('node2', 'node1');
    await untilReached(pair);
    expect(pair.starts()).toEqual(['node1', 'node2']);
    expect(pair.doubleOwners()).toEqual([]);
    expect(await pair.must('node1', 'history', serviceName)).toContain('clients-elsewhere');
    // Back again: clients are served, so nothing moves.
    await pair.cluster.network.plugIn('node1', clients);
    await untilSays(pair, 'node1', 'OK');
    expect(pair.starts()).toEqual(['node1', 'node2']);
    expect(pair.holders()).toEqual(['node2']);
  });

  pairTest('lost on both: nothing moves, and the first line says why', options, async (pair) => {
    await running(pair);
    for (const name of ['node2', 'node1']) await pair.cluster.network.cut(name, clients);
    await untilSays(pair, 'node1', 'clients cannot reach node2 either');
    await untilSays(pair, 'node2', `clients cannot reach ${serviceName} on node1`);
    expect(await pair.must('node1', 'explain', serviceName)).toMatch(/no carrier on eth1/i);
    await delay(quietMs); // a move that must not happen can only be waited for
    expect(pair.starts()).toEqual(['node1']);
    // It has waited for as long as a move would take when node2 is reached again.
    await pair.cluster.network.plugIn('node2', clients);
    await pair.untilRuns('node2', 'node1');
    await untilReached(pair);
    expect(pair.starts()).toEqual(['node1', 'node2']);
  });

  pairTest('whose gateway answers the other node alone is left', asked, async (pair) => {
    await pair.cluster.network.plug(gateway.name, gateway.number);
    await running(pair);
    // All cables have carrier: only the answers are missing.
    await pair.cluster.network.impair({from: gateway.name, to: 'node1', link: clients});
    await pair.untilRuns('node2', 'node1');
    await pair.cluster.network.heal();
    await untilSays(pair, 'node1', 'OK');
    expect(pair.starts()).toEqual(['node1', 'node2']);
  });
});
