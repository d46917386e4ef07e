/**
 * Builds the shell script that `ha dr setup-user` prints. It creates an account for receiving ZFS
 * replication, so that senders need not log in as root. The account has no password. Each sender's
 * SSH key may only run `ha dr serve`, and only for that sender's datasets. The script is safe to
 * run again.
 */

import {shellWord} from '../../../base/common/shell-word.ts';
import {copyRights, keyRights, makerRights} from '../zfs/rules/rights.ts';
import type {CopyPartner} from './copy-partners.ts';

export const copyUser = 'ha-copy';
/** The profile that lets a Solaris account use `pfexec zfs`. */
export const solarisProfile = 'ZFS File System Management';

export interface Keyed extends CopyPartner {
  /**
   * The public SSH keys of the other node. For a sender, these are the keys with which it logs in.
   * For a receiver, these are its host keys.
   */
  readonly keys: readonly string[];
}

const makeAccount: Readonly<Record<string, readonly string[]>> = {
  freebsd: [`pw useradd ${copyUser} -m -s /bin/sh -w no`],
  sunos: [`useradd -m -s /bin/sh -P '${solarisProfile}' ${copyUser}`, `passwd -N ${copyUser}`],
  linux: [
    `useradd --system --create-home --shell /bin/sh ${copyUser}`,
    `usermod --password '*' ${copyUser}`,
  ],
};

export function receiverScript(senders: readonly Keyed[], platform: string): readonly string[] {
  const made = makeAccount[platform] ?? makeAccount['linux']!;
  const only =
    platform === 'sunos'
      ? 'no-pty,no-port-forwarding,no-agent-forwarding,no-X11-forwarding'
      : 'restrict';
  const doors = senders.flatMap(({node, datasets, keys}) => {
    const served = shellWord(datasets.join(','));
    return keys.map((key) => `${only},command="$ha dr serve ${served}" ${key} ${node}`);
  });
  const datasets = [...new Set(senders.flatMap((one) => one.datasets))].toSorted();
  return [
    '# For incoming replication: create an account without a password. ' +
      'Its SSH keys may run only "ha dr serve".',
    `id ${copyUser} >/dev/null 2>&1 || {`,
    ...made.map((line) => `  ${line}`),
    '}',
    'ha=$(command -v ha)',
    `mkdir -p ~${copyUser}/.ssh`,
    ...replaced(`~${copyUser}/.ssh/authorized_keys`, {
      lines: doors,
      silent: senders.filter(({keys}) => keys.length === 0).map(({node}) => ` ${node}$`),
    }),
    `chmod 755 ~${copyUser}/.ssh && chmod 644 ~${copyUser}/.ssh/authorized_keys`,
    ...(platform === 'sunos' ? [] : rightsScript(datasets)),
  ];
}

/**
 * Returns shell commands that replace the content of an SSH key file with `lines`. If a node did
 * not report its keys, they are missing from `lines`. They are then copied from the old file, so
 * that the node does not lose access. `silent` has one grep pattern for each such node, which finds
 * its keys in the old file.
 */
function replaced(
  path: string,
  {lines, silent}: {readonly lines: readonly string[]; readonly silent: readonly string[]},
): readonly string[] {
  return [
    `cat >${path}.new <<END`,
    ...lines,
    'END',
    ...silent.map((pattern) => {
      const node = pattern.replaceAll(/[ ^$]/g, '');
      const said =
        `${node} has no SSH key yet, or its daemon is not running: ` +
        `run "ha dr setup-user | sh" first on ${node}, then again on this node`;
      return `grep -s '${pattern}' ${path} >>${path}.new || echo '${said}' >&2`;
    }),
    `mv ${path}.new ${path}`,
  ];
}

/**
 * Returns shell commands that grant the account write access to the replicas. If a replica's
 * dataset does not exist yet, the rights are granted on its parent. Running the commands again
 * after the first transfer narrows the rights to the dataset itself.
 */
function rightsScript(datasets: readonly string[]): readonly string[] {
  const above = [...new Set(datasets.map(parentOf))].filter((parent) => parent !== '');
  return [
    ...above
      .filter((one) => one.includes('/'))
      .map((one) => `zfs create -p -o canmount=off ${shellWord(one)}`),
    ...above.map((one) => `zfs unallow -u ${copyUser} ${shellWord(one)} 2>/dev/null || :`),
    ...datasets.flatMap((dataset) => {
      const [copy, parent] = [shellWord(dataset), shellWord(parentOf(dataset))];
      return [
        `if zfs list ${copy} >/dev/null 2>&1; then`,
        `  zfs allow -u ${copyUser} ${copyRights.join(',')} ${copy}`,
        `  zfs allow -u ${copyUser} ${keyRights} ${copy} 2>/dev/null || :`,
        'else',
        `  zfs allow -l -u ${copyUser} ${makerRights.join(',')} ${parent}`,
        `  zfs allow -d -u ${copyUser} ${copyRights.join(',')} ${parent}`,
        `  zfs allow -d -u ${copyUser} ${keyRights} ${parent} 2>/dev/null || :`,
        'fi',
      ];
    }),
  ];
}

/** Returns the parent dataset, or an empty string for the root dataset of a pool. */
const parentOf = (dataset: string): string =>
  dataset.slice(0, Math.max(0, dataset.lastIndexOf('/')));

/**
 * Returns shell commands that write the ssh configuration of a sender. With this configuration, ssh
 * logs in as `ha-copy` for ZFS copies only. All other ssh connections work as before.
 */
export function senderScript(receivers: readonly Keyed[]): readonly string[] {
  const hosts = receivers.flatMap(({node}) => [
    `Match originalhost ${node} exec "test x$HA_COPY = xzfs"`,
    `  User ${copyUser}`,
    `  HostKeyAlias ${node}`,
    `  UserKnownHostsFile ~/.ssh/${copyUser}.hosts ~/.ssh/known_hosts`,
  ]);
  const known = receivers.flatMap(({node, keys}) => keys.map((key) => `${node} ${key}`));
  return [
    '# For outgoing replication: create an SSH key for this node, ' +
      'and SSH settings for each receiver.',
    '[ -e ~/.ssh/id_ed25519 ] || {',
    "  mkdir -p -m 700 ~/.ssh && ssh-keygen -q -t ed25519 -N '' -f ~/.ssh/id_ed25519",
    '}',
    ...replaced(`~/.ssh/${copyUser}.hosts`, {
      lines: known,
      silent: receivers.filter(({keys}) => keys.length === 0).map(({node}) => `^${node} `),
    }),
    `cat >~/.ssh/${copyUser}.conf <<'END'`,
    ...hosts,
    'END',
    `grep -qs '^Include ${copyUser}.conf$' ~/.ssh/config || {`,
    `  { echo 'Include ${copyUser}.conf'; cat ~/.ssh/config 2>/dev/null || :; } >~/.ssh/config.new`,
    '  mv ~/.ssh/config.new ~/.ssh/config',
    '}',
  ];
}
