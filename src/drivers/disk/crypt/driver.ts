/**
 * A device that is encrypted with LUKS (cryptsetup(8)). sysfs shows which encrypted devices are
 * open.
 */

import {stat} from 'node:fs/promises';
import type {CryptResource} from './type.ts';
import {drbdOfPath} from '../../../base/common/drbd-path.ts';
import {allOf, answer, call, commandLine, defineDriver, outcomeOf, pathReady} from '../../kit.ts';
import {ready, refusal, refused, runStep, unlessProvided, withTools} from '../../kit.ts';
import type {Act, DefinedDriver, DriverHost, ProbeOutcome, Readiness, Untimed} from '../../kit.ts';
import {identify, type Identity} from '../../kit/device-identity.ts';
import {inTime} from '../../../base/host/in-time.ts';
import {accessFault} from '../../../base/host/secret-file.ts';
import {readMappedDevices} from '../mapped-devices.ts';
import {untilFree} from '../../kit/until-free.ts';

/** A file system counts as hung if stat(2) of a file takes longer than this many ms. */
const statMs = 5_000;

export function createCryptDriver(host: DriverHost): DefinedDriver<CryptResource> {
  return defineDriver(host, {
    type: 'disk.crypt',
    label: ({device, name}) => `${device}@/dev/mapper/${name}`,
    describe: (resource, action) => [
      commandLine(
        action === 'start' ? openCommand(resource, resource.device) : closeCommand(resource),
      ),
    ],
    probe: ({resource}) => probe(resource),
    ready: cryptReady,
    start,
    stop: (act) => untilFree(act.context, () => runStep(act, 'stop', closeCommand(act.resource))),
  });
}

/**
 * Returns the command that opens the device. The command contains the path of the key file and not
 * the key, because every user can see the arguments of a process.
 */
function openCommand({name, keyFile}: CryptResource, device: string): readonly string[] {
  return ['cryptsetup', 'open', '--type', 'luks', '--key-file', keyFile, device, name];
}

function closeCommand({name}: CryptResource): readonly string[] {
  return ['cryptsetup', 'close', name];
}

async function probe({name}: CryptResource): Promise<ProbeOutcome> {
  const devices = await readMappedDevices();
  if (typeof devices === 'string') return answer('unknown', devices);
  const found = devices.find((device) => device.name === name);
  if (found === undefined) return answer('down', `/dev/mapper/${name} is not open`);
  if (found.uuid.startsWith('CRYPT-')) return answer('up', `/dev/mapper/${name} is open`);
  return answer(
    'unknown',
    `/dev/mapper/${name} exists, but is not an encrypted device`,
    'mismatch',
  );
}

/** The key is not tried, because that reads the disk, and takes a second and much memory. */
function cryptReady(act: Act<CryptResource>): Promise<Readiness> {
  const {device, keyFile: path} = act.resource;
  return withTools(act, ['cryptsetup'], async () => {
    const fault = await keyFault(path);
    const key = fault === null ? ready(`the key file ${path} is there`) : refusal(fault);
    return allOf(pathReady(act, device, 'device or file'), unlessProvided(act, key, {path}));
  });
}

async function start(act: Act<CryptResource>): Promise<Untimed> {
  const {resource} = act;
  const found = await deviceOf(resource.device);
  if (typeof found === 'string') return refused(found, 'absent');
  const fault = await keyFault(resource.keyFile);
  if (fault !== null) return refused(fault);
  // For a DRBD path, use the block device that the path was resolved to. Pass any other path to
  // cryptsetup as configured. In particular, do not replace an image file with an existing loop
  // device, which may map only a part of the file.
  const device = drbdOfPath(resource.device) === null ? resource.device : found.path;
  const argv = openCommand(resource, device);
  const result = await call({...act, action: 'start', argv});
  const outcome = outcomeOf(argv.join(' '), result);
  const meaning = result.kind === 'exited' ? meanings[result.code ?? 0] : undefined;
  return meaning === undefined ? outcome : {...outcome, detail: `${outcome.detail}: ${meaning}`};
}

/** What some exit codes of cryptsetup(8) mean. */
const meanings: Readonly<Record<number, string>> = {
  2: 'the key is wrong for this device',
  4: 'the device cannot be read',
  5: 'the device is open under another name, or in use',
};

/** Finds the device or image file. Returns an error message if it can not be opened. */
async function deviceOf(device: string): Promise<Identity | string> {
  const found = await identify(device, statMs);
  if (found === 'hung') return `${device} is not responding to stat`;
  if (found === 'missing') return `${device}: no such device or file`;
  if (found.kind === 'block' || found.kind === 'file') return found;
  return `${device} is neither a block device nor an image file`;
}

async function keyFault(path: string): Promise<string | null> {
  const ask = async (): Promise<string | null> => {
    try {
      const found = await stat(path);
      if (!found.isFile()) return `${path}: the key file is not a regular file`;
      return await accessFault(path, found.mode);
    } catch (error) {
      return `${path}: the key cannot be read: ${(error as NodeJS.ErrnoException).code}`;
    }
  };
  const late = `${path} is not responding to stat`;
  return inTime({name: `key ${path}`, deadlineMs: statMs, late}, ask);
}
