/**
 * Takeovers of what needs a proof, on the fast profile: how long the proof takes beyond the time
 * that silence or a lease takes anyway.
 */

import {arbitratorSection, EtcdMembers} from '../cluster/kit/etcd.ts';
import type {Cluster} from '../cluster/harness/cluster.ts';
import {diskPath} from '../cluster/harness/node.ts';
import {row, spreadOf, type Row} from './measure.ts';
import {crash, names, withStage, type Stage} from './stage.ts';

const timing = ['profile = fast'];
const deadMs = 1_000;
const fenceMsMax = 500;
/** Shares of the computed wait. */
const waitShareMax = 1.05;
const memberMsMax = 1_000;
const fencedCount = 20;
const leasedCount = 12;
const memberCount = 6;

const actions = ['on', 'off', 'reboot', 'status'].map((name) => `<action name="${name}"/>`);

/** Answers after 100 ms, as a management controller that is near: "on" until it was told "off". */
const agent = `#!/bin/sh
sleep 0.1
case "$(cat)" in
*action=metadata*) echo '<resource-agent><actions>${actions.join('')}</actions></resource-agent>';;
*action=off*) : >/run/ha/fenced;;
*) [ -e /run/ha/fenced ] && rm /run/ha/fenced && exit 2;;
esac
exit 0
`;

/** `delay = 0`: nobody lets the other one fire first, as a fence device of Pacemaker by default. */
const fences = names.flatMap((name) => [
  `[fence#${name}]`,
  'agent = /etc/ha/fence_quick',
  'timeout = 5s',
  'delay = 0',
]);

export async function proofBench(): Promise<readonly Row[]> {
  const common = {count: 1, timing} as const;
  const extra = {fence_quick: agent};
  const fence = {...common, sections: fences, serviceClass: 'data', extra} as const;
  const sections = ['[hb#9]', 'type = disk', `device = ${diskPath}`];
  const lease = {...common, sections, serviceClass: 'exclusive', disk: 'plain'} as const;
  return [
    ...(await withStage(fence, fenced)),
    ...(await withStage(lease, leased)),
    ...(await memberLoss()),
  ];
}

async function fenced(stage: Stage): Promise<readonly Row[]> {
  const times: number[] = [];
  for (let index = 0; index < fencedCount; index += 1) {
    process.stderr.write(`bench: fenced takeover ${index + 1} of ${fencedCount}\n`);
    times.push((await crash(stage, index)).tookMs);
  }
  const {p50, p99} = spreadOf(times);
  const common = {at: `dead ${deadMs} ms, ${fencedCount} times`, runs: fencedCount, unit: 'ms'};
  const what = 'power cut, fence agent of 100 ms, start of the script';
  return [
    row({...common, what: `${what}, median`, value: p50}),
    row({...common, what: `${what}, p99`, value: p99, atMost: deadMs + fenceMsMax}),
  ];
}

/** From the last renewal that the survivor saw: from then on it has to wait. */
async function leased(stage: Stage): Promise<readonly Row[]> {
  const times: number[] = [];
  let waitMs = 0;
  for (let index = 0; index < leasedCount; index += 1) {
    process.stderr.write(`bench: takeover by disk lease ${index + 1} of ${leasedCount}\n`);
    const {startedMs, by} = await crash(stage, index);
    const lease = await lastLease(stage, by);
    waitMs = lease.waitMs;
    times.push(startedMs - lease.renewedMs);
  }
  const {p50, max} = spreadOf(times);
  const at = `I5: wait of ${waitMs} ms`;
  const shareOf = (ms: number): string => `${((ms / waitMs - 1) * 100).toFixed(1)} % above it`;
  const common = {at, unit: 'ms', runs: leasedCount, atMost: Math.round(waitMs * waitShareMax)};
  const what = 'power cut, disk lease: last renewal seen to start of the script';
  return [
    row({...common, what: `${what}, median`, value: p50, beside: shareOf(p50)}),
    row({...common, what: `${what}, longest`, value: max, beside: shareOf(max)}),
  ];
}

/** What is read of the verdict by which a service was taken over. */
interface VerdictLine {
  readonly kind: string;
  readonly at: string;
  readonly data: {
    readonly question: {
      readonly peer: {readonly disks: readonly {changeAgeMs: number; waitMs: number}[]};
    };
  };
}

async function lastLease(
  stage: Stage,
  name: string,
): Promise<{readonly renewedMs: number; readonly waitMs: number}> {
  const lines = (await stage.events(name)).split('\n').filter(Boolean);
  const verdict = lines
    .map((line) => JSON.parse(line) as VerdictLine)
    .findLast(({kind}) => kind === 'verdict');
  const disk = verdict?.data.question.peer.disks[0];
  if (verdict === undefined || disk === undefined) throw new Error(`no verdict on ${name}`);
  return {renewedMs: Date.parse(verdict.at) - disk.changeAgeMs, waitMs: disk.waitMs};
}

/** By turns with all members, and with one that is killed at the moment of the crash. */
async function memberLoss(): Promise<readonly Row[]> {
  let members: EtcdMembers | null = null;
  const options = {
    count: 1,
    timing,
    sections: arbitratorSection('5s'),
    serviceClass: 'exclusive',
    prepare: async (cluster: Cluster) => {
      members = await EtcdMembers.start(cluster);
    },
  } as const;
  return withStage(options, async (stage) => {
    if (members === null) throw new Error('etcd was not started');
    const [whole, follower, leader] = await lossTimes(stage, members);
    const at = `${memberCount} times each`;
    const beyond = (times: readonly number[]): number => spreadOf(times).p50 - spreadOf(whole).p50;
    const common = {at, unit: 'ms', runs: memberCount, atMost: memberMsMax};
    return [
      row({
        what: 'power cut, etcd whole, median',
        at,
        value: spreadOf(whole).p50,
        runs: memberCount,
        unit: 'ms',
      }),
      row({...common, what: 'the same without a follower: longer by', value: beyond(follower)}),
      row({...common, what: 'the same without the leader: longer by', value: beyond(leader)}),
    ];
  });
}

async function lossTimes(
  stage: Stage,
  members: EtcdMembers,
): Promise<readonly [readonly number[], readonly number[], readonly number[]]> {
  const times: [number[], number[], number[]] = [[], [], []];
  for (let index = 0; index < memberCount; index += 1) {
    for (const [kind, list] of times.entries()) {
      process.stderr.write(`bench: takeover by etcd ${index + 1} of ${memberCount}\n`);
      const leader = await members.leader();
      const victim = [null, (leader + 1) % 3, leader][kind] ?? null;
      const lose = victim === null ? undefined : () => members.kill(victim);
      list.push((await crash(stage, index, lose)).tookMs);
      if (victim !== null) await members.revive(victim);
    }
  }
  return times;
}
