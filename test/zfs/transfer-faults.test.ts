/** Words of ZFS and ssh, each with the remedy that fits: the cause is named, not what followed. */

import {expect, test} from 'vitest';
import {faultOfTransfer} from '../../src/drivers/copy/zfs/rules/transfer-faults.ts';

const say = (receiver: string, sender = '') =>
  faultOfTransfer({to: 'dr/a', last: 'b', node: 'node2', receiver, sender});

test.each([
  [
    'cannot receive: destination dr/a has been modified\nsince most recent snapshot\n',
    'changed',
    'since most recent snapshot: the replica on node2 was changed; ' +
      'to discard the changes, run "zfs rollback dr/a@b" on node2',
  ],
  [
    'cannot receive: destination dr/a exists\nmust specify -F to overwrite it',
    'strangers',
    '"zfs rename dr/a dr/a.old" on node2',
  ],
  ['cannot receive: out of space', 'full', 'free some space there'],
  ['Host key verification failed.\r\n', 'way', 'ssh node2'],
  ['root@node2: Permission denied (publickey,password).', 'way', 'refused the ssh login'],
  ['cannot receive: permission denied', 'rights', 'zfs allow'],
  ['ssh: connect to host node2 port 22: Connection refused', 'way', 'node2 cannot be reached'],
  ['cannot receive: IV set guid mismatch', 'form', 'a new full copy is needed'],
  ['cannot receive: dataset is busy', 'busy', 'tries again'],
  ['something new\nand odd\n', 'other', 'and odd'],
  ['', 'other', 'the command failed without an error message'],
])('%j is %s', (words, kind, part) => {
  const fault = say(words);
  expect(fault.kind).toBe(kind);
  expect(fault.text).toContain(part);
});

test('the end of a stream is explained by the sender, and its broken pipe by the receiver', () => {
  const ended = 'cannot receive: failed to read from stream';
  const gone = "cannot resume send: 'tank/a@x' used in the initial send no longer exists";
  expect(say(ended, gone).kind).toBe('stale');
  expect(say(ended).kind).toBe('broken');
  expect(say('cannot receive: out of space', 'warning: cannot send: Broken pipe').kind).toBe(
    'full',
  );
});
