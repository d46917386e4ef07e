/**
 * A Linux software RAID array, identified by its UUID. A running array is found by the symbolic
 * link that udev creates for its UUID. If this link is missing, mdadm is asked for the UUID of each
 * running array.
 *
 * The array must not be assembled at boot. Nothing on the disks shows which host is using them, so
 * two nodes could write at the same time and destroy the data.
 */

import {realpath} from 'node:fs/promises';
import {basename} from 'node:path';
import type {MdResource} from './type.ts';
import type {ProbeOutcome} from '../../../failover/types.ts';
import {commandLine} from '../../../base/common/shell-word.ts';
import {plural} from '../../../base/common/plural.ts';
import {call, type DriverHost} from '../../kit/call.ts';
import {outcomeOf, refused, sentence, type Untimed} from '../../kit/outcome.ts';
import {answer} from '../../kit/verdict.ts';
import {ArrayUuids, type Identified} from './identity.ts';
import {parseMdstat, parseUuid, type MdArray} from './text.ts';
import {untilFree} from '../until-free.ts';
import {FoundDisks} from '../../kit/ready/found-disks.ts';
import {raidReport} from '../../../base/os/linux/block-devices.ts';
import {arrayReady} from './ready.ts';
import {defineDriver, runStep, type DefinedDriver, type Act} from '../../kit/act.ts';

interface ArrayAct extends Act<MdResource> {
  readonly uuid: string;
}

export function createMdDriver(host: DriverHost): DefinedDriver<MdResource> {
  const uuids = new ArrayUuids();
  const disks = new FoundDisks();

  const recall = (asked: Act<MdResource>): Promise<Identified> =>
    uuids.recall(asked, async (uuid) => {
      const array = await findArray({...asked, uuid});
      return array !== null && typeof array !== 'string';
    });
  return defineDriver(host, {
    type: 'disk.md',
    label: ({uuid, members}) => uuid ?? members.join(' '),
    describe: (resource, action) => [describe(resource, action)],
    async foresee(asked, action) {
      const found = await uuids.read(asked);
      return found.uuid === null
        ? [`# ${found.fault}`]
        : foresee({...asked, uuid: found.uuid}, action);
    },
    async probe(asked) {
      const found = await recall(asked);
      if (found.uuid !== null) return probe({...asked, uuid: found.uuid});
      return answer(found.isAbsent ? 'down' : 'unknown', found.fault);
    },
    ready: (act) => arrayReady(act, disks),
    async start(asked) {
      const found = await uuids.read(asked);
      return found.uuid === null ? refused(found.fault) : start({...asked, uuid: found.uuid});
    },
    async stop(asked) {
      const found = await recall(asked);
      if (found.uuid !== null) return stop({...asked, uuid: found.uuid});
      return {kind: found.isAbsent ? 'done' : 'failed', detail: found.fault};
    },
  });
}

function describe(resource: MdResource, action: 'start' | 'stop'): string {
  const {uuid, members} = resource;
  const end = uuid === null ? ` # the array on ${members.join(' ')}` : '';
  return action === 'start'
    ? `${commandLine(assembleCommand(resource, uuid ?? 'UUID'))}${end}`
    : `mdadm --stop /dev/mdN${uuid === null ? end : ` # the one with UUID ${uuid}`}`;
}

function assembleCommand(
  {device, degraded}: Pick<MdResource, 'device' | 'degraded'>,
  uuid: string,
): readonly string[] {
  const flag = degraded ? '--run' : '--readonly';
  return ['mdadm', '--assemble', flag, `/dev/md/${device}`, `--uuid=${uuid}`];
}

/**
 * Returns our array, or null if it is not assembled. Returns an error message if its state is
 * unknown.
 */
async function findArray(act: ArrayAct): Promise<MdArray | null | string> {
  const arrays = await readArrays(act.host.root ?? '');
  if (typeof arrays === 'string') return arrays;
  const linked = await linkedArray(act, arrays);
  if (linked !== null) return linked;
  for (const array of arrays) {
    const argv = ['mdadm', '--detail', '--export', `/dev/${array.name}`];
    const result = await call({...act, action: 'status', argv});
    const uuid = result.kind === 'exited' && result.code === 0 ? parseUuid(result.stdout) : null;
    if (uuid === act.uuid) return array;
    if (uuid !== null) continue;
    return `${array.name}: ${sentence(argv.join(' '), result)}`;
  }
  return null;
}

async function foresee(act: ArrayAct, action: 'start' | 'stop'): Promise<readonly string[]> {
  if (action === 'start') return [commandLine(assembleCommand(act.resource, act.uuid))];
  const array = await findArray(act);
  if (typeof array === 'string') return [`# ${array}`];
  return array === null ? [] : [`mdadm --stop /dev/${array.name}`];
}

async function readArrays(root: string): Promise<readonly MdArray[] | string> {
  const report = await raidReport(root);
  return typeof report === 'string' ? report : parseMdstat(report.text);
}

/** Finds our array by the link that udev creates for each running array. */
async function linkedArray(act: ArrayAct, arrays: readonly MdArray[]): Promise<MdArray | null> {
  try {
    const device = await realpath(`/dev/disk/by-id/md-uuid-${act.uuid}`);
    return arrays.find(({name}) => name === basename(device)) ?? null;
  } catch {
    return null; // There is no such link, so mdadm must be asked.
  }
}

async function probe(act: ArrayAct): Promise<ProbeOutcome> {
  const {uuid} = act;
  const array = await findArray(act);
  if (typeof array === 'string') return answer('unknown', array);
  if (array === null) return answer('down', `${uuid} is not assembled`);
  const {name, isActive, missing, sync} = array;
  if (!isActive)
    return answer(
      'unknown',
      `${name} is assembled but inactive. For details: mdadm --detail /dev/${name}`,
      'mismatch',
    );
  const parts = [`${name} active`, missing > 0 ? `${plural(missing, 'member')} missing` : '', sync];
  const up = answer('up', parts.filter((part) => part !== '').join(', '));
  return missing > 0 ? {...up, impaired: true} : up;
}

async function start(act: ArrayAct): Promise<Untimed> {
  const array = await findArray(act);
  if (typeof array === 'string') return refused(array);
  if (array?.isActive === true) return {kind: 'done', detail: `${array.name} is already active`};
  if (array !== null) {
    return refused(
      `${array.name} is assembled but inactive. To stop it, type: mdadm --stop ` +
        `/dev/${array.name}`,
      'mismatch',
    );
  }
  const argv = assembleCommand(act.resource, act.uuid);
  const result = await call({...act, action: 'start', argv});
  const outcome = outcomeOf(argv.join(' '), result);
  // Exit code 2 means that mdadm found no free disk with this UUID. The disks may be in use because
  // udev has just assembled the array. So look for the array again before reporting a failure.
  if (result.kind === 'exited' && result.code === 2) {
    const isGone = (await findArray(act)) === null;
    if (isGone) return {...outcome, detail: `${outcome.detail}: no disk with this UUID was found`};
  } else if (outcome.kind !== 'done') return outcome;
  return act.resource.degraded ? {...outcome, kind: 'done'} : openWhole(act, outcome);
}

/**
 * Makes a newly assembled array writable if it has all its disks. Otherwise stops the array and
 * refuses the start, because a write would leave the missing disks outdated. mdadm assembles an
 * array even if disks are missing, which is why the caller keeps it read-only until this check.
 */
async function openWhole(act: ArrayAct, assembled: Untimed): Promise<Untimed> {
  const array = await findArray(act);
  if (typeof array === 'string') return {kind: 'unknown', detail: array};
  if (array === null) return assembled;
  const device = `/dev/${array.name}`;
  const isWhole = array.missing === 0;
  const ended = await command(act, ['mdadm', isWhole ? '--readwrite' : '--stop', device]);
  if (isWhole || ended.kind !== 'done') return ended;
  const hint = 'reconnect the missing disks, or set degraded = yes to start without them';
  return refused(`array ${act.uuid} is missing ${array.missing} of its disks: ${hint}`, 'degraded');
}

async function command(act: ArrayAct, argv: readonly string[]): Promise<Untimed> {
  return runStep(act, 'start', argv);
}

async function stop(act: ArrayAct): Promise<Untimed> {
  const array = await findArray(act);
  if (typeof array === 'string') return {kind: 'failed', detail: array};
  if (array === null) return {kind: 'done', detail: `${act.uuid} is not assembled`};
  const argv = ['mdadm', '--stop', `/dev/${array.name}`];
  return untilFree(act.context, async () => {
    return runStep(act, 'stop', argv);
  });
}
