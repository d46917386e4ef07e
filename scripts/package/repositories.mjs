// The signed indexes that turn a directory of packages into a repository for apt and for dnf.
// Both repositories are flat and share that directory, so each package is stored only once.

import {readdirSync, writeFileSync} from 'node:fs';
import {join} from 'node:path';
import {outputOf} from './output.mjs';
import {publicKeyName, signDetached, signInline} from './signing.mjs';
import {zipped} from './zipped.mjs';

export function writeAptRepository(folder, {url, date, signer}) {
  const debs = readdirSync(folder).filter((name) => name.endsWith('.deb'));
  // One call for each file keeps the order independent of the file system.
  const entries = debs
    .sort()
    .map((name) => outputOf(['apt-ftparchive', 'packages', name], {cwd: folder}));
  writeFileSync(join(folder, 'Packages'), entries.join(''));
  writeFileSync(join(folder, 'Packages.gz'), zipped(entries.join('')));
  const fields = {
    Origin: 'understudy',
    Label: 'understudy',
    Date: date.toUTCString().replace('GMT', '+0000'),
  };
  const options = Object.entries(fields).map(
    ([name, value]) => `-oAPT::FTPArchive::Release::${name}=${value}`,
  );
  const release = outputOf(['apt-ftparchive', ...options, 'release', '.'], {cwd: folder});
  signInline(join(folder, 'InRelease'), release, signer);
  const sources = `Types: deb
URIs: ${url}
Suites: ./
Signed-By: /etc/apt/keyrings/${publicKeyName}
`;
  writeFileSync(join(folder, 'understudy.sources'), sources);
}

/** The packages must already be signed, because the index contains their checksums. */
export function writeDnfRepository(folder, {url, date, signer}) {
  const seconds = date.getTime() / 1000;
  // The index also contains the modification time of each package.
  const rpms = readdirSync(folder).filter((name) => name.endsWith('.rpm'));
  outputOf(['touch', `--date=@${seconds}`, ...rpms], {cwd: folder});
  const time = [`--revision=${seconds}`, '--set-timestamp-to-revision'];
  // Newer versions default to zstd, which older clients cannot read.
  outputOf(['createrepo_c', '--no-database', '--general-compress-type=gz', ...time, folder]);
  signDetached(join(folder, 'repodata/repomd.xml'), signer);
  const repo = `[understudy]
name=understudy
baseurl=${url}
enabled=1
gpgcheck=1
repo_gpgcheck=1
gpgkey=${url}${publicKeyName}
`;
  writeFileSync(join(folder, 'understudy.repo'), repo);
}
