/** Releases for the tests, built from a copy of this tree and signed with a temporary key. */

import {execFile} from 'node:child_process';
import {mkdir, symlink, writeFile} from 'node:fs/promises';
import {join} from 'node:path';
import {promisify} from 'node:util';
import {projectRoot} from '../tidy/files.ts';

export type Environment = Readonly<Record<string, string>>;

/** Runs lines of sh in `cwd`, and returns their output. The first line that fails throws. */
export async function shell(cwd: string, lines: string, more: Environment = {}): Promise<string> {
  const options = {cwd, env: {...process.env, ...more}, maxBuffer: 1 << 26};
  const answer = promisify(execFile)('/bin/sh', ['-ec', `exec 2>&1\n${lines}`], options);
  const {stdout} = await answer.catch((error: {stdout?: string}) => {
    throw new Error(`the script failed:\n${error.stdout ?? ''}`);
  });
  return stdout;
}

/** Creates a keyring in the new directory `home`, with the RSA key `release`. */
export async function makeKeyring(home: string): Promise<void> {
  await mkdir(home, {mode: 0o700});
  await shell(home, "gpg --batch --passphrase '' --quick-gen-key release rsa3072 sign never", {
    GNUPGHOME: home,
  });
}

/**
 * Creates a keyring whose key `release` needs its passphrase for every signature. A script answers
 * the agent's prompts in place of a person, and lets the prompt with the number `missed` time out.
 */
export async function makeLockedKeyring(home: string, missed: number): Promise<void> {
  await mkdir(home, {mode: 0o700});
  const pinentry = `#!/bin/sh
echo OK
while read -r command _; do
  if [ "$command" != GETPIN ]; then echo OK; continue; fi
  echo >>${home}/prompts
  if [ "$(wc -l <${home}/prompts)" = ${missed} ]; then echo 'ERR 83886142 Timeout'
  else printf 'D secret\\nOK\\n'; fi
done
`;
  await writeFile(join(home, 'pinentry'), pinentry, {mode: 0o700});
  const settings = `pinentry-program ${home}/pinentry\nignore-cache-for-signing\n`;
  await writeFile(join(home, 'gpg-agent.conf'), settings);
  const options = '--batch --pinentry-mode loopback --passphrase secret';
  await shell(home, `gpg ${options} --quick-gen-key release rsa3072 sign never`, {GNUPGHOME: home});
}

export async function stopAgent(home: string): Promise<void> {
  await shell('/', 'gpgconf --kill all', {GNUPGHOME: home});
}

/** The command that commits in a temporary repository, whatever the user's settings are. */
export const commit =
  'git -c user.name=test -c user.email=test@example.net commit --quiet --no-gpg-sign -m test';

/** Creates a repository with one commit of this tree, including its uncommitted changes. */
export async function commitTree(origin: string): Promise<void> {
  await mkdir(origin);
  await shell(
    origin,
    `git -C "$FROM" ls-files -z --cached --others --exclude-standard |
      tar -c -C "$FROM" --null --ignore-failed-read --files-from=- | tar -x
    git init --quiet
    git add --all
    ${commit}`,
    // At this time, the date in UTC differs from the date in Asia.
    {FROM: projectRoot, GIT_COMMITTER_DATE: '2025-06-01T23:00:00Z'},
  );
}

/** Clones `origin` to `clone`, which shares the installed modules of this tree. */
export async function cloneTree(origin: string, clone: string, umask = '022'): Promise<void> {
  await shell(
    '/',
    `umask ${umask}
    git clone --quiet ${origin} ${clone}
    echo /node_modules >>${clone}/.git/info/exclude`,
  );
  await symlink(join(projectRoot, 'node_modules'), join(clone, 'node_modules'));
}

/** The command behind `npm run release`. npm would first reinstall the shared modules. */
export const releaseCommand = `${process.execPath} scripts/package/release.mjs --fast`;
