/** What outside programs print, spoiled: nothing is made up, and nothing is taken for "down". */

import {describe, expect, it} from 'vitest';
import {groupIn} from '../../src/drivers/array/rules/find-group.ts';
import {judgeCopy} from '../../src/drivers/array/rules/judge-copy.ts';
import {readGroups} from '../../src/drivers/array/rules/read-groups.ts';
import {linkStateOf, readLinks} from '../../src/drivers/array/rules/read-links.ts';
import {judgeCarp} from '../../src/drivers/ip/carp/judge.ts';
import {parseMdstat, parseMembers, parseUuid} from '../../src/drivers/disk/md/text.ts';
import {parseReport} from '../../src/drivers/disk/volume-group.ts';
import {judgeDrbd} from '../../src/drivers/disk/drbd/judge.ts';
import {parseStatusJson} from '../../src/drivers/disk/drbd/status-json.ts';
import {parseStatus as parseDrbd} from '../../src/drivers/disk/drbd/status-text.ts';
import {parseMountTable} from '../../src/base/os/freebsd/mounts.ts';
import {parseMountInfo} from '../../src/base/os/linux/mounts.ts';
import {parseHastList} from '../../src/drivers/disk/hast/hastctl-text.ts';
import {judgeSights} from '../../src/drivers/disk/hast/judge.ts';
import {parseCarpLines} from '../../src/base/host/carp/ifconfig-text.ts';
import {parsePs} from '../../src/base/os/ps-table.ts';
import {hintOfIp, hintOfUdev} from '../../src/base/os/linux/events.ts';
import type {Interface} from '../../src/drivers/kit/network/interfaces.ts';
import {parseIfconfig} from '../../src/base/os/freebsd/network.ts';
import {parseIpJson} from '../../src/base/os/linux/parse-ip-json.ts';
import {parseKeys, parseReservation} from '../../src/drivers/disk/scsireserv/text.ts';
import {parseEtab} from '../../src/drivers/share/nfs/nfs-table.ts';
import {parseTargets} from '../../src/drivers/share/iscsi/tgt.ts';
import {readUnit, unitVerdict} from '../../src/drivers/app/systemd/unit.ts';
import {judgePool} from '../../src/drivers/disk/zpool/driver.ts';
import {importFault, parseStatus as parsePool} from '../../src/drivers/disk/zpool/pool-text.ts';
import {readFenceMetadata} from '../../src/base/common/fence-agent.ts';
import {treeReader} from '../../src/drivers/copy/zfs/rules/read-tree.ts';
import {samples as arrays} from '../arrays/samples.ts';
import {carpResource} from '../drivers/carp/resource.ts';
import {expectModest, expectQuick, play} from './play.ts';
import * as given from './samples.ts';
import {shortened, spoiled} from './spoil.ts';
import {hintOfDevd} from '../../src/base/os/freebsd/events.ts';

type Read = (text: string) => unknown;

const tree = (text: string): unknown => {
  const reader = treeReader({dataset: 'tank/a', recursive: true, modern: true});
  reader.take(text);
  return reader.end();
};

/** Whatever reads a text, and samples of it. */
const readers: Readonly<Record<string, readonly [Read, ...string[]]>> = {
  'systemctl show': [(text) => readUnit('web.service', text), given.unit],
  'drbdsetup status': [(text) => parseDrbd(text, 'r0'), given.drbd],
  'drbdsetup status --json': [(text) => parseStatusJson(text, 'r0'), given.drbdJson],
  'hastctl list': [parseHastList, given.hast],
  'ifconfig, of CARP': [parseCarpLines, given.ifconfig],
  'ifconfig': [parseIfconfig, given.ifconfig],
  'ip addr': [parseIpJson, given.ip],
  'zpool status': [(text) => parsePool(text, 'tank'), given.zpool],
  'zpool import': [importFault, given.zpool, 'last accessed by node2 (hostid=a1) at Sun Nov 29'],
  'zfs list': [tree, given.zfs],
  'sg_persist, keys': [parseKeys, given.keys],
  'sg_persist, reservation': [parseReservation, given.reservation],
  'mount -p': [parseMountTable, given.mounts],
  'mountinfo': [parseMountInfo, given.mountInfo],
  'mdstat': [parseMdstat, given.mdstat],
  'mdadm --export': [parseUuid, 'MD_UUID=01234567:89abcdef:01234567:89abcdef\n'],
  'mdadm --scan': [
    (text) => parseMembers(text, '01234567'),
    'ARRAY /dev/md/a level=raid1 UUID=01234567\n   devices=/dev/sda,/dev/sdb\n',
  ],
  'etab': [parseEtab, given.etab],
  'vgs': [(text) => parseReport(text, 'vg0'), given.vgs],
  'ps': [(text) => parsePs(text, text), ' 12 1 12 12 Ss HA_MARK=a1 PATH=/bin sh -c x\n'],
  'showrcopy groups': [readGroups, ...Object.values(arrays)],
  'showrcopy links': [readLinks, arrays.links],
  'devd': [hintOfDevd, '!system=CARP subsystem=1@em0 type=MASTER'],
  'ip monitor': [hintOfIp, '[ADDR]2: eth0    inet 10.0.0.1/24 scope global eth0'],
  'udevadm monitor': [hintOfUdev, 'KERNEL[12.3] remove   /devices/x/block/sdb (block)'],
  'the metadata of a fence agent': [
    readFenceMetadata,
    '<?xml version="1.0" ?><resource-agent name="fence_x"><parameters><parameter name="ip">' +
      '<getopt mixed="-a"/><content type="string"/></parameter></parameters></resource-agent>',
  ],
};

describe('the text of a program, spoiled, is data or no answer', () => {
  it.each(Object.entries(readers))('%s', (_name, [read, ...samples]) => {
    play(spoiled(samples), (text) => expectModest(read(text), text));
  });

  it('tgtadm, whose reader throws where it is another program', () => {
    play(spoiled([given.tgt]), (text) => {
      const isOwn = text.trim() === '' || /^Target \d+: \S/.test(text);
      if (isOwn) expectModest(parseTargets(text), text);
      else expect(() => parseTargets(text)).toThrow(/tgtadm .*unknown format/);
    });
  });
});

it('counts a control character that is kept as one character, like a letter', () => {
  for (const letter of ['a', '\0']) {
    // Each word may begin a variable, which is the most that the reader of ps keeps.
    const text = `12 1 12 12 S ${`A=${letter.repeat(50)} `.repeat(1_000)}`;
    expectModest(parsePs(text, text), text);
    expect(() => expectModest(text.repeat(101), text)).toThrow(/characters kept/);
  }
});

it.each([
  ['sg_persist, keys', 'follow:\n    0', '\n'],
  ['sg_persist, reservation', 'type: W', ' '],
  ['sg_persist, reservation', 'follows', '\n'],
  ['mount -p', 'rw\t\t1', ' '],
  ['mount -p', 'da0p2', ' /a'],
  ['showrcopy groups', 'MYRC', ' '],
  ['devd', 'CARP ', 'a'],
  ['etab', 'fsid=7)', '('],
])('%s is not read anew from each part of a long run: after %j, %j', (name, place, part) => {
  const [read, ...samples] = readers[name]!;
  const found = samples.filter((sample) => sample.includes(place));
  expect(found).not.toEqual([]);
  for (const sample of found) {
    expectQuick(() => read(sample.replace(place, `${place}${part.repeat(200_000)}.`)));
  }
});

const has = (found: readonly Interface[] | null, address: string): string => {
  if (found === null) return 'unknown';
  const all = found.flatMap(({addresses}) => addresses);
  return all.some((one) => one.address.text === address) ? 'up' : 'down';
};
const copied = (text: string): string => {
  const sight = groupIn(readGroups(text), {name: 'MYRCG', targets: ['hp3par2.example']});
  const expected = {array: 'a', group: 'MYRCG', mode: 'async', delayMs: null} as const;
  const state = sight.kind === 'unreadable' ? 'warn' : judgeCopy(sight, expected, 0).state;
  return state === 'warn' ? 'unknown' : state;
};
const hastState = (text: string): string => {
  const reading = parseHastList(text).get('disk1') ?? null;
  return judgeSights([{name: 'disk1', reading, hasDevice: reading?.role === 'primary'}]).state;
};
const carpState = (text: string): string =>
  judgeCarp(carpResource(), {
    line: parseCarpLines(text).find(({vhid}) => vhid === 1) ?? null,
    text,
  }).state;
const poolState = (text: string): string => {
  const status = parsePool(text, 'tank');
  if (status === null) return 'unknown';
  const {state, impaired} = judgePool({name: 'tank', state: status.state, status, multihost: ''});
  return impaired === true ? `${state}, impaired` : state;
};
const drbdState = (reading: ReturnType<typeof parseDrbd>): string =>
  reading === null ? 'unknown' : judgeDrbd('r0', reading).state;
const unitState = (text: string): string => {
  const read = readUnit('web.service', text);
  return read === null ? 'unknown' : unitVerdict(read).state;
};

/** What a text says of the service, and the whole text. */
const reports: Readonly<Record<string, readonly [(text: string) => string, string, string]>> = {
  'systemctl show': [unitState, given.unit, 'unknown'],
  'drbdsetup status': [(text) => drbdState(parseDrbd(text, 'r0')), given.drbd, 'up'],
  'drbdsetup status --json': [
    (text) => drbdState(parseStatusJson(text, 'r0')),
    given.drbdJson,
    'up',
  ],
  'hastctl list': [hastState, given.hast, 'up'],
  'ifconfig, of CARP': [carpState, given.ifconfig, 'up'],
  'ifconfig': [(text) => has(parseIfconfig(text), '10.0.0.10'), given.ifconfig, 'up'],
  'ip addr': [(text) => has(parseIpJson(text), '10.0.0.10'), given.ip, 'up'],
  'zpool status': [poolState, given.zpool, 'up, impaired'],
  'showrcopy groups': [copied, arrays.asyncPrimary, 'up'],
  'showrcopy links': [
    (text) => {
      const read = readLinks(text);
      return read.ok ? linkStateOf(read.value, 'receive') : 'unknown';
    },
    arrays.links,
    'joined',
  ],
};

describe('the text of a program, with its middle cut out, says what the whole one does', () => {
  it.each(Object.entries(reports))('%s, or nothing', (_name, [report, whole, truth]) => {
    expect(report(whole)).toBe(truth);
    play(shortened(whole), (text) => expect(['unknown', truth]).toContain(report(text)));
  });
});

/** Those that have a line for each thing there is to say, whatever it is. */
const complete = ['drbdsetup status', 'hastctl list', 'zpool status', 'showrcopy groups'];

describe('the text of a program, without one of its lines, says what the whole one does', () => {
  it.each(complete)('%s, or nothing', (name) => {
    const [report, whole, truth] = reports[name]!;
    const lines = whole.split('\n');
    for (const at of lines.keys()) {
      const text = lines.toSpliced(at, 1).join('\n');
      expect.soft(['unknown', truth], lines[at]).toContain(report(text));
    }
  });
});
