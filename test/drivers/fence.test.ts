import {afterAll, beforeAll, describe, expect, test} from 'vitest';
import {SeenOn} from '../../src/config/times/fence-seen.ts';
import type {FenceConfig, FenceMethod} from '../../src/config/types.ts';
import {fenceNode, powerOf, switchOn} from '../../src/drivers/fence/fence.ts';
import {fenceMetadata} from '../../src/base/host/fence-metadata.ts';
import {nodeName} from '../../src/base/common/ids.ts';
import {makeFolder, type Folder} from './scripts.ts';
import {naming} from '../naming.ts';

let folder: Folder;
const secret = 'S3cret!';
/** For a device that answers, however busy the machine is. */
const patientMs = 15_000;

beforeAll(async () => {
  folder = await makeFolder();
});
afterAll(() => folder.remove());

function level(method: FenceMethod, change: Partial<FenceConfig> = {}): FenceConfig {
  return {
    node: nodeName('node2'),
    level: 1,
    method,
    action: 'off',
    timeoutMs: patientMs,
    retries: 0,
    delayMs: null,
    place: {file: 'cluster.conf', line: 1},
    ...change,
  };
}

const actions = ['on', 'off', 'reboot', 'status'].map((name) => `<action name="${name}"/>`);
const powerSwitch = `<resource-agent><actions>${actions.join('')}</actions></resource-agent>`;

/**
 * An agent that says what it is, notes what else it is told, and then does what `body` says;
 * `$action` is set.
 */
async function agent(name: string, body: string, password: string | null = null) {
  const text = `input=$(cat)
action=$(echo "$input" | sed -n 's/^action=//p')
[ "$action" = metadata ] && { echo '${powerSwitch}'; exit 0; }
echo "$input" >>${folder.path}/${name}.said
${body}`;
  const path = await folder.script(name, text);
  const parameters = new Map([
    ['ip', '10.0.0.9'],
    ...(password === null ? [] : [['passwd', password]]),
  ] as [string, string][]);
  return {kind: 'agent', agent: path, parameters, passwordFile: null} as const;
}

/** Devices that have said "on" before. */
async function fence(...levels: readonly FenceConfig[]) {
  const seenOn = new SeenOn();
  for (const one of levels) seenOn.note(one, 'on');
  return fenceFirst(levels, seenOn);
}

async function fenceFirst(levels: readonly FenceConfig[], seenOn = new SeenOn()) {
  const lines: string[] = [];
  const signal = new AbortController().signal;
  const report = await fenceNode(levels, {log: (line) => lines.push(line), signal, seenOn});
  return {report, lines};
}

const obeys = '[ "$action" = status ] && exit 2; exit 0';

describe('an agent', () => {
  test('is told on its standard input, and believed when status says off', async () => {
    const method = await agent('good', obeys, secret);
    const {report, lines} = await fence(level(method));
    expect(report).toMatchObject({off: true, level: 1});
    expect(await folder.read('good.said')).toBe(
      `ip=10.0.0.9\npasswd=${secret}\naction=off\nip=10.0.0.9\npasswd=${secret}\naction=status\n`,
    );
    expect(report.detail).toMatch(/^level 1: .*good status: exit code 2 .*: off$/);
    expect(lines).toHaveLength(1);
  });

  test('that ends with 0 while the node stays on has failed', async () => {
    const method = await agent('liar', 'exit 0');
    const {report} = await fence(level(method, {timeoutMs: 3_000}));
    expect(report).toMatchObject({off: false, level: null});
    expect(report.detail).toEqual(naming('still on'));
  });

  test.each([
    ['refuses', 'echo "login failed" >&2; exit 1', /off: exit code 1 .*login failed/],
    ['does not know', '[ "$action" = status ] && exit 1; exit 0', /the node might still be on/],
    ['is killed', 'kill -KILL $$', /killed by SIGKILL/],
    ['hangs', 'exec sleep 60', /off: not finished within \d+ms/, 1_000],
    [
      'is slow',
      '[ "$action" = status ] && exit 2; sleep 0.55',
      /\(1s\) left no time for the status check/,
      1_000,
    ],
  ])('that %s has failed, and says why', async (_, body, why, timeoutMs = patientMs) => {
    const method = await agent('bad', body);
    const {report} = await fence(level(method, {timeoutMs}));
    expect(report.off).toBe(false);
    expect(report.detail).toMatch(why);
  });

  test('that is missing has failed', async () => {
    const method = {
      kind: 'agent',
      agent: 'fence_nothing',
      parameters: new Map(),
      passwordFile: null,
    } as const;
    const {report} = await fence(level(method));
    expect(report).toMatchObject({off: false});
    expect(report.detail).toContain('no such program');
  });

  test('that prints its password does not put it into a log or a report', async () => {
    const method = await agent('verbose', 'echo login with $input failed >&2; exit 1', secret);
    const {report, lines} = await fence(level(method));
    expect(report.detail).toContain('***');
    expect(`${report.detail}${lines.join('')}`).not.toContain(secret);
  });

  test('is tried again, and then the next level', async () => {
    const file = `${folder.path}/n`;
    const count = `n=$(cat ${file} 2>/dev/null || echo 0); echo $((n + 1)) >${file};`;
    const bad = await agent('first', `${count} exit 1`);
    const good = await agent('second', obeys);
    const {report, lines} = await fence(level(bad, {retries: 2}), level(good, {level: 2}));
    expect(report).toMatchObject({off: true, level: 2});
    expect(await folder.read('n')).toBe('3\n');
    expect(lines).toHaveLength(4);
    expect(report.detail).not.toContain('level 1');
  });

  test('is asked again if it fails to switch on, and its last error is told', async () => {
    const ports = {log: () => {}, signal: new AbortController().signal, seenOn: new SeenOn()};
    expect(await switchOn(level(await agent('reboot', obeys)), ports)).toBeNull();
    const stuck = await agent('stuck', 'echo jammed; exit 1');
    expect(await switchOn(level(stuck, {retries: 2}), ports)).toContain('jammed');
    expect((await folder.read('reboot.said')).match(/action=on/g)).toHaveLength(1);
    expect((await folder.read('stuck.said')).match(/action=on/g)).toHaveLength(3);
  });

  test('is ended when the daemon goes, and nothing is proved', async () => {
    const method = await agent('slow', 'sleep 60; exit 0');
    const closing = new AbortController();
    const ports = {log: () => {}, signal: closing.signal, seenOn: new SeenOn()};
    const fenced = fenceNode([level(method, {retries: 5})], ports);
    closing.abort();
    expect(await fenced).toMatchObject({off: false, level: null});
  });
});

describe('an agent that sleeps after its off command', () => {
  const sleeps = (status: number, seconds: number): string =>
    `[ "$action" = status ] && exit ${status}; sleep ${seconds}; echo woke=1 >>$0.said`;

  test('is not waited for if it is an IPMI agent and the device reports "off"', async () => {
    const {report} = await fence(level(await agent('fence_ipmilan', sleeps(2, 60))));
    expect(report).toMatchObject({off: true, level: 1});
    expect(report.detail).toEqual(naming('status', 'exit code 2'));
  });

  test.each([
    ['fence_idrac', 0],
    ['fence_imm', 1],
  ])('proves nothing while the status of %s exits with %i', async (name, status) => {
    const {report} = await fence(level(await agent(name, sleeps(status, 1)), {timeoutMs: 3_000}));
    expect(report.off).toBe(false);
  });

  test.each([
    ['fence_emerson', []],
    ['fence_ilo4', [['power_wait', '1']]],
  ] as const)('is left alone if it is %s with the parameters %j', async (name, written) => {
    const method = {...(await agent(name, sleeps(2, 1))), parameters: new Map(written)};
    expect((await fence(level(method))).report.off).toBe(true);
    const said = await folder.read(`${name}.said`);
    expect(said.match(/action=\w+|woke/g)).toEqual(['action=off', 'woke', 'action=status']);
  });
});

describe('a device that has not said "on" of the node', () => {
  const power = (name: string): string => `${folder.path}/${name}.power`;
  /** A switch whose state is a file; without one it says "off" of everything. */
  const switched = (name: string): string => `case "$action" in
status) [ "$(cat ${power(name)} 2>/dev/null)" = on ] && exit 0; exit 2;;
*) echo "$action" >${power(name)}; exit 0;;
esac`;

  test('proves nothing by "off", is ordered nothing, and the next level is tried', async () => {
    const stranger = level(await agent('stranger', obeys, secret));
    const {report} = await fenceFirst([stranger]);
    expect(report).toMatchObject({off: false, level: null});
    expect(report.detail).toMatch(
      /never reported node2 as on.*ha confirm-dead node2 --i-have-checked$/,
    );
    expect(await folder.read('stranger.said')).not.toContain('action=off');

    await folder.file('second-level.power', 'on\n', 0o600);
    const method = await agent('second-level', switched('second-level'));
    const both = await fenceFirst([stranger, level(method, {level: 2})]);
    expect(both.report).toMatchObject({off: true, level: 2});
  });

  test('is believed once it says so right before the shot, and after a look', async () => {
    await folder.file('known.power', 'on\n', 0o600);
    const known = level(await agent('known', switched('known')));
    const seenOn = new SeenOn();
    const signal = new AbortController().signal;
    expect(await powerOf(known, {log: () => {}, signal, seenOn})).toMatchObject({state: 'on'});
    // The node loses its power by itself.
    await folder.file('known.power', 'off\n', 0o600);
    expect((await fenceFirst([known], seenOn)).report.off).toBe(true);
    expect((await fenceFirst([known])).report.off).toBe(false);
    await folder.file('known.power', 'on\n', 0o600);
    expect((await fenceFirst([known])).report.off).toBe(true);
  });

  test('that can not be asked proves nothing either', async () => {
    const {report} = await fenceFirst([level(await agent('mute', 'exit 1'))]);
    expect(report.detail).toEqual(naming('node2', 'on or off', 'not control'));
  });
});

describe('an agent whose word is no proof', () => {
  const says = (text: string): string => `echo '${text}'`;
  const admits = '<action name="on" automatic="1"/><action name="off"/><action name="status"/>';
  const cutting = `<resource-agent><actions>${admits}</actions></resource-agent>`;

  test.each([
    ['cuts off from the disks', says(cutting), /continues to run/],
    ['has no status', says(powerSwitch.replace('status', 'list')), /no action that reports/],
    ['says nothing', ':', /returned invalid metadata: expected <resource-agent>, found none/],
    ['speaks beside', `${says(powerSwitch)} >&2`, /output, only on standard error/],
    ['breaks off', says(powerSwitch.slice(0, 60)), /returned invalid metadata: /],
    ['floods', 'yes "<resource-agent>" | head -c 2000000', /returned invalid metadata: /],
    ['hangs', 'exec sleep 60', /no metadata: the query timed out/],
    ['fails', 'echo "no module" >&2; exit 7', /ended with exit code 7 \("no module"\)/],
  ])('because it %s is not told to do anything', async (what, body, why) => {
    const name = what.replaceAll(' ', '-');
    const script = `echo called >>${folder.path}/${name}.calls
grep -q action=metadata || { echo ordered >>${folder.path}/${name}.calls; exit 2; }
${body}`;
    const path = await folder.script(name, script);
    const method = {kind: 'agent', agent: path, parameters: new Map(), passwordFile: null} as const;
    const timeoutMs = what === 'hangs' ? 2_000 : patientMs;
    const {report} = await fence(level(method, {timeoutMs}));
    expect(report).toMatchObject({off: false, level: null});
    expect(report.detail).toMatch(why);
    expect(await folder.read(`${name}.calls`)).toBe('called\n');
  });
});

test('an agent that starts slowly on a busy node may use the whole timeout', async () => {
  const script = `grep -q action=metadata && { sleep 11; echo '${powerSwitch}'; exit 0; }
action=$HA_ACTION; ${obeys}`;
  const path = await folder.script('slow', script);
  const method = {kind: 'agent', agent: path, parameters: new Map(), passwordFile: null} as const;
  const {report} = await fence(level(method, {timeoutMs: 50_000}));
  expect(report).toMatchObject({off: true, level: 1});
}, 60_000);

test('what an agent is, is asked once, and again after its file was changed', async () => {
  const calls = `echo asked >>${folder.path}/asked.calls`;
  const text = (more: string): string => `grep -q action=metadata || exit 2
${calls}; echo '${powerSwitch}'${more}`;
  const ask = async (more: string) => {
    const path = await folder.script('asked', text(more));
    await fenceMetadata(path, {deadlineMs: 15_000});
    return fenceMetadata(path, {deadlineMs: 15_000});
  };
  expect((await ask('')).ok).toBe(true);
  expect(await folder.read('asked.calls')).toBe('asked\n');
  expect((await ask(' # changed')).ok).toBe(true);
  expect(await folder.read('asked.calls')).toBe('asked\nasked\n');
});

describe('a password file', () => {
  const using = async (path: string) => {
    const method = await agent('filed', obeys);
    return fence(level({...method, passwordFile: path}));
  };

  test('is read at every use, and its first line is the password', async () => {
    const path = await folder.file('bmc', `${secret}\nmore\n`, 0o600);
    expect((await using(path)).report.off).toBe(true);
    expect(await folder.read('filed.said')).toContain(`password=${secret}\naction=off`);
  });

  test.each([
    ['missing', null, 0o600, /ENOENT/],
    ['that others can read', secret, 0o640, /others can read it/],
    ['that is empty', '', 0o600, /first line is empty/],
  ])('%s fails the level before anything is called', async (name, text, mode, why) => {
    const path = `${folder.path}/${name}`;
    if (text !== null) await folder.file(name, text, mode);
    const {report} = await using(path);
    expect(report.off).toBe(false);
    expect(report.detail).toMatch(why);
  });
});

describe('a command', () => {
  const command = async (off: string, status: string | null): Promise<FenceMethod> => ({
    kind: 'command',
    off: [await folder.script('off', off), 'outlet 2'],
    status: status === null ? null : [await folder.script('status', status)],
  });

  test('gets its words and the name of the node, and is verified by its status', async () => {
    const off = `echo "$1 $HA_FENCE_NODE" >${folder.path}/off.said`;
    const {report} = await fence(level(await command(off, 'exit 2')));
    expect(report.off).toBe(true);
    expect(await folder.read('off.said')).toBe('outlet 2 node2\n');
  });

  test('is asked again while the node is still on', async () => {
    const once = `[ -e ${folder.path}/seen ] && exit 2; : >${folder.path}/seen; exit 0`;
    const {report} = await fence(level(await command('exit 0', once)));
    expect(report.off).toBe(true);
  });

  test('without a status is believed, because that is written out', async () => {
    const {report} = await fence(level(await command('exit 0', null)));
    expect(report.off).toBe(true);
    expect(report.detail).toEqual(naming('accepted', 'without', 'status check'));
    expect((await fence(level(await command('exit 1', null)))).report.off).toBe(false);
  });
});

describe('a look at the power', () => {
  const look = async (method: FenceMethod, timeoutMs = patientMs) => {
    const lines: string[] = [];
    const signal = new AbortController().signal;
    const ports = {log: (line: string) => lines.push(line), signal, seenOn: new SeenOn()};
    return {...(await powerOf(level(method, {timeoutMs}), ports)), lines};
  };

  test('asks for the status and for nothing else', async () => {
    const found = await look(await agent('looked', obeys, secret));
    expect(found.state).toBe('off');
    expect(found.lines).toEqual([
      expect.stringMatching(/^power check of node2: .*looked status: exit code 2 .*: off$/),
    ]);
    expect(await folder.read('looked.said')).toBe(`ip=10.0.0.9\npasswd=${secret}\naction=status\n`);
  });

  test.each([
    ['on', 'exit 0', 'on', 0],
    ['failed', 'exit 1', 'unknown', 1],
    ['hung', 'exec sleep 60', 'unknown', 1],
  ] as const)('of a device that is %s', async (name, body, state, lines) => {
    const timeoutMs = name === 'hung' ? 1_000 : patientMs;
    const found = await look(await agent(`look-${name}`, body), timeoutMs);
    expect([found.state, found.lines.length]).toEqual([state, lines]);
    expect(found.isLate === true).toBe(name === 'hung');
  });

  test('tells the exit code and the reason, but no secret and no hint at the usage', async () => {
    const reason = `echo 'no login with ${secret} or token=t0p' >&2`;
    const body = `${reason}; echo "Please use '-h' for usage" >&2; exit 1`;
    const {detail} = await look(await agent('look-why', body, secret));
    expect(detail).toEqual(naming('exit code 1', 'with ***', 'token=***'));
  });

  test('without the password of the device knows nothing', async () => {
    const method = await agent('look-locked', obeys);
    const found = await look({...method, passwordFile: `${folder.path}/nowhere`});
    const detail: unknown = expect.stringContaining('ENOENT');
    expect(found).toEqual({state: 'unknown', detail, lines: [detail]});
  });
});

test('without a level nothing is proved', async () => {
  expect((await fence()).report).toMatchObject({off: false, level: null});
});
