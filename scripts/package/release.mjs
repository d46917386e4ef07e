// `npm run release`: one directory with the packages, their SBOMs, the signed repositories and the
// signed checksums. The maintainer copies it to a web server, because nothing is uploaded here.

import {mkdirSync, mkdtempSync, renameSync, rmSync, writeFileSync} from 'node:fs';
import {dirname, join, resolve} from 'node:path';
import {parseArgs} from 'node:util';
import {build} from '../lib/build.mjs';
import {root, say} from '../lib/process.mjs';
import {filesBelow} from './deb.mjs';
import {checkKinds, makeKinds, makers, manifest, sourceDate} from './kinds.mjs';
import {outputOf} from './output.mjs';
import {checkPrerequisites} from './prerequisites.mjs';
import {writeAptRepository, writeDnfRepository} from './repositories.mjs';
import {writeSboms} from './sbom.mjs';
import {signDetached, signRpm, untilUnlocked, writePublicKey} from './signing.mjs';
import {setModes} from './tree.mjs';

const {version} = manifest;
const options = {
  key: {type: 'string'},
  url: {type: 'string'},
  target: {type: 'string', default: join(root, 'release', version)},
  fast: {type: 'boolean', default: false},
  help: {type: 'boolean', default: false},
};
const help = `npm run release -- --key FINGERPRINT --url URL [KIND ...]

KIND is ${Object.keys(makers).join(', ')}. Without one, the release contains all of them.
  --key FINGERPRINT  the gpg key that signs the release
  --url URL          the address at which you will publish the directory
  --target DIR       the directory to create, instead of release/${version}
  --fast             larger packages in less time, for a rehearsal
`;

function writeRepositories(folder, {files, url, date, signer}) {
  // The address of a directory ends with a slash.
  const settings = {url: new URL(url).href.replace(/\/*$/, '/'), date, signer};
  if (files.some((file) => file.endsWith('.deb'))) {
    say('writing the repository for apt ...');
    writeAptRepository(folder, settings);
  }
  const rpms = files.filter((file) => file.endsWith('.rpm'));
  if (rpms.length > 0) {
    say('writing the repository for dnf ...');
    for (const file of rpms) signRpm(file, signer);
    writeDnfRepository(folder, settings);
  }
}

function writeChecksums(folder, signer) {
  const file = join(folder, 'SHA256SUMS');
  writeFileSync(file, outputOf(['sha256sum', ...filesBelow(folder)], {cwd: folder}));
  signDetached(file, signer);
}

async function release(kinds, {key, url, target, fast}) {
  const date = sourceDate();
  const signer = checkPrerequisites(kinds, {key, url, target, date});
  if ((await build()) !== 0) throw new Error('the build failed: its message above says why');
  mkdirSync(dirname(target), {recursive: true});
  const work = mkdtempSync(join(dirname(target), '.work-'));
  // The target appears only when it is complete, so that nobody publishes half a release.
  const draft = join(work, 'draft');
  try {
    mkdirSync(draft);
    const made = await makeKinds(kinds, {work, target: draft, version, date, level: fast ? 0 : 6});
    say('writing the SBOMs ...');
    await writeSboms(made, date);
    await untilUnlocked(signer);
    writeRepositories(draft, {files: made.map(({file}) => file), url, date, signer});
    say('signing the checksums ...');
    writePublicKey(draft, signer);
    writeChecksums(draft, signer);
    await setModes(draft);
    renameSync(draft, target);
  } finally {
    rmSync(work, {recursive: true, force: true});
  }
  say(`release ${version} is in ${target}, signed with the key ${signer.fingerprint}.`);
  say(`Nothing was uploaded. To publish it, copy the contents of that directory to ${url}`);
}

try {
  const {values, positionals} = parseArgs({options, allowPositionals: true});
  checkKinds(positionals, help);
  const kinds = positionals.length > 0 ? [...new Set(positionals)] : Object.keys(makers);
  if (values.help) process.stdout.write(help);
  else await release(kinds, {...values, target: resolve(values.target)});
} catch (error) {
  const isUsage = error.code?.startsWith('ERR_PARSE_ARGS');
  // Node's further advice is about positional arguments that begin with a dash.
  say(isUsage ? `${error.message.split('. ')[0]}.\n${help}` : error.message);
  process.exitCode = 1;
}
