/** One deadline covers all that an action does: records, waiting, one program after the other. */

import {setTimeout as sleep} from 'node:timers/promises';
import {afterEach, beforeEach, describe, expect, test} from 'vitest';
import {call} from '../../../src/drivers/kit/call.ts';
import type {ActionRecord} from '../../../src/base/host/action-records.ts';
import {run} from '../../../src/base/host/run.ts';
import type {Driver, StepOutcome} from '../../../src/failover/types.ts';
import {nodeName} from '../../../src/base/common/ids.ts';
import {makeFolder, scriptResource, serviceOf, type Folder} from '../../drivers/scripts.ts';
import {driverOf, makeRig, type Rig} from './rig.ts';
import {Deadline} from '../../../src/base/os/deadline.ts';

let folder: Folder;
let rig: Rig | null = null;
beforeEach(async () => {
  folder = await makeFolder();
});
afterEach(async () => {
  await rig?.runner.close();
  await folder.remove();
});

const shortly = {startMs: 300, stopMs: 300};
const web = serviceOf([scriptResource('/bin/true', shortly)]);
const ended = (detail: string): StepOutcome => ({kind: 'failed', detail, durationMs: 0});

async function startedBy(start: Driver['start']): Promise<string> {
  rig = makeRig({driverFor: () => driverOf({start})});
  return (await rig.run(web)).detail;
}

describe('the deadline of an action', () => {
  test('ends what its driver waits for without a deadline of its own', async () => {
    const said = 'it was cancelled in time';
    const detail = await startedBy(async (_, {signal}) => {
      await sleep(600_000, undefined, {signal}).catch(() => undefined);
      return ended(said);
    });
    expect(detail).toContain(said);
  });

  test('ends a program that was given the whole of it once more', async () => {
    const detail = await startedBy(async (_, {signal}) => {
      await run({argv: ['/bin/sleep', '0.2'], deadlineMs: 600_000, signal});
      const {kind} = await run({argv: ['/bin/sleep', '600'], deadlineMs: 600_000, signal});
      return ended(`the second one was ${kind}`);
    });
    expect(detail).toContain('the second one was aborted');
  });

  test('counts the time in which its record waits for the disk', async () => {
    const script = await folder.script('slow', 'sleep 1.5; touch "$0.done"');
    const record: ActionRecord = {mark: '', spawned: () => undefined, ended: () => undefined};
    const begin = (): Promise<ActionRecord> => sleep(1_000, record);
    const result = await call({
      host: {node: nodeName('node1'), actions: {begin}},
      resource: scriptResource(script),
      context: {
        service: web,
        epoch: 1,
        deadline: Deadline.in(2_000),
        signal: new AbortController().signal,
        log: () => undefined,
      },
      action: 'start',
      argv: [script],
    });
    expect(result.kind).toBe('timed-out');
    expect(await folder.read('slow.done')).toBe('');
  });
});
