/** What a key of another node opens: the commands of a copy on its datasets, and nothing else. */

import {describe, expect, test} from 'vitest';
import {commandLine} from '../../src/base/common/shell-word.ts';
import {receiveCommand} from '../../src/drivers/copy/zfs/rules/commands.ts';
import {
  parseWords,
  refusalOf,
  takesAllProperties,
} from '../../src/drivers/copy/zfs/rules/permit.ts';
import {treeCommand} from '../../src/drivers/copy/zfs/rules/read-tree.ts';

const roots = ['dr/a', 'dr/site/b'];
const refused = (line: string): string | null => {
  const words = parseWords(line);
  return words === null ? 'no words' : refusalOf(words, roots);
};
const ours = 'ha.web.sync.1.2026-11-20T22:47:07.123Z';

describe('the commands of a copy', () => {
  const transfer = {from: 't/a', to: "dr/a/it's b", step: {type: 'full', to: 's'}} as const;
  const about = {
    ...transfer,
    last: null,
    mark: 'web/sync#1',
    form: 'whole',
    target: 'inherits',
  } as const;
  const question = {dataset: 'dr/a', recursive: true};
  test.each([
    [treeCommand({...question, modern: true})],
    [treeCommand({...question, modern: false, recursive: false})],
    [receiveCommand({...about, modern: true, chooses: true})],
    [receiveCommand({...about, modern: false, chooses: false})],
    [receiveCommand({...about, modern: true, chooses: true, mark: null})],
    [['zfs', 'receive', '-A', 'dr/a']],
    [['zfs', 'get', '-H', '-o', 'value', 'encryption', 'dr/site']],
    [['zfs', 'create', '-p', '-o', 'canmount=off', 'dr/site']],
    [['zfs', 'set', 'ha:copy=web/sync#1', 'dr/a']],
    [['zfs', 'hold', '-r', 'ha.web.sync.1', `dr/a@${ours}`]],
    [['zfs', 'destroy', '-r', `dr/a@${ours},sync.1.sent`]],
    [['zfs', 'rollback', '-r', 'dr/site/b@daily one']],
  ])('%j may come', (argv) => {
    expect(parseWords(commandLine(argv))).toEqual(argv);
    expect(refused(commandLine(argv))).toBeNull();
  });

  test.each([
    ['zfs destroy -r dr/a', 'only snapshots are allowed'],
    ['zfs destroy dr/a@daily', 'only snapshots made for replication are allowed'],
    ['zfs destroy dr/a@%', 'only snapshots made for replication are allowed'],
    [`zfs destroy dr/a@${ours}%`, 'only snapshots made for replication are allowed'],
    [`zfs destroy dr/a@${ours},dr/b@x`, 'only snapshots made for replication are allowed'],
    [`zfs destroy -R dr/a@${ours}`, 'destroy -R is not allowed'],
    [`zfs release mine dr/a@${ours}`, 'release mine is not allowed'],
    [`zfs release ${ours} dr/a@${ours},${ours}`, 'only snapshots made for replication are allowed'],
    ['zfs receive -u -F dr/a', 'receive -F is not allowed'],
    ['zfs receive -uF dr/a', 'receive without -u is not allowed'],
    ['zfs receive dr/a', 'receive without -u is not allowed'],
    ['zfs receive -u -o mountpoint=/etc dr/a', 'receive -o is not allowed with this value'],
    ['zfs receive -u -x readonly dr/a', 'receive -x is not allowed with this value'],
    ['zfs receive -u -o ha:plain=on dr/a', '-x encryption'],
    ['zfs set ha:plain=on dr/a', 'allowed only'],
    ['zfs get -H -o value keylocation dr/site', 'only dr/a'],
    ['zfs receive -u -d dr/a', 'receive -d is not allowed'],
    ['zfs list -H dr/ab', 'only dr/a or dr/site/b is allowed'],
    ['zfs list -r dr', 'only dr/a or dr/site/b is allowed'],
    ['zfs list -r dr/site', 'only dr/a or dr/site/b is allowed'],
    ['zfs create -o mountpoint=/etc dr/a/x', 'create -o is not allowed with this value'],
    ['zfs create other', 'only dr/a or dr/site/b is allowed'],
    ['zfs set mountpoint=/etc dr/a', 'set mountpoint=/etc is not allowed'],
    ['zfs set readonly=on tank dr/a', 'is not allowed'],
    ['zfs rollback -R dr/a@x', 'rollback -R is not allowed'],
    ['zfs mount dr/a', 'this command is not allowed, because replication does not need it'],
    [
      'zfs allow -u me destroy dr/a',
      'this command is not allowed, because replication does not need it',
    ],
    ['zfs send dr/a@x', 'this command is not allowed, because replication does not need it'],
    ['zfs toString dr/a', 'this command is not allowed, because replication does not need it'],
    ['/sbin/zfs list dr/a', 'this command is not allowed, because replication does not need it'],
    ['sh -c id dr/a', 'this command is not allowed, because replication does not need it'],
    ['zfs list dr/a; id', 'no words'],
    ['zfs list $(id) dr/a', 'no words'],
    ['zfs list `id` dr/a', 'no words'],
    ['zfs list dr/a >/etc/passwd', 'no words'],
    ['zfs list dr/a\nid', 'no words'],
    ['zfs list "dr/a"', 'no words'],
    ['zfs', 'this command is not allowed, because replication does not need it'],
    ['', 'this command is not allowed, because replication does not need it'],
  ])('%j may not: %s', (line, why) => {
    expect(refused(line)).toContain(why);
  });

  test('say which properties of a stream count, where the receiver can be told', () => {
    const words = receiveCommand({...about, modern: true, chooses: true});
    expect(takesAllProperties(words)).toBe(false);
    expect(takesAllProperties(words.filter((word) => word !== 'mountpoint'))).toBe(true);
    expect(takesAllProperties(['zfs', 'receive', '-u', 'dr/a'])).toBe(true);
    expect(takesAllProperties(['zfs', 'receive', '-A', 'dr/a'])).toBe(false);
    expect(takesAllProperties(['zfs', 'list', 'dr/a'])).toBe(false);
  });
});
