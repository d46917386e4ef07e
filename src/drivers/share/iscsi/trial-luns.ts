/**
 * Exports cloned disks over iSCSI during a disaster recovery test (`ha dr test`), which runs on a
 * clone of the replica. A cloned disk has the same name and identity as the production disk, so
 * that clients recognize their file system. A client that can reach both could mix them up, so the
 * clone is not exported if there is such a client.
 */

import type {IscsiShare} from './type.ts';
import {commandLine, restOf} from '../../kit.ts';
import type {ActContext, DriverHost, ServiceConfig} from '../../kit.ts';
import {createIscsiShareDriver} from './driver.ts';
import {readKept} from './kept-identity.ts';
import {volumeOf} from './trial-names.ts';
import {untilDevice} from './volume-device.ts';

export interface TrialPlace {
  /** The name of the replicated dataset on the node that runs the service (the key `src`). */
  readonly source: string;
  /** `root` is the dataset on this node that holds the replica. `trial` is its test clone. */
  readonly root: string;
  readonly trial: string;
  /** Where the clone is mounted. */
  readonly folder: string;
}

interface TrialContext {
  readonly host: DriverHost;
  readonly context: ActContext;
  readonly place: TrialPlace;
}

/** Serves the cloned disks. Returns lines that describe them, or an error message. */
export async function showLuns(at: TrialContext): Promise<readonly string[] | string> {
  const {host, context, place} = at;
  const driver = createIscsiShareDriver(host);
  const lines: string[] = [];
  for (const {share, trial, copy} of lunsOf(context.service, place)) {
    const rivals = rivalsOf(share, host);
    if (rivals !== null) {
      lines.push(rivals);
      continue;
    }
    const kept = await readKept({host, resource: share, context}, copy);
    if (typeof kept === 'string') return kept;
    await untilDevice(trial.device, context);
    const outcome = await driver.start(trial, restOf(context));
    if (outcome.kind !== 'done') return `${share.rid}: ${outcome.detail}`;
    const {iqn, lun, clients, identity} = share;
    const login = ['iscsiadm', '-m', 'node', '-T', iqn, '-p', host.node, '-o', 'new', '-l'];
    lines.push(`${iqn} lun ${lun}, naa.${identity.naa}, for ${clients.join(' ')}:`);
    lines.push(`  ${commandLine(login)}`);
  }
  return lines;
}

/** What `showLuns` would do, for `--dry-run`. */
export function foreseeLuns({host, context, place}: TrialContext): readonly string[] {
  return lunsOf(context.service, place).map(
    ({share, trial}) =>
      rivalsOf(share, host) ??
      `would serve ${trial.device} as ${share.iqn} lun ${share.lun} to ${share.clients.join(' ')}`,
  );
}

/** Returns an error message if a client could reach both the original disk and the clone. */
function rivalsOf({rid, clients, clientsElsewhere}: IscsiShare, {node}: DriverHost): string | null {
  const rivals = clients.filter(
    (one) => one === 'ALL' || ['ALL', one].some((other) => clientsElsewhere.includes(other)),
  );
  if (rivals.length === 0) return null;
  const remedy = `In the key "clients@${node}", list only this site's clients`;
  return (
    `the test clone of ${rid} is not served, because the clients ${rivals.join(' ')} could ` +
    'also reach the original disk and confuse the two disks. ' +
    remedy
  );
}

/**
 * Removes the iSCSI targets of the test clones, and no others. Returns null on success, otherwise
 * an error message.
 */
export async function hideLuns({host, context, place}: TrialContext): Promise<string | null> {
  const driver = createIscsiShareDriver(host);
  for (const {trial} of lunsOf(context.service, place)) {
    const {kind, untouched, detail} = await driver.stop(trial, restOf(context));
    if (kind !== 'done' && untouched !== true) return `${trial.rid}: ${detail}`;
  }
  return null;
}

interface TriedLun {
  readonly share: IscsiShare;
  /**
   * The configuration of the shared disk, with the device of the clone in place of the original.
   */
  readonly trial: IscsiShare;
  /** The replica's dataset that contains the disk. */
  readonly copy: string;
}

function lunsOf(service: ServiceConfig, place: TrialPlace): readonly TriedLun[] {
  return service.resources.flatMap((share) => {
    if (share.type !== 'share.iscsi' || share.disabled) return [];
    const found = placeOf(share.device, service, place);
    if (found === null) return [];
    return [{share, trial: {...share, device: found.device}, copy: found.copy}];
  });
}

/**
 * Finds this node's copies of a disk that the service exports in production. Returns the path of
 * the disk in the test clone (`device`), and the dataset of the replica that holds the disk
 * (`copy`). Null if the disk is not replicated.
 */
export function placeOf(
  device: string,
  {resources}: Pick<ServiceConfig, 'resources'>,
  {source, root, trial, folder}: TrialPlace,
): {readonly device: string; readonly copy: string} | null {
  const volume = volumeOf(device);
  if (volume !== null) {
    const rest = within(volume, source) ?? within(volume, root);
    if (rest === null) return null;
    return {device: `${device.slice(0, -volume.length)}${trial}${rest}`, copy: `${root}${rest}`};
  }
  for (const one of resources) {
    if (one.type !== 'fs' || one.fsType !== 'zfs') continue;
    const [below, path] = [within(one.device, source), within(device, one.mountPoint)];
    if (below === null || path === null) continue;
    return {device: `${folder}${below}${path}`, copy: `${root}${below}`};
  }
  return null;
}

/**
 * Returns the part of `path` after `parent`: `/web` for `tank/web` and `tank`. Null if `path` is
 * not below `parent`.
 */
function within(path: string, parent: string): string | null {
  return `${path}/`.startsWith(`${parent}/`) ? path.slice(parent.length) : null;
}
