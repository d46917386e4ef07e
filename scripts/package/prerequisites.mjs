// What a release needs. All of it is checked before the build, which takes minutes.

import {existsSync} from 'node:fs';
import {isInstalled, makers} from './kinds.mjs';
import {strippers} from './modules.mjs';
import {outputOf} from './output.mjs';
import {findSigner} from './signing.mjs';

/** Without strip a package would work, but it would differ from one built elsewhere. */
const moreTools = {
  amd64: ['apt-ftparchive', strippers.x64],
  arm64: ['apt-ftparchive', strippers.arm64],
  rpm: ['createrepo_c', 'rpmsign', strippers.x64],
};
/** The Debian package of each program whose name is different. */
const debianPackages = {
  'apt-ftparchive': 'apt-utils',
  'createrepo_c': 'createrepo-c',
  'dpkg-deb': 'dpkg',
  'gpg': 'gnupg',
  'rpmbuild': 'rpm',
  'rpmsign': 'rpm',
  [strippers.x64]: 'binutils-x86-64-linux-gnu',
  [strippers.arm64]: 'binutils-aarch64-linux-gnu',
};

function checkTools(kinds) {
  const needed = kinds.flatMap((kind) => [makers[kind].tool, ...(moreTools[kind] ?? [])]);
  const missing = [...new Set(['git', 'gpg', ...needed])].filter((tool) => !isInstalled(tool));
  if (missing.length === 0) return;
  const packages = [...new Set(missing.map((tool) => debianPackages[tool] ?? tool))].join(' ');
  throw new Error(
    `These programs are missing: ${missing.join(', ')}. On Debian, run: apt install ${packages}`,
  );
}

function checkCommit(date) {
  const changes = outputOf(['git', 'status', '--porcelain', '--untracked-files=normal']);
  if (changes !== '') {
    const remedy = 'A release is built from a commit. Commit or remove these changes:';
    throw new Error(`${remedy}\n${changes.trimEnd()}`);
  }
  if (date > new Date()) {
    throw new Error(
      'The commit is dated in the future, so apt would reject the release. Check the clock.',
    );
  }
}

function checkUrl(text) {
  const url = URL.parse(text ?? '');
  const isPlain = url !== null && !/[?#]/.test(url.href) && url.username + url.password === '';
  if (!isPlain || !['https:', 'http:', 'file:'].includes(url.protocol)) {
    throw new Error(
      'Pass the address of the published directory, without a password or a query, ' +
        'as in --url https://example.net/understudy.',
    );
  }
}

function checkKey(key, date) {
  if (!key) throw new Error('Pass the fingerprint of the signing key with --key.');
  // checkTools reports a missing gpg.
  return isInstalled('gpg') ? findSigner(key, date) : undefined;
}

function checkTarget(target) {
  if (existsSync(target)) throw new Error(`${target} exists. Remove it, or pass another --target.`);
}

/** Returns the signer, or throws an error that lists every problem with its remedy. */
export function checkPrerequisites(kinds, {key, url, target, date}) {
  const problems = [];
  const attempt = (check) => {
    try {
      return check();
    } catch (error) {
      problems.push(`- ${error.message}`);
      return undefined;
    }
  };
  attempt(() => checkTools(kinds));
  attempt(() => checkCommit(date));
  attempt(() => checkUrl(url));
  attempt(() => checkTarget(target));
  const signer = attempt(() => checkKey(key, date));
  if (problems.length > 0) throw new Error(['the release was not built.', ...problems].join('\n'));
  return signer;
}
