/** What we rely on of ssh, asked of Debian's own (OpenSSH 9.2) with a server on loopback. */

import {afterAll, beforeAll, describe, expect, it} from 'vitest';
import {remoteOptions} from '../../src/base/common/remote-shell.ts';
import {freePort} from '../free-port.ts';
import {makeFolder, type Folder} from '../drivers/scripts.ts';
import {canMount, inNamespace} from './in-namespace.ts';
import {hasSshd} from '../sshd.ts';

/** What is relied on; words behind `ssh`; the exit code; what stands on one of the outputs. */
type Row = readonly [string, string, number, string?];

const rows: readonly Row[] = [
  ['ends as the command there ends', `there 'exit 7'`, 7],
  ['ends with 255 where a signal ended the command', `there 'kill -9 $$'`, 255],
  ['ends with 127 where there is no such command', 'there nowhere', 127, 'not found'],
  ['gives its words to a shell there', `there 'printf "%s." "a b" c'`, 0, 'a b.c.'],
  ['ends with 255 where nobody answers, and says why', '-p 1 there true', 255, 'refused'],
  [
    'ends with 255 where the host is not known, and asks nobody',
    '-o UserKnownHostsFile=/dev/null there true',
    255,
    'Host key verification failed.',
  ],
  ['connects by itself where no connection is shared yet', '-S /run/none there true', 0],
];

describe.skipIf(!canMount || !hasSshd)('ssh', {timeout: 60_000}, () => {
  let folder: Folder;
  let answers: readonly string[];

  beforeAll(async () => {
    folder = await makeFolder();
    const port = await freePort();
    const at = (name: string): string => `${folder.path}/${name}`;
    const server = `Port ${port}\nListenAddress 127.0.0.1\nHostKey ${at('host')}\nStrictModes no
AuthorizedKeysFile ${at('key.pub')}\nUsePAM no\nPermitRootLogin yes\nPidFile none\n`;
    await folder.file('sshd_config', server);
    const client = `Host there\nHostName 127.0.0.1\nPort ${port}\nUser root
IdentityFile ${at('key')}\nUserKnownHostsFile ${at('known')}\nGlobalKnownHostsFile none\n`;
    await folder.file('ssh_config', client);
    const ssh = `ssh -F ssh_config ${remoteOptions.join(' ')}`;
    const asked = rows.map(([, words]) => `${ssh} ${words} 2>&1; printf '\\n%s\\0' $?`);
    const script = `mount -t tmpfs none /run; mkdir /run/sshd
      sed '/^root:/s,:[^:]*$,:/bin/sh,' /etc/passwd >passwd; mount --bind passwd /etc/passwd
      for name in key host; do ssh-keygen -q -t ed25519 -N '' -f $name; done
      echo "[127.0.0.1]:${port} $(cat host.pub)" >known
      /usr/sbin/sshd -D -f "$1/sshd_config" & server=$!
      for try in $(seq 100); do ${ssh} there true 2>/dev/null && break; sleep 0.1; done
      ${asked.join('\n')}
      kill $server`;
    const said = await inNamespace(folder.path, script);
    answers = said.stdout.split('\0');
  }, 60_000);
  afterAll(() => folder.remove());

  it.each(rows.map((row, index) => [...row.slice(0, 1), index] as [string, number]))(
    '%s',
    (_, index) => {
      const [, , code, text = ''] = rows[index]!;
      const lines = answers[index]!.split('\n');
      expect(lines.at(-1)).toBe(String(code));
      expect(answers[index]).toContain(text);
    },
  );
});
