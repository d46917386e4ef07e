/**
 * Writes the file in /etc/drbd.d that describes a volume to DRBD. It must be there, because the
 * kernel finds the fence handler through drbdadm's default configuration.
 */

import {createHmac} from 'node:crypto';
import {readFile} from 'node:fs/promises';
import {isIP} from 'node:net';
import {hostname} from 'node:os';
import {readKeyFile} from '../../../../base/host/key-file.ts';
import {replaceFile} from '../../../../base/host/replace-file.ts';
import {optionIn} from '../config/dump.ts';
import {versionOf} from '../drbdadm.ts';
import {isAlone} from '../judge.ts';
import type {DrbdReading} from '../reading.ts';
import {peerOf, query, VolumeFault, type VolumeAct} from './commands.ts';

interface End {
  readonly name: string;
  readonly address: string;
}

export interface ResourceSettings {
  readonly name: string;
  readonly port: number;
  /** The local backing device. */
  readonly disk: string;
  readonly secret: string;
  /** True for version 9 of the kernel module, whose configuration syntax differs from 8.4. */
  readonly isNine: boolean;
  readonly own: End;
  readonly peer: End;
}

export function resourceText(settings: ResourceSettings): string {
  const {name, port, disk, secret, isNine, own, peer} = settings;
  const fencing = 'fencing resource-and-stonith;';
  const handler = (event: string): string =>
    `${event} "env PATH=/usr/local/bin:$PATH ha hook drbd ${event}";`;
  const section = (title: string, lines: readonly string[]): readonly string[] => [
    `${title} {`,
    ...lines.map((line) => `  ${line}`),
    '}',
  ];
  const hostSection = (end: End, other: End): readonly string[] =>
    section(`on ${end.name}`, [
      ...(isNine ? [`node-id ${Number(end.address > other.address)};`] : []),
      `address ${isIP(end.address) === 6 ? `ipv6 [${end.address}]` : end.address}:${port};`,
    ]);
  const resource = section(`resource ${name}`, [
    ...(isNine ? section('options', ['auto-promote no;']) : []),
    // There is no failover during a synchronization, and DRBD's defaults make that very slow.
    ...section('disk', ['c-fill-target 1M;', 'c-min-rate 10M;', ...(isNine ? [] : [fencing])]),
    ...section('net', [
      'protocol C;',
      ...(isNine ? [fencing] : []),
      'ping-int 2;',
      'ping-timeout 10;',
      'connect-int 2;',
      'cram-hmac-alg sha256;',
      `shared-secret "${secret}";`,
      // After a split brain, only a replica to which nothing was written is ever discarded.
      'after-sb-0pri discard-zero-changes;',
      'after-sb-1pri consensus;',
    ]),
    ...section('handlers', ['fence-peer', 'split-brain', 'after-resync-target'].map(handler)),
    ...section('volume 0', [`device minor ${port};`, `disk ${disk};`, 'meta-disk internal;']),
    ...hostSection(own, peer),
    ...hostSection(peer, own),
  ]);
  return ['# Written by ha, which overwrites any change.', ...resource, ''].join('\n');
}

/**
 * Brings the file up to date, and returns true if it has changed. `reading` is the state of the
 * resource, or null if it is down. A resource that is up keeps its backing device, and one that is
 * connected also keeps the address that was chosen for it.
 */
export async function writeResourceFile(
  act: VolumeAct,
  reading: DrbdReading | null,
): Promise<boolean> {
  const {host, resource} = act;
  const path = `${host.root ?? ''}/etc/drbd.d/${resource.name}.res`;
  const before = await readFile(path, 'utf8').catch(() => '');
  if (before !== '' && !before.startsWith('# Written by ha'))
    throw new VolumeFault('mismatch', `${path} was not written by ha. Remove it, or remove "mnt"`);
  const peer = peerOf(act);
  // The peer's address is the last one in the file.
  const [, former] = /([^\s[\]]+)\]?:\d+$/.exec(optionIn(before, 'address') ?? '') ?? [];
  const kept = reading !== null && !isAlone(reading.peers) ? former : undefined;
  const heard = host.addressesOf?.(peer).find((one) => isIP(one) !== 0 && !one.includes('%'));
  const address = resource.peerAddress ?? kept ?? heard ?? former;
  if (address === undefined) {
    const way = `Start the daemon on ${peer}, or set address@NODE for both nodes`;
    throw new VolumeFault('unreachable', `the address of ${peer} is not known. ${way}`);
  }
  const text = resourceText({
    name: resource.name,
    port: resource.volumePort,
    disk: (reading && optionIn(before, 'disk')) ?? resource.below,
    secret: await derivedSecret(act),
    isNine: Number.parseInt((await versionOf(host)) ?? '', 10) >= 9,
    // drbdadm recognizes the local section by the host name.
    own: {name: hostname(), address: resource.ownAddress ?? (await sourceAddress(act, address))},
    peer: {name: peer, address},
  });
  if (text !== before) await replaceFile(path, text, {mode: 0o600});
  return text !== before;
}

/** Returns the local address from which the kernel would reach `address`. */
async function sourceAddress(act: VolumeAct, address: string): Promise<string> {
  const source = /\bsrc (\S+)/.exec(await query(act, 'ip', 'route', 'get', address))?.[1];
  if (source !== undefined) return source;
  throw new VolumeFault('unreachable', `this node has no address from which to reach ${address}`);
}

/** Derives the secret with which the two replicas authenticate each other from the cluster key. */
async function derivedSecret({host, resource}: VolumeAct): Promise<string> {
  const keys = await readKeyFile(`${host.environment?.['HA_CONF']}/secret.key`);
  if (!keys.ok) throw new VolumeFault('unreadable', keys.error.message);
  const mac = createHmac('sha256', keys.value[0]!.secret).update(`drbd ${resource.volumePort}`);
  return mac.digest('base64url');
}
