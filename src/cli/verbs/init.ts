/**
 * `ha init` creates the cluster key (secret.key) and a cluster.conf with comments. It never changes
 * an existing file: with a new key, this node could no longer talk to the other nodes.
 */

import {randomBytes} from 'node:crypto';
import {existsSync} from 'node:fs';
import {mkdir, readFile} from 'node:fs/promises';
import {hostname} from 'node:os';
import {resolve} from 'node:path';
import {messageOf} from '../../base/common/result.ts';
import {localAddresses} from '../../base/host/own-addresses.ts';
import {silent} from '../../config/findings/findings.ts';
import {initialClusterConf, initialDead, type InitialChoice} from '../../config/edit/initial.ts';
import {regionIn} from '../../config/cluster/bucket.ts';
import {tryBucket} from '../config/bucket-check.ts';
import {createFile} from '../../config/io/create-file.ts';
import {readNodes} from '../../config/read/openha-lines.ts';
import {exitCodes} from '../../base/common/exit-codes.ts';
import {printable} from '../../operator/status/text.ts';
import type {Invocation} from '../command-line/invocation.ts';
import {misuse} from '../command-line/usage.ts';
import {askForRest, chooseByOptions} from '../first-steps/choose.ts';
import {lookAround, withFamilies} from '../first-steps/sight.ts';

const keyBytes = 32;

export async function init(invocation: Invocation): Promise<number> {
  const {world, paths, command} = invocation;
  try {
    const choice = await choose(invocation);
    if (typeof choice === 'string') return misuse(world, command, choice);
    if (choice === null) {
      world.stderr.write('Nothing was written.\n');
      return exitCodes.unsafe;
    }
    await mkdir(paths.conf, {recursive: true, mode: 0o755});
    const key = await createFile(`${paths.conf}/secret.key`, keyText(), 0o600);
    const isPhysical = (await world.isVirtual?.()) === false;
    const text = initialClusterConf({...withFamilies(choice), isPhysical});
    const conf = await createFile(`${paths.conf}/cluster.conf`, text, 0o644);
    world.stdout.write(`${paths.conf}/secret.key: ${key ? 'created' : 'exists, not changed'}\n`);
    world.stdout.write(`${paths.conf}/cluster.conf: ${conf ? 'created' : 'exists, not changed'}\n`);
    if (conf) world.stdout.write(deadLine({...choice, isPhysical}) + outlook(choice));
    if (conf && choice.bucket !== undefined) world.stdout.write(await bucketLine(choice.bucket));
    world.stdout.write(nextSteps);
    return exitCodes.done;
  } catch (error) {
    const {text, exit} = initFailure(paths.conf, error);
    world.stderr.write(text);
    return exit;
  }
}

/** Returns the error message and the exit code for a file system error. */
export function initFailure(conf: string, error: unknown): {text: string; exit: number} {
  const code = error instanceof Error && 'code' in error ? error.code : null;
  const why = printable(messageOf(error));
  if (code !== 'EACCES' && code !== 'EPERM') return {text: `ha: ${why}\n`, exit: exitCodes.failed};
  const hint = 'Run this command as root, or choose a writable directory with --conf.';
  const text = `ha: cannot write to ${printable(conf)}: ${why}\n${hint}\n`;
  return {text, exit: exitCodes.notPermitted};
}

/**
 * Returns the settings given as options. On a terminal, prompts for the missing ones. Returns an
 * error message for an invalid option, and null if the user gives up.
 */
async function choose(invocation: Invocation): Promise<InitialChoice | string | null> {
  const {world, flags, paths} = invocation;
  const openha = {
    nodes: await openhaNodes(paths.conf),
    monitor: existsSync(`${paths.conf}/monitor`),
  };
  const machine = {ownName: paths.nodeName ?? hostname(), localAddresses: localAddresses()};
  const given = {flags, openha, conf: resolve(paths.conf), ...machine};
  const wrong = await chooseByOptions(given);
  if (typeof wrong === 'string' || !world.canAsk || flags['yes'] === true) return wrong;
  if (existsSync(`${paths.conf}/cluster.conf`)) return wrong;
  const answered = await askForRest(world, given, await lookAround());
  return answered === null ? null : chooseByOptions({...given, flags: answered});
}

/** Returns the nodes in OpenHA's file `nodes`. Null if the file does not exist. */
async function openhaNodes(conf: string): Promise<readonly string[] | null> {
  try {
    return readNodes(await readFile(`${conf}/nodes`, 'utf8'), silent).map(({name}) => name);
  } catch (error) {
    if (error instanceof Error && 'code' in error && error.code === 'ENOENT') return null;
    throw error;
  }
}

/**
 * Returns the text of a new secret.key: a comment, then a key id and 64 random hexadecimal digits.
 */
function keyText(): string {
  const head =
    '# Cluster key: the same file on every node, mode 0600. ' +
    'If there are two keys, ha signs with the first.';
  return `${head}\n1 ${randomBytes(keyBytes).toString('hex')}\n`;
}

function deadLine(choice: InitialChoice): string {
  if (choice.nodes.length < 2 || choice.openha?.includes('monitor') === true) return '';
  const dead = initialDead(choice);
  return (
    `dead = ${dead}: a crash causes about that much downtime, and a longer pause causes a ` +
    'failover.\n'
  );
}

/** Which services the new file lets fail over. */
function outlook({nodes, disk = null, bucket}: InitialChoice): string {
  if (nodes.length < 2) return '';
  if (disk === null && bucket === undefined)
    return 'Most services need fencing or a lease to fail over. cluster.conf explains both.\n';
  const medium = bucket === undefined ? 'disk' : 'bucket';
  return `The ${medium} provides a lease. A service with data also needs fencing or a watchdog.\n`;
}

async function bucketLine({url, file}: NonNullable<InitialChoice['bucket']>): Promise<string> {
  const access = {
    region: regionIn(url),
    credentialsFile: file,
    credentialsCommand: null,
    caFile: null,
  };
  const {fault} = await tryBucket(url, access, 'init');
  return fault === null
    ? 'The bucket works.\n'
    : `The bucket does not work yet: ${printable(fault)}\n`;
}

const nextSteps =
  'Next, run on this machine: ha check\nThen, to let each other machine join, run: ha invite\n';
