/**
 * Devices that a program uses without a file system. They exist on every node that can access them,
 * so they are neither up nor down. A start checks that all of them exist, and sets their owner and
 * mode.
 */

import type {RawResource} from './type.ts';
import {plural} from '../../../base/common/plural.ts';
import {allOf, commandLine, defineDriver, done, neutral, pathReady, refused} from '../../kit.ts';
import {runStep} from '../../kit.ts';
import type {Act, DefinedDriver, DriverHost, ProbeOutcome, Untimed} from '../../kit.ts';
import {identify} from '../../kit/device-identity.ts';

/** Timeout for stat(2) of a device, ms. */
const statMs = 5_000;
/** Maximum number of devices that are named in the status. The others are only counted. */
const shownMax = 4;

export function createRawDriver(host: DriverHost): DefinedDriver<RawResource> {
  return defineDriver(host, {
    type: 'disk.raw',
    label,
    describe: (resource, action) =>
      action === 'stop' ? [] : commandsOf(resource).map((argv) => commandLine(argv)),
    probe: ({resource}) => probe(resource),
    ready: (act) => allOf(...act.resource.devices.map((one) => pathReady(act, one, 'device'))),
    start,
    stop: async () => done('nothing to stop'),
  });
}

function label({devices}: RawResource): string {
  const more = devices.length - shownMax;
  return [...devices.slice(0, shownMax), ...(more > 0 ? [`and ${more} more`] : [])].join(', ');
}

function commandsOf({devices, user, group, mode}: RawResource): readonly (readonly string[])[] {
  const owner = `${user ?? ''}${group === null ? '' : `:${group}`}`;
  return [
    ...(owner === '' ? [] : [['chown', owner, ...devices]]),
    ...(mode === null ? [] : [['chmod', mode, ...devices]]),
  ];
}

/** Returns what is wrong with the devices. Empty if all of them exist. */
async function faultsOf({devices}: RawResource): Promise<readonly string[]> {
  const faults: string[] = [];
  for (const device of devices) {
    const found = await identify(device, statMs);
    if (found === 'missing') faults.push(`${device} is missing`);
    else if (found === 'hung') faults.push(`${device} is not responding to stat`);
    else if (found.kind !== 'block' && found.kind !== 'character') {
      faults.push(`${device} is not a device`);
    }
  }
  return faults;
}

const existText = ({devices}: RawResource): string =>
  plural(devices.length, 'device exists', 'devices exist');

async function probe(resource: RawResource): Promise<ProbeOutcome> {
  const faults = await faultsOf(resource);
  if (faults.length > 0) return {...neutral(faults.join(', ')), impaired: true};
  return neutral(existText(resource));
}

async function start(act: Act<RawResource>): Promise<Untimed> {
  const faults = await faultsOf(act.resource);
  if (faults.length > 0) return refused(faults.join(', '));
  for (const argv of commandsOf(act.resource)) {
    const outcome = await runStep(act, 'start', argv, commandLine(argv));
    if (outcome.kind !== 'done') return outcome;
  }
  return done(existText(act.resource));
}
