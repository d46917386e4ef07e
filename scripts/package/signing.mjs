// The maintainer's OpenPGP key, and the signatures that gpg and rpmsign make with it.

import {writeFileSync} from 'node:fs';
import {join} from 'node:path';
import {createInterface} from 'node:readline/promises';
import {say} from '../lib/process.mjs';
import {outputOf} from './output.mjs';

export const publicKeyName = 'understudy.asc';

/** Returns the fields of each line that gpg prints about the secret keys that match `name`. */
function recordsOf(name) {
  try {
    const options = ['--batch', '--with-colons', '--with-sig-list', '--list-secret-keys'];
    const listing = outputOf(['gpg', ...options, '--', name]);
    return listing.split('\n').map((line) => line.split(':'));
  } catch {
    return [];
  }
}

/**
 * Finds the key, and checks that it can sign. Every signature will carry the time of the commit,
 * so that signing the same commit again gives the same bytes. A key that was made or renewed after
 * the commit uses the time of its newest self-signature. Only that one is exported, and apt rejects
 * a signature that is older.
 */
export function findSigner(name, date) {
  const records = recordsOf(name);
  const primaries = records.filter(([type]) => type === 'sec');
  if (primaries.length !== 1) {
    const found = primaries.length === 0 ? 'no secret key' : 'several secret keys';
    throw new Error(
      `gpg has ${found} for "${name}". Run gpg --list-secret-keys, and pass a fingerprint.`,
    );
  }
  // The capital letter means that the key or one of its subkeys can sign today.
  if (!primaries[0][11].includes('S') || /[erd]/.test(primaries[0][1])) {
    throw new Error(
      `The key "${name}" has expired, is revoked or cannot sign. Renew it, or use another key.`,
    );
  }
  const own = records.filter((one) => one[0] === 'sig' && one[4] === primaries[0][4]);
  const seconds = Math.max(date.getTime() / 1000, ...own.map((one) => Number(one[5])));
  const signer = {fingerprint: records.find(([type]) => type === 'fpr')[9], seconds};
  // This asks for the passphrase now rather than after the build.
  const problem = signingProblem(signer);
  if (problem !== null) throw new Error(problem);
  return signer;
}

/** Makes a trial signature. Returns why that has failed, or null if it has succeeded. */
function signingProblem(signer) {
  try {
    outputOf([...gpgFor(signer), '--armor', '--detach-sign'], {input: ''});
    return null;
  } catch (error) {
    // gpg first warns about the time option, which is never the cause.
    const cause = /signing failed: (.*)/.exec(error.message)?.[1] ?? error.message;
    return (
      `gpg could not sign (${cause}). If the key has a passphrase, enter it when gpg asks. ` +
      'If gpg did not ask, run export GPG_TTY=$(tty) before this command.'
    );
  }
}

/**
 * Makes sure that the key can still sign. The agent may forget the passphrase during the build, and
 * its prompt times out. On a terminal, the maintainer can try again instead of losing the build.
 */
export async function untilUnlocked(signer) {
  for (let problem = signingProblem(signer); problem !== null; problem = signingProblem(signer)) {
    if (!process.stdin.isTTY) throw new Error(problem);
    say(problem);
    await untilEnter('The packages are built. Press Enter to sign them, or Ctrl-C to give up. ');
  }
}

async function untilEnter(prompt) {
  const terminal = createInterface({input: process.stdin, output: process.stderr});
  try {
    await terminal.question(prompt);
  } catch {
    throw new Error('The packages were not signed, so no release was made.');
  } finally {
    terminal.close();
  }
}

const timeOption = ({seconds}) => `--faked-system-time=${seconds}!`;

function gpgFor(signer) {
  const key = ['--local-user', signer.fingerprint];
  return ['gpg', '--batch', '--digest-algo=SHA512', timeOption(signer), ...key];
}

/** Writes the signature of `file` to `file`.asc. */
export function signDetached(file, signer) {
  outputOf([...gpgFor(signer), '--armor', '--output', `${file}.asc`, '--detach-sign', file]);
}

/** Writes `text` together with its signature to `file`. */
export function signInline(file, text, signer) {
  outputOf([...gpgFor(signer), '--output', file, '--clearsign'], {input: text});
}

export function signRpm(file, signer) {
  const macros = [
    `__gpg ${outputOf(['sh', '-c', 'command -v gpg']).trim()}`,
    `_gpg_name ${signer.fingerprint}`,
    '_gpg_digest_algo sha512',
    `_gpg_sign_cmd_extra_args --batch ${timeOption(signer)}`,
  ];
  outputOf(['rpmsign', ...macros.flatMap((text) => ['--define', text]), '--addsign', file]);
}

export function writePublicKey(folder, {fingerprint}) {
  const options = ['--batch', '--armor', '--export-options=export-minimal'];
  const text = outputOf(['gpg', ...options, '--export', fingerprint]);
  writeFileSync(join(folder, publicKeyName), text);
}
