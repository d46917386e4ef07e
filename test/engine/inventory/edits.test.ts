/** A node stops what it has started, by the definition of its start, whatever is edited. */

import {describe, expect, it} from 'vitest';
import {serviceName} from '../../../src/base/common/ids.ts';
import {naming} from '../../naming.ts';
import {part} from '../resources/bench.ts';
import {app, files, ip, mount, Pair} from './hosts.ts';

const first = files({shop: ip(1, 1) + app(1, 'web')});
const restart = {verb: 'restart'};
const move = {verb: 'switch', to: null};

describe('an edit of a running service', () => {
  it.each([
    [
      'a changed script',
      ip(1, 1) + app(1, 'new'),
      '.1 new',
      ['old settings', '[ha restart shop --rid app#1]'],
    ],
    [
      'a changed address',
      ip(1, 2) + app(1, 'web'),
      '.2 web',
      ['old settings', '[ha restart shop --rid ip#1]'],
    ],
    [
      'a disabled section',
      ip(1, 1) + app(1, 'web', 'disable = yes'),
      '.1',
      ['was disabled', '[ha stop shop --rid app#1]'],
    ],
    ['a removed section', ip(1, 1), '.1', ['was removed', '[ha stop shop --rid app#1]']],
    [
      'a renumbered section',
      ip(1, 1) + app(2, 'web'),
      '.1 web',
      ['old settings', '[ha restart shop]'],
    ],
    [
      'a renumbered and edited one',
      ip(1, 1) + app(2, 'web', 'user = www'),
      '.1 web',
      ['removed', '[ha restart shop]'],
    ],
    [
      'another user',
      ip(1, 1) + app(1, 'web', 'user = www'),
      '.1 web',
      ['old settings', '[ha restart shop --rid app#1]'],
    ],
  ])('leaves all running, and the next stop ends it: %s', (_name, shop, after, words) => {
    const pair = new Pair(first).apply(files({shop}));
    expect([pair.things, pair.one.done]).toEqual(['.1 web |', []]);
    expect(pair.one.alarms).toEqual([naming('RESTART_PENDING', ...words)]);
    pair.one.type(move, 'shop');
    expect(pair.run().things).toBe(`| ${after}`);
    expect([pair.one.alarms, pair.two.alarms, pair.twice]).toEqual([[], [], new Set()]);
  });

  it('needs no restart for a timeout, or once it is undone', () => {
    const pair = new Pair(first);
    pair.apply(files({shop: ip(1, 1) + app(1, 'web', 'stop_timeout = 3s')}));
    expect(pair.one.alarms).toEqual([]);
    pair.apply(files({shop: ip(1, 1)})).apply(first);
    expect([pair.one.alarms, pair.one.done]).toEqual([[], []]);
  });

  it('starts a new section, although the service allows no restart', () => {
    const pair = new Pair(first).apply(files({shop: ip(1, 1) + ip(2, 2) + app(1, 'web')}));
    expect([pair.things, pair.one.done]).toEqual(['.1 .2 web |', ['start .2']]);
  });

  it('does not repair what was removed, nor fail for it', () => {
    const pair = new Pair(first).apply(files({shop: ip(1, 1)}));
    pair.one.up.delete('web');
    expect([pair.run().things, pair.one.done]).toEqual(['.1 |', []]);
  });

  it('uses the new definition at the restart of that resource', () => {
    const pair = new Pair(first).apply(files({shop: ip(1, 1) + app(1, 'new')}));
    pair.one.type({...restart, select: part('app#1')}, 'shop');
    expect([pair.run().one.done, pair.one.alarms]).toEqual([['stop web', 'start new'], []]);
  });

  it('uses a corrected stop command once the old one has failed', () => {
    const pair = new Pair(first);
    pair.one.failing.add('/opt/web stop');
    pair.apply(files({shop: ip(1, 1) + app(1, 'web').replace('web stop', 'web halt')}));
    pair.one.type(move, 'shop');
    expect(pair.run(90_000).things).toBe('| .1 web');
  });
});

describe('a script that is gone', () => {
  const edited = files({shop: ip(1, 1) + app(1, 'new')});

  it('has only moved if the new one finds the program', () => {
    const pair = new Pair(first);
    pair.one.gone.add('web');
    pair.one.aliases.set('new', 'web');
    pair.apply(edited);
    expect([pair.one.alarms, pair.one.done]).toEqual([[], []]);
  });

  it('else stops nothing, is an alarm, and lets no other node start', () => {
    const pair = new Pair(first);
    pair.one.gone.add('web');
    pair.apply(edited).run(30_000);
    expect(pair.one.done).toEqual([]);
    expect(pair.one.alarms).toContainEqual(naming('RESOURCE_UNKNOWN'));
    pair.one.type(move, 'shop');
    expect(pair.run().things).toBe('web |');
  });

  it('is forgotten with its removed section when an operator confirms the end', () => {
    const pair = new Pair(first);
    pair.one.gone.add('web');
    pair.apply(files({shop: ip(1, 1)}));
    pair.one.type({verb: 'clear', confirmStopped: true}, 'shop');
    expect([pair.run().one.alarms, pair.one.done]).toEqual([[], []]);
  });
});

describe('the next daemon', () => {
  const edited = files({shop: ip(1, 2)});
  const shop = serviceName('shop');

  it('has the inventory', () => {
    const pair = new Pair(first).apply(edited);
    pair.one.restart(edited);
    pair.run().one.type(restart, 'shop');
    expect(pair.run().one.done).toEqual(['stop web', 'stop .1', 'start .2']);
  });

  it.each([undefined, '[{"resource":', '[{}]'])(
    'makes one of the files that were in force, if it finds %s',
    (text) => {
      const pair = new Pair(first);
      const {inventory: _items, ...facts} = pair.one.saved.get(shop)!;
      pair.one.saved.set(shop, {...facts, ...(text && {inventory: text})});
      pair.one.restart(edited, first);
      pair.two.restart(edited, first);
      expect(pair.run().things).toBe('.1 web |');
      pair.one.type(restart, 'shop');
      expect(pair.run().things).toBe('.2 |');
    },
  );
});

describe('a section that goes to another service', () => {
  const two = (shop: string, batch: string) =>
    files({shop: ip(1, 1) + shop, batch: ip(1, 2) + batch});

  it('is stopped here before it starts there', () => {
    const pair = new Pair(two(app(1, 'web'), '')).apply(two('', app(1, 'web')));
    expect([pair.things, pair.twice]).toEqual(['.1 | .2 web', new Set()]);
    expect([pair.one.done, pair.two.done]).toEqual([['stop web'], ['start web']]);
    expect([pair.one.alarms, pair.two.alarms]).toEqual([[], []]);
  });

  it('does not start while its old node has yet to load the files', () => {
    const pair = new Pair(two(app(1, 'web'), ''));
    pair.two.desk.give({type: 'reload', config: two('', app(1, 'web'))});
    expect(pair.run().things).toBe('.1 web | .2');
  });

  it('waits for that node also if the digest of the configuration stays', () => {
    const before = two(app(1, 'a'), app(1, 'b'));
    const config = {...two(app(1, 'b'), app(1, 'a')), digest: before.digest};
    const pair = new Pair(before);
    pair.one.desk.give({type: 'reload', config});
    pair.run().one.type(restart, 'shop');
    expect([pair.run().things, pair.one.answers]).toEqual(['.1 a | .2 b', [naming('ha apply')]]);
    pair.one.desk.give({type: 'reload', config: before});
    pair.run().one.type(restart, 'shop');
    expect(pair.run().one.done.at(-1)).toBe('start a');
  });

  it('is adopted if that service runs on the same node', () => {
    const pair = new Pair(two(app(1, 'web'), ''));
    pair.two.type(move, 'batch');
    pair.run().apply(two('', app(1, 'web')));
    expect([pair.things, pair.one.done]).toEqual(['.1 .2 web |', ['start .2']]);
    pair.one.type(move, 'shop');
    expect(pair.run().things).toBe('.2 web | .1');
  });

  it('stays if it is storage, and the other service neither starts it nor is stopped', () => {
    const pair = new Pair(two(mount(1), '')).apply(two('', mount(1)));
    expect(pair.things).toBe('.1 mount | .2');
    expect(pair.one.alarms).toEqual([naming('fs#1', 'batch', '[ha restart shop]')]);
    pair.two.type(restart, 'batch');
    pair.two.type(move, 'batch');
    expect(pair.run().two.answers).toEqual([naming('part of shop'), naming('part of shop')]);
    pair.one.type(restart, 'shop');
    expect([pair.run().things, pair.twice]).toEqual(['.1 | .2 mount', new Set()]);
  });

  it('is still held after a restart of the daemon that waits, until its node is off', () => {
    const moved = two('', mount(1));
    const strict = {...moved, services: moved.services.filter(({name}) => name === 'batch')};
    const pair = new Pair(two(mount(1), '')).apply(strict);
    pair.one.isHeard = false;
    pair.two.restart(strict);
    expect(pair.run(60_000).two.things).toBe('.2');
    pair.two.desk.command({verb: 'confirm-dead', node: pair.one.desk.engine.node});
    expect(pair.run().two.things).toBe('.2 mount');
  });

  it('is not taken for a second copy when two services exchange their addresses', () => {
    const pair = new Pair(files({shop: ip(1, 1), batch: ip(1, 2)}));
    pair.apply(files({shop: ip(1, 2), batch: ip(1, 1)})).run();
    expect([pair.things, pair.one.done, pair.two.done]).toEqual(['.1 | .2', [], []]);
    expect(pair.one.alarms).toEqual([naming('batch', '[ha stop shop]')]);
    pair.one.type({verb: 'stop'}, 'shop');
    pair.run().two.type(restart, 'batch');
    expect([pair.run().things, pair.twice]).toEqual(['| .1 .2', new Set()]);
  });

  const keyed = (rid: number, key: string): string => app(rid, 'ctl', `environment = KEY=${key}`);

  it('is known by its variables, if one script serves several', () => {
    const pair = new Pair(two(keyed(1, 'a') + keyed(2, 'b'), keyed(1, 'c')));
    pair.apply(two(keyed(1, 'a') + keyed(2, 'c'), keyed(1, 'b')));
    pair.one.type(restart, 'shop');
    expect([pair.run().things, pair.one.done]).toEqual(['.1 a b | .2 c', []]);
    expect(pair.one.answers).toEqual([naming('part of batch')]);
  });

  it('is known by its program, if it is edited on the way', () => {
    const pair = new Pair(two(app(1, 'web'), ''));
    pair.apply(two('', app(7, 'web').replace('start\n', 'start --verbose\n')));
    expect([pair.things, pair.twice]).toEqual(['.1 | .2 web', new Set()]);
  });

  it('is not assumed if two users of one script are both edited', () => {
    const pair = new Pair(two(keyed(1, 'a'), keyed(1, 'b')));
    pair.apply(two(keyed(1, 'a LOG=1'), keyed(1, 'b LOG=1'))).one.type(restart, 'shop');
    expect([pair.run().one.done.at(-1), pair.one.alarms]).toEqual(['start a', []]);
  });

  it('is stopped again if its stop has failed', () => {
    const pair = new Pair(two(app(1, 'web'), ''));
    pair.one.failing.add('/opt/web stop');
    pair.apply(two('', app(1, 'web')));
    expect(pair.one.alarms).toEqual([naming('app#1', 'failed', 'batch')]);
    expect(pair.two.alarms).toEqual([naming('node1', 'shop', '[ha explain batch]')]);
    pair.one.failing.clear();
    expect([pair.run(120_000).things, pair.twice]).toEqual(['.1 | .2 web', new Set()]);
  });

  it('is left to the original when a copy of its file is removed', () => {
    const shop = ip(1, 1) + app(1, 'web');
    const pair = new Pair(files({shop})).apply(files({shop, copy: shop}));
    expect(pair.one.desk.engine.byName.get(serviceName('copy'))!.state).toBe('STARTED');
    pair.apply(files({shop}));
    expect([pair.things, pair.one.done, pair.one.alarms]).toEqual(['.1 web |', [], []]);
  });

  it('holds no service back that has always used the same script', () => {
    const pair = new Pair(two(app(1, 'web'), app(1, 'web'))).apply(two('', app(1, 'web')));
    pair.two.type(restart, 'batch');
    expect(pair.run().two.done).toContain('start web');
    expect(pair.one.done).toEqual([]);
  });

  it('holds back more services than one heartbeat has room for', () => {
    const numbers = Array.from({length: 30}, (_, index) => index + 10);
    const all = numbers.map((one) => ip(one, one)).join('');
    const pair = new Pair(files({shop: all}));
    const successors = numbers.map((one) => [`s${one}`, ip(1, one) + app(1, `a${one}`)] as const);
    pair.apply(files(Object.fromEntries(successors)));
    expect(pair.two.things).toBe('');
    pair.one.type({verb: 'stop'}, 'shop');
    expect([pair.run().two.up.size, pair.twice]).toEqual([60, new Set()]);
  });
});
