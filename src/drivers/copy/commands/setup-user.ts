/**
 * `ha dr setup-user` prints a shell script for this node. The script sets up ZFS replication so
 * that senders need not log in as root. It contains the public SSH keys of the other nodes, which
 * are requested from their daemons. `ha dr check-user` tests the result.
 */

import {hostname} from 'node:os';
import type {SshKeys} from '../../../operator/control/types.ts';
import {run} from '../../../base/host/run.ts';
import {exitCodes} from '../../../base/common/exit-codes.ts';
import {nodeName, type NodeName} from '../../../base/common/ids.ts';
import {remoteOptions} from '../../../base/common/remote-shell.ts';
import {bad, dim, good, type Line, type Piece} from '../../../operator/status/lines.ts';
import {table} from '../../../operator/status/table.ts';
import {faultOfTransfer} from '../zfs/rules/transfer-faults.ts';
import {checkLine} from './account-faults.ts';
import {ask} from '../../../cli/ask-daemon/ask.ts';
import {copyUser, receiverScript, senderScript, type Keyed} from './copy-account.ts';
import {receiversOf, sendersTo, type CopyPartner} from './copy-partners.ts';
import type {Invocation} from '../../../cli/command-line/invocation.ts';
import {printLines} from '../../../cli/terminal/print.ts';
import {usableConfig} from '../../../cli/config/usable-config.ts';

export async function setupUser(
  invocation: Invocation,
  action: 'setup-user' | 'check-user',
): Promise<number> {
  const {world, paths} = invocation;
  const loaded = await usableConfig(invocation);
  if (typeof loaded === 'number') return loaded;
  const {config} = loaded;
  const own = nodeName(paths.nodeName ?? hostname());
  const receivers = receiversOf(config, own);
  if (action === 'check-user') return check(invocation, receivers);
  const senders = await sendersTo(own, {config, paths});
  if (receivers.length === 0 && senders.length === 0) {
    world.stderr.write(
      `ha: ${own} neither sends nor receives ZFS replicas. To set this up, add a section ` +
        '[sync#N] with ' +
        'type = zfs\n',
    );
    return exitCodes.noSuch;
  }
  const keyed = (partners: readonly CopyPartner[], kind: keyof SshKeys): Promise<Keyed[]> =>
    Promise.all(
      partners.map(async (one) => ({...one, keys: (await keysOf(invocation, one.node))[kind]})),
    );
  const lines = [
    `# This script sets up ${own} so that ZFS replication needs no root logins. ` +
      'Run it as root on each node:',
    '#   ha dr setup-user | sh',
    '# Run it again after the first transfer, ' +
      "to limit the account's rights to the replicas. Then test the account on each sending node:",
    '#   ha dr check-user',
    'set -e',
    ...(receivers.length === 0 ? [] : senderScript(await keyed(receivers, 'host'))),
    ...(senders.length === 0 ? [] : receiverScript(await keyed(senders, 'user'), world.platform)),
  ];
  world.stdout.write(`${lines.join('\n')}\n`);
  return exitCodes.done;
}

/** Asks a node for its public SSH keys. The lists are empty if the node does not answer. */
async function keysOf(invocation: Invocation, node: NodeName): Promise<SshKeys> {
  const answer = await ask(invocation, {op: 'ssh-keys', node});
  const data = answer.ok ? (answer.value.data as Partial<SshKeys> | null) : null;
  const lines = (keys: unknown): readonly string[] =>
    Array.isArray(keys) ? keys.filter((key) => typeof key === 'string' && isKey(key)) : [];
  return {user: lines(data?.user), host: lines(data?.host)};
}

/**
 * True for a well-formed public SSH key. Anything else is dropped, because the keys go into a
 * script that root runs.
 */
const isKey = (key: string): boolean => /^[\w@.-]+ [A-Za-z0-9+/=]+$/.test(key);

/** Time limit for the test of one receiver, in ms. */
const checkMs = 60_000;

async function check({world}: Invocation, receivers: readonly CopyPartner[]): Promise<number> {
  if (receivers.length === 0) {
    world.stderr.write(
      'ha: this node sends no ZFS replicas: run this command on the node that runs the service\n',
    );
    return exitCodes.noSuch;
  }
  const rows = await Promise.all(receivers.map(checkOne));
  const head = ['NODE', 'DATASETS', ''].map(dim);
  const cells = rows.map(({node, datasets, faults}): readonly Piece[] => [
    node,
    datasets.join(' '),
    faults.length === 0 ? good('ok') : bad('FAULT'),
  ]);
  const lines = rows.flatMap(({node, faults}) =>
    faults.map((fault): Line => [`${node}: ${fault}`]),
  );
  printLines(world, [...table([head, ...cells]), ...lines]);
  return lines.length === 0 ? exitCodes.done : exitCodes.failed;
}

interface Checked extends CopyPartner {
  readonly faults: readonly string[];
}

/**
 * Tests whether this node can send copies to a receiver. The test logs in to the receiver with the
 * account and the ssh options that the copies use.
 */
async function checkOne(partner: CopyPartner): Promise<Checked> {
  const {node, datasets} = partner;
  const go = (line: string): ReturnType<typeof run> =>
    run({
      argv: ['ssh', ...remoteOptions, '--', node, line],
      deadlineMs: checkMs,
      environment: {HA_COPY: 'zfs'},
    });
  const said = await go(checkLine);
  if (said.kind === 'exited' && said.code === 0) {
    return {...partner, faults: said.stdout.split('\n').filter((line) => line !== '')};
  }
  const isShell = /not found|no such (?:file|command)|unknown command/i.test(said.stderr);
  if (isShell) {
    const fault =
      `this node's SSH key gives a full shell on ${node}, but should be limited to ` +
      `"ha dr serve". To fix this, run "ha dr setup-user | sh" on ${node}`;
    return {...partner, faults: [fault]};
  }
  const words = {to: datasets[0]!, node, last: null, receiver: said.stderr, sender: ''};
  const {text} = faultOfTransfer(words);
  const isShut = /permission denied/i.test(said.stderr);
  const remedy = `: run "ha dr setup-user | sh" on ${node} to allow ${copyUser} to log in`;
  return {...partner, faults: [isShut ? `${text}${remedy}` : text]};
}
