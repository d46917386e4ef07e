/** Whether DRBD may write without its other copy: who is asked, in which order, and until when. */

import {describe, expect, it} from 'vitest';
import {baseDefaults} from '../../../src/config/declare/base.ts';
import type {DrbdDisk} from '../../../src/drivers/disk/drbd/type.ts';
import type {Reply} from '../../../src/operator/control/io/session.ts';
import type {Request} from '../../../src/operator/control/types.ts';
import {CopyFence, type FenceRequest} from '../../../src/daemon/sync/copy-fence.ts';
import type {PeerPart} from '../../../src/drivers/disk/drbd/reading.ts';
import type {CopyFate} from '../../../src/base/common/copy-fate.ts';
import {resourceId} from '../../../src/base/common/ids.ts';
import type {ServiceState} from '../../../src/base/common/words.ts';
import {clusterConfig, node1} from '../../engine/rig.ts';
import {eventually} from '../../eventually.ts';
import {naming} from '../../naming.ts';

const disk: DrbdDisk = {
  ...baseDefaults,
  rid: resourceId('disk#1'),
  type: 'disk.drbd',
  name: 'r0',
  connectMs: 0,
  startMs: 1,
  stopMs: 1,
  probeMs: 1,
  place: {file: 'web.conf', line: 1},
};

interface Around {
  readonly state?: ServiceState;
  /** As DRBD has it. */
  readonly isWritten?: boolean;
  /** Answers of the engine, one for each question; the last one stays. */
  readonly proved?: readonly boolean[];
  /** What the other daemon has found; absent: it is not reached. */
  readonly mark?: CopyFate | null;
  /** What DRBD says of the host that it names. */
  readonly part?: PeerPart;
}

interface Told {
  readonly fate: unknown;
  readonly text: string;
  readonly asked: readonly string[];
  readonly errors: readonly unknown[];
}

async function fence(around: Around, change: Partial<FenceRequest> = {}): Promise<Told> {
  const {state = 'STARTED', isWritten = false, proved = [false], mark, part = 'node'} = around;
  const asked: string[] = [];
  const errors: unknown[] = [];
  const error = (...line: readonly unknown[]): void => void errors.push(line.at(-1));
  const log = {info: () => undefined, warn: () => undefined, error};
  const client = {
    connected: mark !== undefined,
    forget: () => undefined,
    request: (request: Request, listener: (reply: Reply) => void) => {
      asked.push(request.op);
      listener({kind: 'end', exit: 0, text: 'as told', data: {fate: mark}});
    },
  };
  const copies = new CopyFence({
    node: node1,
    log,
    registry: {
      outdateCopy: async () => ({fate: null, detail: ''}),
      copyPart: async () => part,
      isCopyWritten: async () => isWritten,
    },
    config: () => clusterConfig({service: {resources: [disk]}}),
    stateOf: () => state,
    peer: () => client,
    command: async ({verb}) => {
      const isProved = proved[Math.min(asked.length, proved.length - 1)] === true;
      asked.push(verb);
      return {exit: isProved ? 0 : 106, text: isProved ? 'it is off' : 'silent', askNode: null};
    },
  });
  const base = {v: 1, id: 1, node: null, actor: '', op: 'fence-copy'} as const;
  const end = Promise.withResolvers<Extract<Reply, {readonly kind: 'end'}>>();
  const reply = (line: Reply): void => {
    if (line.kind === 'end') end.resolve(line);
  };
  const request: FenceRequest = {...base, disk: 'r0', peers: ['NODE2.example.com'], ...change};
  void copies.serve(request, {reply, onGone: () => undefined}, null);
  const {data, text} = await end.promise;
  return {fate: (data as {fate: unknown}).fate, text, asked, errors};
}

describe('a copy that was cut off', () => {
  it('is looked at once more when DRBD has its answer, and not before', async () => {
    const {asked} = await fence({mark: 'outdated'});
    expect(asked).toEqual(['vouch', 'outdate-copy']);
    await eventually(() => expect(asked).toEqual(['vouch', 'outdate-copy', 'probe']));
  });

  it('needs no mark where its node is proved to be out', async () => {
    expect(await fence({proved: [true], mark: 'outdated'})).toMatchObject({
      fate: 'off',
      text: naming('r0', 'node2'),
      asked: ['vouch'],
    });
  });

  it.each<[CopyFate]>([['outdated'], ['inconsistent'], ['primary']])(
    'is %s where the other daemon has found it so',
    async (mark) => {
      expect(await fence({mark})).toMatchObject({fate: mark, asked: ['vouch', 'outdate-copy']});
    },
  );

  it('is an error where the other node is writing, because this node gives way', async () => {
    const {text, errors} = await fence({mark: 'primary'});
    expect(text).toMatchSnapshot();
    expect(errors).toEqual([text]);
    expect((await fence({mark: 'outdated'})).errors).toEqual([]);
  });

  it('is waited for while writing is frozen', async () => {
    const told = await fence({proved: [false, false, true]});
    expect(told).toMatchObject({fate: 'off', asked: ['vouch', 'vouch', 'vouch']});
  });

  it('holds up a promotion by itself, and nobody marks a copy for it', async () => {
    const told = await fence({state: 'STOPPED', mark: 'outdated'});
    expect(told).toMatchObject({fate: null, asked: ['vouch']});
    expect(told.text).toMatchSnapshot();
  });

  it('is marked also for a daemon that does not know yet what runs', async () => {
    const told = await fence({state: 'UNKNOWN', isWritten: true, mark: 'outdated'});
    expect(told).toMatchObject({fate: 'outdated', asked: ['vouch', 'outdate-copy']});
    const passive = await fence({state: 'UNKNOWN', proved: [false, true], mark: 'outdated'});
    expect(passive).toMatchObject({fate: 'off', asked: ['vouch', 'vouch']});
  });

  it('needs nobody where no node of the service had it', async () => {
    const tie = await fence({part: 'client'}, {peers: ['tie']});
    expect(tie).toMatchObject({fate: 'outdated', asked: []});
    expect(tie.text).toMatchSnapshot();
    const third = await fence({part: 'replica'}, {peers: ['node3']});
    expect(third.fate).toBe('outdated');
    expect(third.text).toMatchSnapshot();
  });

  it('is not known where the resource or its node is none of ours', async () => {
    expect((await fence({}, {disk: 'r9'})).text).toMatchSnapshot();
    expect((await fence({}, {peers: ['node3']})).text).toMatchSnapshot();
    expect((await fence({proved: [true]}, {peers: []})).fate).toBe('off');
  });
});
