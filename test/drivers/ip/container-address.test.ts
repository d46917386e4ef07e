/**
 * Addresses inside real containers of podman and LXC, on a bridge in a network of the test. The
 * host asks each address by ping after its start.
 */

import {afterAll, beforeAll, describe, expect, it} from 'vitest';
import {digestText} from '../../../src/base/common/hash.ts';
import {canEmulate, EmulatedHost} from '../emulated-host.ts';
import {busybox, canContain, endLxcContainer, makeLxcContainer} from '../lxc-container.ts';
import {canRunImages, makePodmanStore, runOptions, type PodmanStore} from '../podman-store.ts';
import {makeFolder, type Folder} from '../scripts.ts';
import {naming} from '../../naming.ts';

const network = [
  'ip link set lo up',
  'ip link add br0 type bridge',
  'ip addr add 192.0.2.1/24 dev br0',
  'ip link set br0 up',
  'ip link add wire0 type veth peer name wire1',
  'ip link set wire0 up',
];

/** A start waits for answers of the neighbours, which takes long on a busy machine. */
const driven = async (
  host: EmulatedHost,
  conf: string,
  ...steps: readonly string[]
): Promise<readonly string[]> => {
  const answers = await host.drive(conf, {deadlineMs: 60_000}, ...steps);
  return answers.map(({kind, state, detail}) => {
    const word = kind ?? state ?? '';
    return word === 'failed' || word === 'unknown' ? `${word}: ${detail}` : word;
  });
};

const ping = `blocking_post_start = ${busybox} ping -c 1 -w 20 192.0.2.10\n`;
const address = (lines: string): string =>
  `[ip#0]\ntype = netns\nnetns = container#0\nipname = 192.0.2.10\nnetmask = 24\n${lines}`;

describe.skipIf(!canRunImages)('an address in a container of podman', {timeout: 400_000}, () => {
  let store: PodmanStore;
  let host: EmulatedHost;

  beforeAll(async () => {
    store = await makePodmanStore();
    host = new EmulatedHost(store.folder, 'node1', {...store.emulation, network});
  }, 120_000);

  afterAll(async () => {
    await store.remove();
  }, 120_000);

  const pause = `[container#0]\nimage = box:1\nrun_args = ${runOptions}\ncommand = sleep 1000\n`;

  it('ends with its container for the guard, unless that stays', async () => {
    const isWhole = async (lines: string) => {
      const [told] = await host.drive(
        `${pause}${lines}${address('ipdev = br0\n')}`,
        {},
        'killTarget ip#0',
      );
      return told?.killTarget?.isWhole;
    };
    expect([await isWhole(''), await isWhole('standby = yes\n')]).toEqual([true, false]);
  });

  it('is on an interface that a start makes and a stop removes', async () => {
    const conf = `${pause}${address(`ipdev = br0\ngateway = 192.0.2.1\n${ping}`)}`;
    const story = [
      'probe ip#0',
      'start ip#0',
      'start container#0',
      'probe ip#0',
      'start ip#0',
      'start ip#0',
      'probe ip#0',
      'stop ip#0',
      'probe ip#0',
      'start ip#0',
      'stop container#0',
      'probe ip#0',
      'stop ip#0',
    ];
    expect(await driven(host, conf, ...story)).toEqual([
      'down',
      'failed: container#0 does not run',
      'done',
      'down',
      'done',
      'done',
      'up',
      'done',
      'down',
      'done',
      'done',
      'down',
      'done',
    ]);
  });

  it('is removed although the state directory is full', async () => {
    const conf = `${pause}${address('ipdev = br0\n')}`;
    const options = {deadlineMs: 60_000, unrecordedFrom: 2};
    const story = ['start container#0', 'start ip#0', 'stop ip#0', 'probe ip#0', 'start ip#0'];
    const answers = await host.drive(conf, options, ...story, 'stop container#0');
    const words = answers.map(({kind, state}) => kind ?? state);
    expect(words).toEqual(['done', 'done', 'done', 'down', 'failed', 'done']);
  });

  it('is added although an interrupted start has left its interface on the host', async () => {
    const left = `ha${digestText('ha:web/ip#0').slice(0, 10)}`;
    const add = `ip link add ${left} type veth peer name ${left}h`;
    const busy = new EmulatedHost(store.folder, 'node1', {
      ...store.emulation,
      network: [...network, add],
    });
    const conf = `${pause}${address('ipdev = br0\n')}`;
    const story = ['start container#0', 'start ip#0', 'probe ip#0', 'stop container#0'];
    expect(await driven(busy, conf, ...story)).toEqual(['done', 'done', 'up', 'done']);
  });

  it('may be over an interface that is no bridge, with a name of its own', async () => {
    const conf = `${pause}${address('ipdev = wire0\nnsdev = front0\n')}`;
    const story = [
      'start container#0',
      'start ip#0',
      'probe ip#0',
      'stop ip#0',
      'stop container#0',
    ];
    expect(await driven(host, conf, ...story)).toEqual(['done', 'done', 'up', 'done', 'done']);
  });

  it('gets the netmask of its network on the host', async () => {
    const plain = `[ip#0]\ntype = netns\nnetns = container#0\nipname = 192.0.2.10\n`;
    const conf = `${pause}${plain}ipdev = br0\n`;
    const found = await host.drive(conf, {deadlineMs: 60_000}, 'start container#0', 'start ip#0');
    expect(found.map(({kind}) => kind)).toEqual(['done', 'done']);
    expect(found[1]?.detail).toContain('192.0.2.10/24');
    const wire = `${pause}${plain}ipdev = wire0\n`;
    const [stopped, refused] = await host.drive(
      wire,
      {deadlineMs: 60_000},
      'stop ip#0',
      'start ip#0',
    );
    expect(stopped).toMatchObject({kind: 'done'});
    expect(refused).toMatchObject({kind: 'failed', code: 'absent', detail: naming('netmask')});
    expect(await driven(host, conf, 'stop container#0')).toEqual(['done']);
  });

  it('says why it can not start, and leaves no interface behind', async () => {
    const conf = `${pause}${address('ipdev = br7\nmode = bridge\n')}`;
    const wrong = address('ipdev = br0\ngateway = 198.51.100.1\n');
    const story = ['start container#0', 'start ip#0', 'probe ip#0'];
    const [, start, after] = await host.drive(conf, {deadlineMs: 60_000}, ...story);
    expect(start).toMatchObject({kind: 'failed'});
    expect(start?.detail).toMatch(/br7/);
    expect(after).toMatchObject({state: 'down'});
    const again = await host.drive(
      `${pause}${wrong}`,
      {deadlineMs: 60_000},
      'start ip#0',
      'probe ip#0',
    );
    expect(again).toMatchObject([{kind: 'failed'}, {state: 'down'}]);
    await host.drive(conf, {deadlineMs: 60_000}, 'stop container#0');
  });
});

describe.skipIf(!canEmulate || !canContain)('an address in LXC', {timeout: 400_000}, () => {
  let folder: Folder;

  beforeAll(async () => {
    folder = await makeFolder();
    await makeLxcContainer(folder.path, 'c1');
  });

  afterAll(async () => {
    await endLxcContainer(folder.path, 'c1');
    await folder.remove();
  });

  it('is reached from the host', async () => {
    const host = new EmulatedHost(folder, 'node1', {programs: {}, network});
    const container = `[container#0]\ntype = lxc\nname = c1\ncontainer_data_dir = ${folder.path}\n`;
    const conf = `${container}${address(`ipdev = br0\n${ping}`)}`;
    const story = ['probe ip#0', 'start container#0', 'start ip#0', 'probe ip#0', 'stop ip#0'];
    expect(await driven(host, conf, ...story, 'probe ip#0', 'stop container#0')).toEqual([
      'down',
      'done',
      'done',
      'up',
      'done',
      'down',
      'done',
    ]);
  });
});
