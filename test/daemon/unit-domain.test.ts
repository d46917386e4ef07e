/**
 * Red Hat's policy for SELinux labels all below /usr/lib as a library. So the process of a unit
 * stays in the domain of systemd, where Node may not run, until it starts a program of /usr/bin.
 * test/vm/selinux.test.ts boots Debian's policy, which has other labels.
 */

import {spawnSync} from 'node:child_process';
import {readFileSync} from 'node:fs';
import {join} from 'node:path';
import {describe, expect, test} from 'vitest';
import {projectRoot} from '../tidy/files.ts';

const namespaces = ['--mount', '--pid', '--fork'];
const canUnshare = spawnSync('unshare', [...namespaces, 'true']).status === 0;

/** What `ha --version` prints as a child of process 1, where /usr/bin/env is echo. */
function launched({hasSelinux}: {readonly hasSelinux: boolean}): string {
  const script = `set -e
mount --bind /bin/echo /usr/bin/env
mount -t tmpfs none /sys
${hasSelinux ? 'mkdir -p /sys/fs/selinux; echo 1 >/sys/fs/selinux/enforce' : ''}
INVOCATION_ID=1 "$0" --version
exit`;
  const words = [...namespaces, 'sh', '-c', script, join(projectRoot, 'bin/ha')];
  return spawnSync('unshare', words, {encoding: 'utf8'}).stdout;
}

test('the unit of the daemon begins with a program of /usr/bin', () => {
  const unit = readFileSync(join(projectRoot, 'conf/systemd/ha.service'), 'utf8');
  expect(unit).toMatch(/^ExecStart=\/usr\/bin\/env /m);
});

describe.skipIf(!canUnshare)('the launcher, named by any other unit', {timeout: 60_000}, () => {
  test('starts Node through a program of /usr/bin under SELinux', () => {
    expect(launched({hasSelinux: true})).toMatch(/node .*\/bin\/ha --version\n$/);
  });

  test('starts Node itself without SELinux', () => {
    expect(launched({hasSelinux: false})).toMatch(/^ha \d/);
  });
});
