/**
 * Exports a disk to other machines over iSCSI. Clients must never see a disk with a wrong identity
 * (such as its serial number), so a start has three steps:
 * - Create a target to which only the daemon can log in.
 * - Log in, and compare the disk's identity with the configured one.
 * - If they match, give the clients access.
 *
 * If another program already uses the target name for a different disk, that target is left alone.
 */

import {randomBytes} from 'node:crypto';
import {setTimeout as sleep} from 'node:timers/promises';
import {messageOf} from '../../../base/common/result.ts';
import type {IscsiShare, LunIdentity} from './type.ts';
import {Places} from '../../../base/common/places.ts';
import {allOf, answer, commandLine, Deadline, defineDriver, done, failed} from '../../kit.ts';
import {notReady, pathReady, ready, refusal, refused, unlessProvided, unsure} from '../../kit.ts';
import type {Act, DefinedDriver, DriverHost, ProbeOutcome, Readiness, Untimed} from '../../kit.ts';
import {inquire} from './inquiry.ts';
import {keepIdentity, readKept} from './kept-identity.ts';
import {guestStem, type Seen, type Target, type TargetServer} from './server-types.ts';
import {serverFor} from './servers.ts';
import {lookOf, runAll, type CommandFault} from './share-order.ts';
import {isOfTrial} from './trial-names.ts';
import {readFile, stat} from 'node:fs/promises';
import {inTime} from '../../../base/host/in-time.ts';
import {accessFault} from '../../../base/host/secret-file.ts';

/**
 * Time limit for asking the iSCSI server for the identity of a disk, ms. The answer usually comes
 * at once, but some servers need time to read their configuration first.
 */
const inquiryMsMax = 10_000;
const againMs = 100;
/** How long a server may take to remove a target after the command, ms. */
const goneMsMax = 5_000;
/**
 * Allows only one change at a time. Otherwise two changes could pick the same target number, or
 * overwrite each other's lines in the server's configuration file.
 */
const changing = new Places(1);

export function createIscsiShareDriver(host: DriverHost): DefinedDriver<IscsiShare> {
  // The targets that should exist: they were up, and this daemon has not removed them. With this
  // set, a probe can report that a target has disappeared unexpectedly.
  const served = new Set<string>();
  return defineDriver(host, {
    type: 'share.iscsi',
    label: ({iqn, lun}) => `${iqn} lun ${lun}`,
    describe: ({device, iqn}, action) =>
      action === 'start' ? [`serve ${device} as ${iqn}`] : [`remove the target ${iqn}`],
    foresee,
    async probe(act) {
      const {iqn} = act.resource;
      const found = await probe(act, served.has(iqn));
      if (found.state === 'up') served.add(iqn);
      return found;
    },
    ready: shareReady,
    start: (act) => changing.within(() => start(act)),
    async stop(act) {
      const outcome = await changing.within(() => stop(act));
      if (outcome.kind === 'done') served.delete(act.resource.iqn);
      return outcome;
    },
  });
}

interface Found {
  readonly server: TargetServer;
  readonly seen: Seen;
  /** The target as it is now. Null if the server has no target with this name. */
  readonly there: Target | null;
}

/** Reads the target's state. Returns an error message if this fails. */
async function look(act: Act<IscsiShare>): Promise<Found | string> {
  const {host, resource} = act;
  const server = await serverFor(resource, host);
  if (typeof server === 'string') return server;
  try {
    const seen = await server.look(lookOf(act), resource);
    return {server, seen, there: seen.targets.find(({iqn}) => iqn === resource.iqn) ?? null};
  } catch (error) {
    return messageOf(error);
  }
}

/** How the target differs from the configuration. Null if it does not. */
function differenceOf({device, lun, identity, clients}: IscsiShare, there: Target): string | null {
  const unit = there.units.find((one) => one.lun === lun);
  if (unit === undefined) return `it has no lun ${lun}`;
  if (unit.device !== device) {
    return unit.device === ''
      ? `its lun ${lun} has no device, but should serve ${device}`
      : `its lun ${lun} is ${unit.device}, not ${device}`;
  }
  if (unit.naa !== null && unit.naa !== identity.naa) {
    return `its lun ${lun} has the NAA identifier ${unit.naa}, not ${identity.naa}`;
  }
  if (!unit.isOnline) return `its lun ${lun} is offline`;
  const others = there.units.filter((one) => one !== unit).map((one) => one.device);
  if (others.length > 0) return `it also serves ${others.join(' ')}`;
  // Initiator names are case-insensitive, and LIO stores them in lower case.
  const admitted = new Set(there.clients.map((client) => client.toLowerCase()));
  const closed = clients.filter((client) => !admitted.has(client.toLowerCase()));
  return closed.length === 0 ? null : `it denies access to ${closed.join(' ')}`;
}

/**
 * True if the target serves a disk other than the configured one. Somebody else must have created
 * such a target, because even an interrupted start adds only the configured disk.
 */
function isForeign({device}: IscsiShare, {units}: Target): boolean {
  return units.some((unit) => unit.device !== device);
}

/** True if the target serves a test clone from `ha dr test` instead of the configured disk. */
function isTried({device}: IscsiShare, {units}: Target): boolean {
  return units.some((unit) => unit.device !== device && isOfTrial(unit.device));
}

async function probe(act: Act<IscsiShare>, wasServed: boolean): Promise<ProbeOutcome> {
  const {resource} = act;
  const {iqn, device, identity} = resource;
  const found = await look(act);
  if (typeof found === 'string') return answer('unknown', found);
  const {there} = found;
  if (there === null) {
    if (!wasServed) return answer('down', `${iqn} is not served`);
    const why = 'the iSCSI server was restarted, or somebody removed the target';
    return answer('down', `${iqn} is no longer served: ${why}`, 'absent');
  }
  if (isTried(resource, there)) {
    return answer('down', `${iqn} serves a test clone made by "ha dr test"`, 'busy');
  }
  const difference = differenceOf(resource, there);
  if (difference !== null) return answer('unknown', `${iqn}: ${difference}`, 'mismatch');
  return answer('up', `${device} is served as naa.${identity.naa}`);
}

async function shareReady(act: Act<IscsiShare>): Promise<Readiness> {
  const {resource} = act;
  const secret = await readSecret(resource);
  return allOf(
    unlessProvided(act, await serverReady(act)),
    pathReady(act, resource.device, 'device or file'),
    typeof secret === 'string'
      ? unlessProvided(act, refusal(secret), {path: resource.chap!.file})
      : null,
  );
}

async function serverReady(act: Act<IscsiShare>): Promise<Readiness> {
  const found = await look(act);
  if (typeof found === 'string') return refusal(found);
  const {resource} = act;
  const {server, seen, there} = found;
  const difference =
    there === null || isTried(resource, there) ? null : differenceOf(resource, there);
  if (difference !== null) return notReady(`${resource.iqn} already exists, but ${difference}`);
  const lacks = server.lacks(resource, seen);
  return lacks === null
    ? ready('the iSCSI server answers')
    : notReady(`the iSCSI server does not support ${lacks}`);
}

async function start(act: Act<IscsiShare>): Promise<Untimed> {
  const {resource, context} = act;
  const {iqn, device, identity} = resource;
  let found = await look(act);
  if (typeof found === 'string') return refused(found);
  // If a disaster recovery test (`ha dr test`) is serving a clone through this iSCSI target, remove
  // the test's target. A real start has priority over a test.
  if (found.there !== null && isTried(resource, found.there)) {
    context.log(
      `${iqn} serves a test clone made by "ha dr test". ` +
        'Removing this target so that the service can start',
    );
    await runAll(act, 'start', found.server.drop(resource, found.seen));
    found = await look(act);
    if (typeof found === 'string') return refused(found);
  }
  const {server, there} = found;
  if (there !== null) {
    const difference = differenceOf(resource, there);
    if (difference === null) return done(`${iqn} is already served`);
    return refused(
      `${iqn} already exists, but ${difference}. The target was left unchanged`,
      'mismatch',
    );
  }
  const lacks = server.lacks(resource, found.seen);
  if (lacks !== null)
    return refused(`this host's iSCSI server does not support ${lacks}`, 'unsupported');
  const secret = await readSecret(resource);
  if (typeof secret === 'string') return refused(secret);
  const kept = await readKept(act);
  if (typeof kept === 'string') return refused(kept);
  const fault = await open(act, found, secret?.text ?? null);
  if (fault === null) {
    await keepIdentity(act, kept);
    return done(`${device} is served as naa.${identity.naa}`);
  }
  // The start has failed before all clients had access. An incomplete target is of no use, so it is
  // removed.
  const dropped = await drop(act, 'start');
  return dropped === null ? refused(fault) : failed(fault);
}

/** Creates the target. The clients get access LAST, after the identity of the disk was checked. */
async function open(
  act: Act<IscsiShare>,
  {server, seen}: Found,
  secret: string | null,
): Promise<string | null> {
  const {resource} = act;
  const {iqn, lun, identity} = resource;
  // The target has no CHAP secret during the identity check. To keep others out, it admits only one
  // initiator, whose name is random.
  const guest = `${guestStem}${randomBytes(8).toString('hex')}`;
  const begun = await runAll(act, 'start', server.setUp(resource, seen, guest));
  if (begun !== null) return begun.text;
  const found = await ask(act, server, guest);
  const difference = typeof found === 'string' ? found : otherThan(identity, found, server);
  if (difference !== null)
    return `${iqn} lun ${lun} failed the identity check, so no client gets access: ${difference}`;
  const opened = await runAll(act, 'start', server.open(resource, seen, {guest, secret}));
  return opened?.text ?? null;
}

/**
 * Reads the disk's identity, with retries, because some servers need a moment to serve a new disk.
 */
async function ask(
  act: Act<IscsiShare>,
  server: TargetServer,
  guest: string,
): Promise<LunIdentity | string> {
  const {iqn, lun} = act.resource;
  const {deadline, signal} = act.context;
  const wait = deadline.atMost(inquiryMsMax);
  try {
    const portal = await server.portal(lookOf(act), act.resource);
    for (;;) {
      const restMs = wait.leftMs;
      const found = await inquire({...portal, iqn, lun, initiator: guest}, restMs);
      if (typeof found !== 'string' || restMs < 2 * againMs) return found;
      if (signal.aborted) return found;
      await sleep(againMs);
    }
  } catch (error) {
    return messageOf(error);
  }
}

function otherThan(
  wanted: LunIdentity,
  seen: LunIdentity,
  {isSilentOn = [], mayLack = []}: Pick<TargetServer, 'isSilentOn' | 'mayLack'>,
): string | null {
  const keys = ['naa', 'serial', 'vendor', 'product'] as const;
  const isExcused = (key: keyof LunIdentity): boolean =>
    isSilentOn.includes(key) || (seen[key] === '' && mayLack.includes(key));
  const wrong = keys.filter((key) => wanted[key] !== seen[key] && !isExcused(key));
  if (wrong.length === 0) return null;
  return wrong.map((key) => `its ${key} is "${seen[key]}", not "${wanted[key]}"`).join(', ');
}

/** Removes the target. Returns null if it is completely gone, otherwise the error. */
async function drop(act: Act<IscsiShare>, action: 'start' | 'stop'): Promise<CommandFault | null> {
  const found = await look(act);
  if (typeof found === 'string') return {text: found, isUnknown: true};
  const {server, seen, there} = found;
  if (there === null) return null;
  const fault = await runAll(act, action, server.drop(act.resource, seen));
  if (fault !== null) return fault;
  const wait = Deadline.in(goneMsMax);
  for (;;) {
    const left = await look(act);
    if (typeof left === 'string') return {text: left, isUnknown: true};
    if (left.there === null) return null;
    if (wait.isOver) {
      return {
        text: `${act.resource.iqn} still exists, although its removal was requested`,
        isUnknown: false,
      };
    }
    await sleep(againMs);
  }
}

async function stop(act: Act<IscsiShare>): Promise<Untimed> {
  const {resource} = act;
  const {iqn, device} = resource;
  const found = await look(act);
  if (typeof found === 'string') return unsure(found);
  if (found.there === null) return done(`${iqn} is not served`);
  if (isForeign(resource, found.there)) {
    if (isTried(resource, found.there)) {
      return done(`${iqn} serves a test clone made by "ha dr test"`);
    }
    const all = found.there.units.map((unit) => unit.device).join(' ');
    return refused(
      `${iqn} was not removed, because it serves a disk other than ${device}. ` +
        `Its disks: ${all}`,
      'mismatch',
    );
  }
  const fault = await drop(act, 'stop');
  if (fault === null) return done(`${iqn} is no longer served`);
  return {kind: fault.isUnknown ? 'unknown' : 'failed', detail: fault.text};
}

/** The commands that a start or stop would run now. */
async function foresee(act: Act<IscsiShare>, action: 'start' | 'stop'): Promise<readonly string[]> {
  const {resource} = act;
  const found = await look(act);
  if (typeof found === 'string') return [`(${found})`];
  const {server, seen, there} = found;
  if ((there === null) === (action === 'stop')) return [];
  const guests = {guest: `${guestStem}RANDOM`, secret: resource.chap && '***'};
  const commands =
    action === 'stop'
      ? server.drop(resource, seen)
      : [...server.setUp(resource, seen, guests.guest), ...server.open(resource, seen, guests)];
  return commands.map(({argv, input}) =>
    input === undefined ? commandLine(argv) : `${commandLine(argv)} <<<${commandLine([input])}`,
  );
}

// Reads the CHAP secret that clients need to log in. It is the only line of a file that only root
// can read.

/** Timeout for reading the file, ms. After it, the file system counts as hung. */
const readMsMax = 5_000;
/**
 * A valid secret has at least twelve characters (RFC 7143, 9.2.1). Double quotes and backslashes
 * are not allowed, because one of the supported iSCSI servers needs the secret as a quoted string,
 * and these characters would break the quoting.
 */
const pattern = /^[\x21\x23-\x5b\x5d-\x7e]{12,255}$/;

/** Returns the CHAP secret, or why it can not be used. Null if clients need none. */
async function readSecret({chap}: IscsiShare): Promise<{readonly text: string} | string | null> {
  if (chap === null) return null;
  const {file} = chap;
  const late = `${file}: its file system does not answer`;
  return inTime({name: `secret ${file}`, deadlineMs: readMsMax, late}, async () => {
    try {
      const {mode} = await stat(file);
      const fault = await accessFault(file, mode);
      if (fault !== null) return fault;
      const secret = (await readFile(file, 'utf8')).replace(/\n$/, '');
      if (pattern.test(secret)) return {text: secret};
      return (
        `${file}: the CHAP secret must be one line of 12 to 255 characters, ` +
        'without spaces, quotes or backslashes'
      );
    } catch (error) {
      return `${file} cannot be read: ${(error as NodeJS.ErrnoException).code}`;
    }
  });
}
