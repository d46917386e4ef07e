/** Keys that users wrote are written again: each must be read, and change what it changed. */

import {alertKeys} from '../../src/config/options/alert.ts';
import {arbitratorKeys} from '../../src/config/cluster/arbitrator.ts';
import {arrayKeys} from '../../src/drivers/array/config/array.ts';
import {bucketKeys} from '../../src/config/cluster/bucket.ts';
import {fenceKeys} from '../../src/config/cluster/fence.ts';
import {filesCopyKeys} from '../../src/config/options/files-copy.ts';
import {flexKeys} from '../../src/config/options/flex.ts';
import {trackCheckKeys} from '../../src/config/options/track-checks.ts';
import type {KeyTable} from '../../src/config/read/key-spec.ts';
import * as keys from '../../src/config/keys.ts';
import {pingKeys} from '../../src/config/cluster/ping.ts';
import {allowKeys, proxyKeys} from '../../src/drivers/array/config/proxy/proxy-file.ts';
import {actionKeysOf, serviceTriggerKeys} from '../../src/config/section/action-keys.ts';
import {commonKeys} from '../../src/config/section/common-keys.ts';
import {subsetKeys} from '../../src/config/service/subsets.ts';
import {kindList} from '../../src/drivers/types.ts';
import {watchdogKeys} from '../../src/config/options/watchdog.ts';
import {webKeys} from '../../src/config/options/web.ts';
import {isOpen, valuesFor} from './key-values.ts';
import {keepPromises} from './promised.ts';
import {sections} from './sections.ts';
import {clusterKeys} from '../../src/config/options/cluster-keys.ts';

function kindOf(type: string): KeyTable {
  return kindList.find((kind) => kind.type === type)!.keys;
}

const tables: Readonly<Record<string, KeyTable>> = {
  'cluster.conf [cluster]': clusterKeys,
  'cluster.conf [hb#N] multicast': keys.multicastKeys,
  'cluster.conf [hb#N] unicast': keys.unicastKeys,
  'cluster.conf [hb#N] disk': keys.diskKeys,
  'cluster.conf [hb#N] bucket': bucketKeys,
  'cluster.conf [hb#N] bucket command': bucketKeys,
  'cluster.conf [watchdog]': watchdogKeys,
  'cluster.conf [fence#NODE] agent': fenceKeys,
  'cluster.conf [fence#NODE] command': fenceKeys,
  'cluster.conf [ping]': pingKeys,
  'cluster.conf [web]': webKeys,
  'cluster.conf [web] files': webKeys,
  'cluster.conf [alert#N] mail': alertKeys,
  'cluster.conf [alert#N] webhook': alertKeys,
  'cluster.conf [alert#N] webhook_file': alertKeys,
  'cluster.conf [alert#N] proxy': alertKeys,
  'cluster.conf [alert#N] command': alertKeys,
  'cluster.conf [arbitrator#1]': arbitratorKeys,
  'cluster.conf [service#NAME]': keys.serviceOverrideKeys,
  'cluster.conf [array#NAME] ssh': arrayKeys,
  'cluster.conf [array#NAME] cli': arrayKeys,
  'cluster.conf [array#NAME] proxy': arrayKeys,
  'array-proxy.ini [proxy]': proxyKeys,
  'array-proxy.ini [allow#N]': allowKeys,
  'SERVICE.conf [DEFAULT]': {...keys.defaultKeys, ...serviceTriggerKeys},
  'SERVICE.conf [DEFAULT] flex': flexKeys,
  'SERVICE.conf [track#N]': trackCheckKeys,
  'SERVICE.conf [track#N] url': trackCheckKeys,
  'SERVICE.conf [sync#i0]': filesCopyKeys,
  'SERVICE.conf [subset#FAMILY:NAME]': subsetKeys,
  ...Object.fromEntries(
    kindList.filter(({sections: own}) => own.length > 0).map((kind) => [kind.type, kind.keys]),
  ),
  'ip provider': kindOf('ip'),
  'ip claim': kindOf('ip'),
  'ip routes': kindOf('ip'),
  'app.simple url': commonKeys,
  'sync.symclone symdg': kindOf('sync.symclone'),
  'task.snapshot btrfs': kindOf('task.snapshot'),
  'task': {...kindOf('task'), ...actionKeysOf(['run'])},
  'task.rsync': {...kindOf('task.rsync'), ...actionKeysOf(['sync_nodes'])},
  'task.zfs': {...kindOf('task.zfs'), ...actionKeysOf(['sync_nodes'])},
  'app': {
    ...commonKeys,
    ...actionKeysOf(['start', 'stop']),
    ...kindOf('app'),
  },
};

/** What came of a file, without the lines where it stood. */
function outcome(value: unknown): string {
  return JSON.stringify(value, (name, item: unknown) => {
    if (name === 'place' || name === 'line' || name === 'findings') return undefined;
    return item instanceof Map || item instanceof Set ? [...item] : item;
  });
}

/** `read`: it changes something; `known`: it is taken without a word that it is not. */
function answerTo(question: string): string | null {
  const [, name = '', line = ''] = /^(.*?): (.*)$/.exec(question) ?? [];
  const section = sections[name];
  if (section === undefined) throw new Error(`no section is called ${name}`);
  const [, key = '', scope = ''] = /^([^\s@=]+)(@\S+)? =/.exec(line) ?? [];
  const isSame = (one: string): boolean =>
    scope === '' ? /^[^\s@]+/.exec(one)![0] === key : one.startsWith(`${key}${scope} `);
  const others = section.lines.filter((one) => !isSame(one));
  const {config, findings} = section.read([...others, line]);
  const isUnknown = findings.some(({code}) => code === 'HA_CONF_UNKNOWN_KEY');
  if (config === null || isUnknown) return null;
  return outcome(config) === withoutIt(name) ? 'known' : 'read';
}

const plain = new Map<string, string>();

/** What comes of the section as it is. */
function withoutIt(name: string): string {
  const {lines, read} = sections[name]!;
  const known = plain.get(name) ?? outcome(read(lines).config);
  plain.set(name, known);
  return known;
}

/** Questions with the lines that are taken, those first that change something. */
function telling(name: string, lines: readonly string[]): readonly string[] {
  const asked = lines.map((line) => [`${name}: ${line}`, answerTo(`${name}: ${line}`)] as const);
  return ['read', 'known'].flatMap((wanted) =>
    asked.flatMap(([question, answer]) => (answer === wanted ? [question] : [])),
  );
}

function questions(): readonly string[] {
  return Object.entries(tables).flatMap(([name, table]) =>
    Object.entries(table).flatMap(([key, spec]) => {
      const written = sections[name]!.lines.filter((line) => line.startsWith(`${key} =`));
      const anywhere = [...valuesFor(spec).map((value) => `${key} = ${value}`), ...written];
      const scoped = spec.scoped === true ? anywhere.map((one) => one.replace(' ', '@node1 ')) : [];
      const [own, ofNode] = [anywhere, scoped].map((lines) => telling(name, lines));
      if (own!.length + ofNode!.length === 0) console.log(`no value is taken by ${name}: ${key}`);
      return [...(isOpen(spec) ? own!.slice(0, 1) : own!), ...ofNode!.slice(0, 1)];
    }),
  );
}

keepPromises({
  name: 'configuration',
  to: 'files that users wrote',
  questions,
  ask: answerTo,
  isKept: (was) => was === 'known',
});
