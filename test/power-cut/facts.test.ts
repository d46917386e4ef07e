/** The facts of a node after a power cut between any two calls: whole, never older than told. */

import {mkdtempSync, rmSync} from 'node:fs';
import {tmpdir} from 'node:os';
import {join} from 'node:path';
import {afterEach, beforeEach, describe, expect, test, vi} from 'vitest';
import {FactsStore, readFacts} from '../../src/daemon/saved-state/facts-store.ts';
import {noNodeFacts, type ServiceFacts} from '../../src/state/saved-state.ts';
import {nodeName, serviceName} from '../../src/base/common/ids.ts';
import {afterCut, cutsOf} from './cuts.ts';

vi.mock('node:fs/promises', async (original) => {
  const {recordedFiles} = await import('./recorded-files.ts');
  return recordedFiles(await original());
});

let directory = '';
beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), 'ha-facts-'));
});
afterEach(() => rmSync(directory, {recursive: true, force: true}));

const name = serviceName('web');
const here = {cluster: 'blue', node: 'node1', nowMs: 500, wallMs: Date.UTC(2026, 10, 20, 12)};
const web: ServiceFacts = {
  epoch: 0,
  owner: true,
  frozen: null,
  freeze: null,
  failed: null,
  lastAction: 'started',
  bootId: 'b1',
  peerLatch: null,
  underWay: null,
};

const epochIn = async (where: string): Promise<number | string | undefined> => {
  const reading = await readFacts(where, here);
  return reading.kind === 'read' ? reading.facts.services.get(name)?.epoch : reading.kind;
};

/** Writes epochs 1 to 12; the log is short, so that snapshots follow each other. */
async function writeEpochs(promise: (epoch: number) => void): Promise<void> {
  const services = new Map([[name, web]]);
  const known = {cluster: 'blue', node: nodeName('node1'), incarnation: 1, services};
  const store = new FactsStore(
    directory,
    {...known, nodeFacts: noNodeFacts},
    {generation: 0, logBytesMax: 900},
  );
  for (let epoch = 1; epoch <= 12; epoch += 1) {
    store.setService(name, {...web, epoch});
    expect(await store.flush()).toEqual({ok: true, value: undefined});
    promise(epoch);
  }
  await store.close();
}

describe('facts that were told to be durable', () => {
  test('are there after a power cut between any two calls', async () => {
    const cuts = await cutsOf(directory, writeEpochs);
    // Two snapshots and ten lines of their logs.
    expect(new Set(cuts.map(({promised}) => promised)).size).toBe(13);
    expect(cuts.filter(({when}) => when.includes('rename facts.json'))).toHaveLength(2);
    for (const cut of cuts) {
      const {promised, when} = cut;
      const found = await afterCut(cut, epochIn);
      if (promised === null) expect([1, 'missing'], when).toContain(found);
      else expect([promised, promised + 1], when).toContain(found);
    }
  });
});
