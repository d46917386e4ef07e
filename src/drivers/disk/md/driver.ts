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
import type {Driver, DriverContext, ProbeOutcome} from '../../../failover/types.ts';
import {commandLine} from '../../../base/common/shell-word.ts';
import {plural} from '../../../base/common/plural.ts';
import {call, withRest, type DriverHost} from '../../kit/call.ts';
import {outcomeOf, refused, sentence, timed, type Untimed} from '../../kit/outcome.ts';
import {answer} from '../../kit/verdict.ts';
import {ArrayUuids, type Asked, type Identified} from './identity.ts';
import {parseMdstat, parseUuid, type MdArray} from './text.ts';
import {untilFree} from '../until-free.ts';
import {FoundDisks} from '../../kit/ready/found-disks.ts';
import {raidReport} from '../../../base/os/linux/block-devices.ts';
import {arrayReady} from './ready.ts';

interface Order extends Asked {
  readonly uuid: string;
}

export function createMdDriver(host: DriverHost): Driver<MdResource> {
  const uuids = new ArrayUuids();
  const disks = new FoundDisks();
  const askedFor = (resource: MdResource, context: DriverContext): Asked => ({
    host,
    resource,
    context,
    sinceMs: performance.now(),
  });
  const recall = (asked: Asked): Promise<Identified> =>
    uuids.recall(asked, async (uuid) => {
      const array = await findArray({...asked, uuid});
      return array !== null && typeof array !== 'string';
    });
  return {
    type: 'disk.md',
    label: ({uuid, members}) => uuid ?? members.join(' '),
    describe: (resource, action) => [describe(resource, action)],
    async foresee(resource, action, context) {
      const asked = askedFor(resource, context);
      const found = await uuids.read(asked);
      return found.uuid === null
        ? [`# ${found.fault}`]
        : foresee({...asked, uuid: found.uuid}, action);
    },
    async probe(resource, context) {
      const asked = askedFor(resource, context);
      const found = await recall(asked);
      if (found.uuid !== null) return probe({...asked, uuid: found.uuid});
      return answer(found.isAbsent ? 'down' : 'unknown', found.fault);
    },
    ready: (resource, context) => arrayReady({host, resource, context}, disks),
    start: (resource, context) =>
      timed(async () => {
        const asked = askedFor(resource, context);
        const found = await uuids.read(asked);
        return found.uuid === null ? refused(found.fault) : start({...asked, uuid: found.uuid});
      }),
    stop: (resource, context) =>
      timed(async () => {
        const asked = askedFor(resource, context);
        const found = await recall(asked);
        if (found.uuid !== null) return stop({...asked, uuid: found.uuid});
        return {kind: found.isAbsent ? 'done' : 'failed', detail: found.fault};
      }),
  };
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

function within(order: Order): Order {
  return {...order, context: withRest(order.context, order.sinceMs)};
}

/**
 * Returns our array, or null if it is not assembled. Returns an error message if its state is
 * unknown.
 */
async function findArray(order: Order): Promise<MdArray | null | string> {
  const arrays = await readArrays(order.host.root ?? '');
  if (typeof arrays === 'string') return arrays;
  const linked = await linkedArray(order, arrays);
  if (linked !== null) return linked;
  for (const array of arrays) {
    const argv = ['mdadm', '--detail', '--export', `/dev/${array.name}`];
    const result = await call({...within(order), action: 'status', argv});
    const uuid = result.kind === 'exited' && result.code === 0 ? parseUuid(result.stdout) : null;
    if (uuid === order.uuid) return array;
    if (uuid !== null) continue;
    const {deadlineMs} = order.context;
    return `${array.name}: ${sentence({program: argv.join(' '), result, deadlineMs})}`;
  }
  return null;
}

async function foresee(order: Order, action: 'start' | 'stop'): Promise<readonly string[]> {
  if (action === 'start') return [commandLine(assembleCommand(order.resource, order.uuid))];
  const array = await findArray(order);
  if (typeof array === 'string') return [`# ${array}`];
  return array === null ? [] : [`mdadm --stop /dev/${array.name}`];
}

async function readArrays(root: string): Promise<readonly MdArray[] | string> {
  const report = await raidReport(root);
  return typeof report === 'string' ? report : parseMdstat(report.text);
}

/** Finds our array by the link that udev creates for each running array. */
async function linkedArray(order: Order, arrays: readonly MdArray[]): Promise<MdArray | null> {
  try {
    const device = await realpath(`/dev/disk/by-id/md-uuid-${order.uuid}`);
    return arrays.find(({name}) => name === basename(device)) ?? null;
  } catch {
    return null; // There is no such link, so mdadm must be asked.
  }
}

async function probe(order: Order): Promise<ProbeOutcome> {
  const {uuid} = order;
  const array = await findArray(order);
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

async function start(order: Order): Promise<Untimed> {
  const array = await findArray(order);
  if (typeof array === 'string') return refused(array);
  if (array?.isActive === true) return {kind: 'done', detail: `${array.name} is already active`};
  if (array !== null) {
    return refused(
      `${array.name} is assembled but inactive. To stop it, type: mdadm --stop ` +
        `/dev/${array.name}`,
      'mismatch',
    );
  }
  const argv = assembleCommand(order.resource, order.uuid);
  const result = await call({...within(order), action: 'start', argv});
  const {deadlineMs} = order.context;
  const outcome = outcomeOf({program: argv.join(' '), result, deadlineMs});
  // Exit code 2 means that mdadm found no free disk with this UUID. The disks may be in use because
  // udev has just assembled the array. So look for the array again before reporting a failure.
  if (result.kind === 'exited' && result.code === 2) {
    const isGone = (await findArray(order)) === null;
    if (isGone) return {...outcome, detail: `${outcome.detail}: no disk with this UUID was found`};
  } else if (outcome.kind !== 'done') return outcome;
  return order.resource.degraded ? {...outcome, kind: 'done'} : openWhole(order, outcome);
}

/**
 * Makes a newly assembled array writable if it has all its disks. Otherwise stops the array and
 * refuses the start, because a write would leave the missing disks outdated. mdadm assembles an
 * array even if disks are missing, which is why the caller keeps it read-only until this check.
 */
async function openWhole(order: Order, assembled: Untimed): Promise<Untimed> {
  const array = await findArray(order);
  if (typeof array === 'string') return {kind: 'unknown', detail: array};
  if (array === null) return assembled;
  const device = `/dev/${array.name}`;
  const isWhole = array.missing === 0;
  const ended = await command(order, ['mdadm', isWhole ? '--readwrite' : '--stop', device]);
  if (isWhole || ended.kind !== 'done') return ended;
  const hint = 'reconnect the missing disks, or set degraded = yes to start without them';
  return refused(
    `array ${order.uuid} is missing ${array.missing} of its disks: ${hint}`,
    'degraded',
  );
}

async function command(order: Order, argv: readonly string[]): Promise<Untimed> {
  const result = await call({...within(order), action: 'start', argv});
  return outcomeOf({program: argv.join(' '), result, deadlineMs: order.context.deadlineMs});
}

async function stop(order: Order): Promise<Untimed> {
  const array = await findArray(order);
  if (typeof array === 'string') return {kind: 'failed', detail: array};
  if (array === null) return {kind: 'done', detail: `${order.uuid} is not assembled`};
  const argv = ['mdadm', '--stop', `/dev/${array.name}`];
  return untilFree(order.context, async () => {
    const result = await call({...within(order), action: 'stop', argv});
    const {deadlineMs} = order.context;
    return outcomeOf({program: argv.join(' '), result, deadlineMs});
  });
}
