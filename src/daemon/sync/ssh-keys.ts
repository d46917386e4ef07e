/**
 * Reads the public SSH keys of this host, and of the account that runs the transfers. A peer needs
 * them to allow SSH access from this node. They are sent over the authenticated connection between
 * the daemons, so nobody has to verify fingerprints by hand.
 */

import {readdir, readFile, stat} from 'node:fs/promises';
import {userInfo} from 'node:os';
import {join} from 'node:path';
import type {SshKeys} from '../../operator/control/types.ts';

/** Maximum number of keys. A host usually has one of each type. */
const keysMax = 8;
/** Maximum size of a key file. The longest RSA key needs a third of it. */
const keyBytesMax = 8_192;
const keyPattern = /^((?:ssh|ecdsa|sk-ssh|sk-ecdsa)-[\w@.-]+ [A-Za-z0-9+/]+={0,2})(?:\s|$)/;

/**
 * Reads the account's public keys from its home directory `home`, and the host keys from `etc`.
 * Never rejects.
 */
export async function readSshKeys(home = userInfo().homedir, etc = '/etc/ssh'): Promise<SshKeys> {
  return {
    user: await keysIn(join(home, '.ssh'), /^id_\w+\.pub$/),
    host: await keysIn(etc, /^ssh_host_\w+_key\.pub$/),
  };
}

async function keysIn(folder: string, name: RegExp): Promise<readonly string[]> {
  const keys: string[] = [];
  try {
    const names = (await readdir(folder)).filter((one) => name.test(one)).toSorted();
    for (const path of names.slice(0, keysMax).map((one) => join(folder, one))) {
      const {size} = await stat(path);
      const [, key] =
        size > keyBytesMax ? [] : (keyPattern.exec(await readFile(path, 'utf8')) ?? []);
      if (key !== undefined) keys.push(key);
    }
  } catch {
    // Ignore the error: this host may have no ssh keys, or keep them in another folder. If the node
    // that asked for the keys gets none, it tells the operator how to copy them.
  }
  return keys;
}
