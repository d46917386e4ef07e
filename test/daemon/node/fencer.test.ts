/** The daemon's calls of real programs that switch a node off, or say whether it has power. */

import {afterAll, beforeAll, describe, expect, test} from 'vitest';
import type {FenceConfig} from '../../../src/config/types.ts';
import {Fencer} from '../../../src/daemon/node/fencer.ts';
import type {Input} from '../../../src/engine/index.ts';
import {nodeName} from '../../../src/base/common/ids.ts';
import {makeFolder, type Folder} from '../../drivers/scripts.ts';
import {eventually} from '../../eventually.ts';
import {naming} from '../../naming.ts';
import {fenceCode} from '../../../src/daemon/process/optional-code.ts';

await fenceCode.load();

const node = nodeName('node2');
let folder: Folder;
beforeAll(async () => {
  folder = await makeFolder();
});
afterAll(() => folder.remove());

async function fencer(status: string, verified = true) {
  const given: Input[] = [];
  const tried: Input[] = [];
  const off = [await folder.script('off', 'exit 0')];
  const fence: FenceConfig = {
    node,
    level: 1,
    method: {
      kind: 'command',
      off,
      status: verified ? [await folder.script('status', status)] : null,
    },
    action: 'off',
    timeoutMs: 60_000,
    retries: 0,
    delayMs: null,
    place: {file: 'cluster.conf', line: 1},
  };
  const give = (input: Input): void =>
    void (input.type === 'fence-tried' ? tried : given).push(input);
  const fences = [fence];
  return {
    given,
    tried,
    fences,
    fencer: new Fencer({config: () => ({fences}), log: () => {}, give}),
  };
}

test('a look is answered with its number', async () => {
  const {given, fencer: own} = await fencer('exit 2');
  own.look(node, 7, 1);
  const answer = {type: 'power', node, attempt: 7, state: 'off', detail: naming('exit code 2')};
  await eventually(() => expect(given).toEqual([answer]));
});

test('a device without a status is not called', async () => {
  const {given, fencer: own} = await fencer('', false);
  own.look(node, 1, 1);
  await eventually(() => expect(given).toMatchObject([{type: 'power', state: 'unknown'}]));
});

test('a look that hangs does not hold up the shot', async () => {
  const first = `${folder.path}/first`;
  const known = `[ -e ${folder.path}/known ] || { : >${folder.path}/known; exit 0; }`;
  const hung = `${known}; [ -e ${first} ] && exit 2; echo asked >${first}; exec sleep 50`;
  const {given, fencer: own} = await fencer(hung);
  own.look(node, 0, 1);
  await eventually(() => expect(given).toMatchObject([{type: 'power', state: 'on'}]));
  own.look(node, 1, 1);
  await eventually(async () => expect(await folder.read('first')).toBe('asked\n'));
  own.begin({node, attempt: 3});
  await eventually(() => expect(given).toHaveLength(3));
  expect(given).toContainEqual(
    expect.objectContaining({type: 'power', attempt: 1, state: 'unknown'}),
  );
  expect(given).toContainEqual(
    expect.objectContaining({type: 'fence-result', report: expect.objectContaining({off: true})}),
  );
});

test('a look at a further level makes its "off" count later', async () => {
  const {given, fences, fencer: own} = await fencer('exit 1');
  const off = [await folder.script('outlet-off', 'exit 0')];
  const outlet = await folder.script('outlet', `[ -e ${folder.path}/cut ] && exit 2; exit 0`);
  fences.push({...fences[0]!, level: 2, method: {kind: 'command', off, status: [outlet]}});
  own.look(node, 1, 2);
  await eventually(() => expect(given).toMatchObject([{type: 'power', state: 'on'}]));
  await folder.file('cut', '', 0o600);
  own.begin({node, attempt: 2});
  await eventually(() =>
    expect(given[1]).toMatchObject({type: 'fence-result', report: {off: true, level: 2}}),
  );
});

test('"off" counts where the device said "on" in an earlier life of the daemon', async () => {
  const {given, fencer: own} = await fencer('exit 2');
  own.begin({node, attempt: 1});
  await eventually(() =>
    expect(given).toMatchObject([{type: 'fence-result', report: {off: false}}]),
  );
  own.begin({node, attempt: 2, known: true});
  await eventually(() => expect(given[1]).toMatchObject({report: {off: true}}));
});

test('each try that fails is told with the words of the device', async () => {
  const {given, tried, fences, fencer: own} = await fencer('echo login refused >&2; exit 1');
  fences[0] = {...fences[0]!, retries: 1};
  own.begin({node, attempt: 1});
  await eventually(() => expect(given).toMatchObject([{type: 'fence-result'}]));
  const told = {type: 'fence-tried', node, level: 1, detail: naming('login refused')};
  expect(tried).toEqual([told, told]);
});

test('a shot that throws has an end, and it proves nothing', async () => {
  const given: Input[] = [];
  const config = (): never => {
    throw new Error('it is broken');
  };
  const own = new Fencer({config, log: () => {}, give: (input) => void given.push(input)});
  own.begin({node, attempt: 4});
  own.look(node, 5, 1);
  await eventually(() => expect(given).toHaveLength(2));
  expect(given).toEqual([
    {
      type: 'fence-result',
      node,
      attempt: 4,
      report: {
        off: false,
        level: null,
        detail: naming('node2', 'failed', 'it is broken'),
        durationMs: expect.any(Number),
      },
    },
    {type: 'power', node, attempt: 5, state: 'unknown', detail: naming('it is broken')},
  ]);
});

test('a level that throws leaves the node to the next one', async () => {
  const {
    given,
    fences,
    fencer: own,
  } = await fencer(`[ -e ${folder.path}/seen ] && exit 2; : >${folder.path}/seen`);
  const broken = {...fences[0]!};
  Object.defineProperty(broken, 'method', {
    get: () => {
      throw new Error('it is broken');
    },
  });
  fences.unshift(broken);
  fences[1] = {...fences[1]!, level: 2};
  own.begin({node, attempt: 1});
  await eventually(() =>
    expect(given).toMatchObject([{type: 'fence-result', report: {off: true, level: 2}}]),
  );
});

describe('a fencing that looks again', () => {
  /** An agent whose `off` does what `off` says. The node is off while the file `dark` exists. */
  async function begun(name: string, off: string, more: {readonly justOn?: number} = {}) {
    const made = await fencer('');
    const actions = ['on', 'off', 'reboot', 'status']
      .map((one) => `<action name="${one}"/>`)
      .join('');
    const agent = await folder.script(
      name,
      `cd ${folder.path}; dark=${name}.dark
[ "$(sed -n 's/^action=//p')" = metadata ] &&
  exec echo '<resource-agent><actions>${actions}</actions></resource-agent>'
echo $HA_ACTION >>${name}.calls
case $HA_ACTION in status) [ ! -e $dark ] || exit 2;; off) ${off};; esac`,
    );
    const method = {kind: 'agent', agent, parameters: new Map(), passwordFile: null} as const;
    made.fences[0] = {...made.fences[0]!, method, retries: 2};
    made.fencer.begin({node, attempt: 1, known: true, rechecks: {trusted: [], ...more}});
    await eventually(() => expect(made.given).toMatchObject([{type: 'fence-ready', level: 1}]));
    const say = (word: 'go' | 'stop'): void => made.fencer.hear({node, attempt: 1, word});
    const calls = async () => (await folder.read(`${name}.calls`)).trim().split('\n');
    const ends = (isOff: boolean) =>
      eventually(() => expect(made.given.slice(1)).toMatchObject([{report: {off: isOff}}]));
    return {say, calls, ends, made};
  }

  test('sends off only after the word of the engine', async () => {
    const {say, calls, ends} = await begun('permitted', ': >$dark');
    expect(await calls()).toEqual(['status']);
    say('go');
    await ends(true);
    expect(await calls()).toEqual(['status', 'off', 'status']);
  });

  test('does not ask a device that has just answered, but still waits for the engine', async () => {
    const {say, calls, ends} = await begun('fresh', ': >$dark', {justOn: 1});
    expect(await calls()).not.toContain('off');
    say('go');
    await ends(true);
    expect(await calls()).toEqual(['off', 'status']);
  });

  test('asks that device before a second try', async () => {
    const {say, calls, made} = await begun('retried', 'exit 1', {justOn: 1});
    say('go');
    const readies = () => made.given.filter(({type}) => type === 'fence-ready');
    await eventually(() => expect(readies()).toHaveLength(2));
    expect(await calls()).toEqual(['off', 'status']);
    say('stop');
    made.fencer.close();
  });

  test('sends none once it is called off, and does not try again', async () => {
    const {say, calls, ends} = await begun('recalled', ': >$dark');
    say('stop');
    await ends(false);
    expect(await calls()).toEqual(['status']);
  });

  test('ends a running agent, and finds a node that goes off all the same', async () => {
    const {say, calls, ends, made} = await begun('stray', 'exec sleep 50');
    say('go');
    await eventually(async () => expect(await calls()).toContain('off'));
    say('stop');
    await eventually(async () => expect((await calls()).length).toBeGreaterThan(3));
    await folder.file('stray.dark', '', 0o600);
    await ends(true);
    made.fencer.switchOn(node, 1);
    await eventually(async () => expect((await calls()).at(-1)).toBe('on'));
  });
});
