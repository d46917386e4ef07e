/** `ha report --platform` against the emulators of 3PAR, Solutions Enabler and DRBD. */

import {mkdirSync, writeFileSync} from 'node:fs';
import {basename, join} from 'node:path';
import {fileURLToPath} from 'node:url';
import {describe, expect, test} from 'vitest';
import {shareable} from '../../src/tools/selftest/report-platform.ts';
import type {ArrayConfig} from '../../src/drivers/array/config/array.ts';
import {nodeName} from '../../src/base/common/ids.ts';
import {configuredTrials} from '../../src/tools/selftest/configured.ts';
import {thisHost, tryOne, type Host, type Tried} from '../../src/tools/selftest/trial.ts';
import {Place} from '../cli/cli.ts';
import {runCommand} from '../cluster/harness/command.ts';
import {accept, twoLinks} from '../config/support.ts';
import {drbdsetup} from '../emulators/drbd/drbdsetup.ts';
import {Kernels} from '../emulators/drbd/kernel.ts';
import {Bench} from '../emulators/threepar/bench.ts';
import {setLinks} from '../emulators/threepar/state.ts';
import {naming} from '../naming.ts';
import {quickNode} from '../quick-node.ts';

interface Printed {
  readonly code: number | null;
  readonly stdout: string;
  readonly stderr: string;
}

const declared = ['array1', 'array2']
  .map((name) => `[array#${name}]\ntype = hp3par\nmethod = cli\npwf = /etc/ha/pwf\n`)
  .join('');

/** Tries the one resource of a service on node1. */
async function tried(
  section: string,
  host: Host,
  {root = '', arrays = []}: {readonly root?: string; readonly arrays?: readonly ArrayConfig[]} = {},
): Promise<Tried> {
  const service = `[DEFAULT]\nnodes = node1 node2\n${section}`;
  const config = accept({'cluster.conf': twoLinks + declared, 'web.conf': service});
  const trials = configuredTrials({...config, arrays}, nodeName('node1'), false, root);
  const name = `web ${/\[(.*)\]/.exec(section)![1]}`;
  return shareable(
    await tryOne(
      trials.find((one) => one.name === name)!,
      host,
    ),
  );
}

/** A machine whose programs are an emulator. `change` stands for another version of them. */
function machine(
  emulator: (argv: readonly string[]) => Promise<Printed>,
  change: readonly [string, string] = ['', ''],
): Host {
  const rest = {signal: null, durationMs: 0, began: true, ended: true, fault: ''};
  return {
    isRoot: true,
    isInstalled: async () => true,
    exists: () => true,
    async answer({argv}) {
      const {code, stdout, stderr} = await emulator(argv);
      return {kind: 'exited', code, stdout: stdout.replaceAll(...change), stderr, ...rest};
    },
  };
}

function symcli(name: string, state: object, ...before: readonly string[]) {
  const file = join(new Place().directory, 'state');
  writeFileSync(file, JSON.stringify(state));
  const emulator = fileURLToPath(new URL(`../emulators/${name}.ts`, import.meta.url));
  return ([program = '', ...words]: readonly string[]): Promise<Printed> =>
    runCommand(quickNode(emulator, file, ...before, basename(program), ...words));
}

const answersOf = ({calls}: Tried): string => calls.map(({answer}) => answer).join('\n');

describe('a 3PAR', () => {
  const section =
    '[sync#1]\ntype = hp3par\nmode = async\nrcg = MYRCG\narray = array1\narray@node2 = array2\n';
  const ask = (array: ArrayConfig): Promise<Tried> =>
    tried(section, {...thisHost, isRoot: true}, {arrays: [array]});

  test('is only read, and its lost links are no difference', async () => {
    const bench = new Bench();
    bench.change((state) => setLinks(state, 'down'));
    const found = naming('Primary', 'split');
    expect(await ask(bench.byProgram('array1'))).toMatchObject({result: 'as-expected', found});
    expect(bench.read().log).toEqual(['array1: showrcopy groups', 'array1: showrcopy links']);
  });

  test.each([
    ['showrcopy groups', 'MYRCG,array2,Started,Leader,Sync,\n ,v,1,v,2,Synced,NA\n'],
    ['showrcopy links', 'array2,0:2:4,20240002AC00992B,Degraded,\n'],
  ])('differs with a new word in %s, and its answer is shown', async (begins, text) => {
    const bench = new Bench();
    bench.change((state) => void (state.garbage = {begins, text}));
    const one = await ask(bench.byProgram('array1'));
    expect([one.result, one.calls.at(-1)?.answer]).toEqual(['differs', text.trimEnd()]);
  });

  test('is not tried before its host key is saved', async () => {
    const array = new Bench().bySsh('array1', {port: 0, hostKey: ''});
    const access = {...array.access, hostKey: null};
    const found = naming('ha array check array1');
    expect(await ask({...array, access})).toMatchObject({result: 'not-tried', found, calls: []});
  });
});

describe.each([
  ['pairs', 'symid = 000190300001\npairs = 01234:04321\n'],
  ['a device group', 'symdg = DGCVI\nsymdevs = 000190300001:04321\n'],
])('clones of %s', (_how, keys) => {
  const section = `[sync#1]\ntype = symclone\n${keys}`;
  const changed = 'Thu Feb 25 10:20:56 2010';
  const box = {
    symid: '000190300001',
    sessions: [{source: '01234', target: '04321', state: 'Copied', changed}],
    group: {name: 'DGCVI', names: {'01234': 'DEV001', '04321': 'CLONE001'}},
    log: [],
  };

  test('are as expected, however old they are', async () => {
    const one = await tried(section, machine(symcli('symcli', box)));
    expect(one).toMatchObject({result: 'as-expected', found: naming('Copied')});
  });

  test.each([
    ['Copied', 'CopyOnAccess'],
    [changed, 'yesterday'],
  ])('differ if %s is printed as %s', async (...change) => {
    const one = await tried(section, machine(symcli('symcli', box), change));
    expect([one.result, answersOf(one)]).toEqual(['differs', naming(change[1])]);
  });
});

describe('SRDF', () => {
  const section = '[sync#1]\ntype = symsrdfs\nsymid = 000190300001\nsymdg = DG1\nrdfg = 5\n';
  const pair = {first: 'a', state: 'Suspended', writable: ['a'], arrays: ['a', 'b'], links: 'up'};

  test('is as expected while it is suspended', async () => {
    const one = await tried(section, machine(symcli('symrdf', pair, 'a')));
    expect(one).toMatchObject({result: 'as-expected', found: naming('R1', 'Suspended')});
  });

  test.each([
    ['Suspended', 'ActiveBias'],
    ['RDF1', 'RDF21'],
    ['Ready', 'RW'],
  ])('differs if %s is printed as %s', async (...change) => {
    const one = await tried(section, machine(symcli('symrdf', pair, 'a'), change));
    expect([one.result, answersOf(one)]).toEqual(['differs', naming(change[1])]);
  });
});

describe.each(['8.4.11', '9.2.8'])('DRBD %s', (version) => {
  async function ask(change?: readonly [string, string], isLoaded = true): Promise<Tried> {
    const root = new Place().directory;
    const module = `${root}/sys/module/${isLoaded ? 'drbd' : 'other'}`;
    mkdirSync(module, {recursive: true});
    writeFileSync(`${module}/version`, version);
    const kernels = new Kernels();
    kernels.isEight = version.startsWith('8');
    for (const [node, peer] of [
      ['node1', 'node2'],
      ['node2', 'node1'],
    ] as const) {
      kernels.disks.set(node, {state: 'UpToDate', alone: false});
      kernels.resources.set(node, {
        role: 'Secondary',
        attached: true,
        connection: 'Connected',
        discards: false,
        fencing: 'dont-care',
        syncLeft: 0,
        minor: 0,
        peer,
        peerDisk: 'DUnknown',
        frozen: false,
      });
    }
    const emulator = async (argv: readonly string[]): Promise<Printed> => {
      const {code, text} = await drbdsetup(kernels, 'node1', argv.slice(1));
      return code === 0 ? {code, stdout: text, stderr: ''} : {code, stdout: '', stderr: text};
    };
    return tried('[disk#1]\ntype = drbd\nres = r0\n', machine(emulator, change), {root});
  }

  test('is as expected', async () => {
    expect(await ask()).toMatchObject({result: 'as-expected', found: naming('r0 Secondary')});
  });

  test.each([
    ['UpToDate', 'Current'],
    ['Secondary', 'Follower'],
    ['r0', 'other'],
  ])('differs if %s is printed as %s', async (...change) => {
    const one = await ask(change);
    expect([one.result, answersOf(one)]).toEqual(['differs', naming(change[1])]);
  });

  test('is not tried without its module', async () => {
    expect(await ask(undefined, false)).toMatchObject({result: 'not-tried', calls: []});
  });
});
