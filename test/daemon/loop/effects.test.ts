import {beforeEach, describe, expect, test} from 'vitest';
import {dropEffect, performEffect} from '../../../src/daemon/loop/effects.ts';
import {createLog} from '../../../src/daemon/log/log.ts';
import {Orders} from '../../../src/daemon/loop/waiting-clients.ts';
import {linkId, nodeName, serviceName} from '../../../src/base/common/ids.ts';
import type {EffectPorts} from '../../../src/daemon/loop/effects.ts';
import type {OutwardEffect} from '../../../src/daemon/loop/executor.ts';
import type {ServiceConfig} from '../../../src/config/types.ts';
import {eventually} from '../../eventually.ts';

const web = serviceName('web');
const cause = {reason: 'operator-order', detail: 'why'} as const;
const full = {code: 'HA_STORAGE_FULL', message: 'no space'} as const;
const plan = (kind: 'start' | 'stop'): OutwardEffect => ({
  type: 'run-plan',
  plan: {
    id: `web/1/${kind}/1`,
    service: web,
    kind,
    epoch: 1,
    steps: [],
    others: [],
    whole: true,
    within: false,
    budgetMs: 0,
  },
});

let done: string[] = [];
let ports: EffectPorts;
beforeEach(() => {
  done = [];
  const orders = new Orders();
  orders.open({
    progress: (text) => done.push(`progress ${text}`),
    end: (answer) => done.push(`end ${answer.exit} ${answer.text}`),
  });
  ports = {
    log: createLog({
      level: 'info',
      node: 'n',
      out: {write: (line) => void done.push(`log ${String(JSON.parse(line).level)}`)},
      place: 'file',
      format: () => 'json' as const,
    }),
    orders,
    runner: {
      run: ({id}) => void done.push(`run ${id}`),
      abort: (id) => done.push(`abort ${id}`) > 0,
      probe: () => Promise.reject(new Error('not asked here')),
      ready: () => Promise.reject(new Error('not asked here')),
      giveRecord: () => undefined,
      isQuiet: () => true,
      counts: () => ({running: 0, waiting: 0}),
      lookAhead: () => undefined,
      hold: () => () => undefined,
      close: () => Promise.resolve(),
    },
    media: {
      send: (link) => void done.push(`send ${link}`),
      sendBeside: () => undefined,
      openBeside: () => undefined,
      learn: (link, node, address) => void done.push(`learn ${link} ${node} ${address}`),
      writeSlot: (disk) => void done.push(`slot ${disk}`),
      readSlots: (disk) => void done.push(`read ${disk}`),
    },
    watchdog: {
      arm: ({device}) => void done.push(`arm ${device}`),
      feed: (untilMs) => void done.push(`feed ${untilMs}`),
      release: () => void done.push('release'),
    },
    adopt: () => undefined,
    expectStart: () => undefined,
    runCommand: () => undefined,
    tryTransfers: () => undefined,
    poolers: () => undefined,
    useConfig: () => undefined,
    guard: {order: () => undefined},
    fencer: {
      begin: (order) => void done.push(`fence ${order.node} ${order.attempt}`),
      hear: ({word}) => void done.push(word),
      switchOn: (target, level) => void done.push(`on ${target} ${level}`),
      look: (target, attempt, level) => void done.push(`look ${target} ${attempt} ${level}`),
    },
    selfFence: (method) => void done.push(`fence ${method}`),
    service: () => ({}) as ServiceConfig,
    give: (input) => void done.push(`give ${JSON.stringify(input)}`),
    drain: () => void done.push('drain'),
    exit: (code) => void done.push(`exit ${code}`),
    changed: () => undefined,
  };
});

describe('an effect', () => {
  test.each<[OutwardEffect, readonly string[]]>([
    [{type: 'send', link: linkId('hb#1'), bytes: new Uint8Array()}, ['send hb#1']],
    [
      {type: 'learn-address', link: linkId('hb#1'), node: nodeName('node2'), address: '127.0.0.2'},
      ['learn hb#1 node2 127.0.0.2'],
    ],
    [plan('start'), ['run web/1/start/1']],
    [{type: 'abort-plan', plan: 'p', service: web}, ['abort p']],
    [{type: 'drain'}, ['drain']],
    [{type: 'progress', id: 1, text: 'half'}, ['progress half']],
    [{type: 'reply', id: 1, answer: {exit: 0, text: 'ok', askNode: null}}, ['end 0 ok']],
    [{type: 'exit', code: 0}, ['exit 0']],
    [{type: 'notice', level: 'alarm', service: web, cause}, ['log error']],
    [{type: 'self-fence', cause, method: 'sysrq'}, ['log error', 'fence sysrq']],
    [{type: 'fence', node: nodeName('node2'), attempt: 3}, ['fence node2 3']],
    [{type: 'fence-word', node: nodeName('node2'), attempt: 3, word: 'stop'}, ['stop']],
    [{type: 'look-power', node: nodeName('node2'), attempt: 3, level: 2}, ['look node2 3 2']],
    [{type: 'switch-on', node: nodeName('node2'), level: 2}, ['on node2 2']],
    [{type: 'feed-watchdog', untilMs: 7}, ['feed 7']],
    [{type: 'release-watchdog'}, ['release']],
  ])('%j is carried out', (effect, expected) => {
    performEffect(effect, ports);
    expect(done).toEqual(expected);
  });
});

describe('without its record, an effect', () => {
  test('that starts something is not carried out, and the engine hears so', () => {
    dropEffect(plan('start'), full, ports);
    expect(done).toMatchSnapshot();
  });

  test('that switches a node off is not carried out, and the engine hears that it failed', () => {
    dropEffect({type: 'fence', node: nodeName('node2'), attempt: 3}, full, ports);
    expect(done).toMatchSnapshot();
  });

  test('that stops something is carried out all the same', () => {
    dropEffect(plan('stop'), full, ports);
    dropEffect({type: 'abort-plan', plan: 'p', service: web}, full, ports);
    expect(done).toEqual(['run web/1/stop/1', 'abort p']);
  });

  test('that ends the process, or wakes the engine, is carried out', () => {
    dropEffect({type: 'drain'}, full, ports);
    dropEffect({type: 'exit', code: 0}, full, ports);
    expect(done).toEqual(['drain', 'exit 0']);
  });

  test('that answers somebody says what is in force, and that a restart forgets it', () => {
    const answer = {exit: 0, text: 'web is frozen', askNode: null};
    dropEffect({type: 'reply', id: 1, answer}, {...full, hint: 'Free some space.'}, ports);
    expect(done).toMatchSnapshot();
  });

  test.each([
    ['a refusal', {exit: 6, text: 'web is frozen'}, undefined, 'end 6 web is frozen'],
    ['what names the cause', {exit: 1, text: 'not: no space'}, undefined, 'end 1 not: no space'],
    ['what nobody could forget', {exit: 0, text: 'checking web'}, 'same', 'end 0 checking web'],
    [
      'a yes that must be written first',
      {exit: 0, text: 'node2 is out'},
      'refuse',
      'end 1 refused, because the command could not be recorded: no space',
    ],
  ] as const)('%s is answered as it is meant', (_name, said, unrecorded, expected) => {
    const reply = {type: 'reply', id: 1, answer: {...said, askNode: null}} as const;
    dropEffect(unrecorded === undefined ? reply : {...reply, unrecorded}, full, ports);
    expect(done).toEqual([expected]);
  });

  test('that speaks to the peers is left to the next beat', () => {
    dropEffect({type: 'send', link: linkId('hb#1'), bytes: new Uint8Array()}, full, ports);
    expect(done).toEqual([]);
  });

  test('that tells an address is carried out, because it does not come again', () => {
    const where = {link: linkId('hb#1'), node: nodeName('node2'), address: '127.0.0.2'};
    dropEffect({type: 'learn-address', ...where}, full, ports);
    expect(done).toEqual(['learn hb#1 node2 127.0.0.2']);
  });
});

describe('an effect whose port throws', () => {
  const throwing = (): never => {
    throw new Error('broken');
  };

  test('leaves no service waiting for a watchdog', () => {
    const watchdog = {...ports.watchdog, arm: throwing};
    const config = {
      device: '/dev/watchdog',
      timeoutMs: 5_000,
      mode: 'automatic',
      assume: 'nothing',
      selfFence: 'exit',
      place: {file: 'cluster.conf', line: 1},
    } as const;
    performEffect({type: 'arm-watchdog', config}, {...ports, watchdog});
    expect(done).toEqual([
      'give {"type":"watchdog","report":{"state":"failed",' +
        '"detail":"the effect arm-watchdog failed: broken"}}',
    ]);
  });

  test('lets no watchdog count on that nobody feeds any more', async () => {
    const calls = [throwing, throwing, () => ports.watchdog.release()];
    const watchdog = {...ports.watchdog, release: () => calls.shift()!()};
    performEffect({type: 'release-watchdog'}, {...ports, watchdog});
    expect(done).toEqual([]);
    await eventually(() => expect(done).toEqual(['release']));
  });
});
