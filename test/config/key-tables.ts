/** Every table of keys, by the heading of its section. */

import type {KeyTable} from '../../src/config/read/key-spec.ts';
import {filesCopyKeys} from '../../src/config/options/files-copy.ts';
import {arrayKeys} from '../../src/drivers/array/config/array.ts';
import {bucketKeys} from '../../src/config/cluster/bucket.ts';
import {fenceKeys} from '../../src/config/cluster/fence.ts';
import {
  defaultKeys,
  diskKeys,
  multicastKeys,
  serviceOverrideKeys,
  unicastKeys,
} from '../../src/config/keys.ts';
import {commonKeys} from '../../src/config/section/common-keys.ts';
import {subsetKeys} from '../../src/config/service/subsets.ts';
import {kindList} from '../../src/drivers/types.ts';
import {pingKeys} from '../../src/config/cluster/ping.ts';
import {allowKeys, proxyKeys} from '../../src/drivers/array/config/proxy/proxy-file.ts';
import {arbitratorKeys} from '../../src/config/cluster/arbitrator.ts';
import {watchdogKeys} from '../../src/config/options/watchdog.ts';
import {alertKeys} from '../../src/config/options/alert.ts';
import {trackCheckKeys} from '../../src/config/options/track-checks.ts';
import {webKeys} from '../../src/config/options/web.ts';
import {clusterKeys} from '../../src/config/options/cluster-keys.ts';

/** `[app#N]`; where a section is of several kinds, with the type that each of them takes. */
function kindTable({keys, sections}: (typeof kindList)[number]): readonly [string, KeyTable] {
  const [{section, types}] = sections as [(typeof sections)[number]];
  const needsWord = types !== 'any' && !types.includes('');
  const word = needsWord ? types[0] : undefined;
  const heading = `\`[${section}#N]\``;
  return [word === undefined ? heading : `${heading} with \`type = ${word}\``, keys];
}

/** The sections that are no resource. */
export const sectionTables: Readonly<Record<string, KeyTable>> = {
  '`[cluster]`': clusterKeys,
  '`[hb#N]` with `type = multicast`': multicastKeys,
  '`[hb#N]` with `type = unicast`': unicastKeys,
  '`[hb#N]` with `type = disk`': diskKeys,
  '`[hb#N]` with `type = bucket`': bucketKeys,
  '`[watchdog]`': watchdogKeys,
  '`[fence#NODE]`': fenceKeys,
  '`[ping]`': pingKeys,
  '`[web]`': webKeys,
  '`[alert#N]`': alertKeys,
  '`[arbitrator#1]`': arbitratorKeys,
  '`[service#NAME]`': serviceOverrideKeys,
  '`[array#NAME]`': arrayKeys,
  '`[proxy]`': proxyKeys,
  '`[allow#N]`': allowKeys,
  '`[DEFAULT]`': defaultKeys,
  '`[FAMILY#N]`': commonKeys,
  '`[sync#i0]`': filesCopyKeys,
  '`[track#N]`': trackCheckKeys,
  '`[subset#FAMILY:NAME]`': subsetKeys,
};

export const keyTables: Readonly<Record<string, KeyTable>> = {
  ...sectionTables,
  ...Object.fromEntries(kindList.filter(({sections}) => sections.length > 0).map(kindTable)),
};
