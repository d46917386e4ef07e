/** What surrounds the programs: variables, files, directories, and what scripts are called with. */

import {existsSync, readdirSync, readFileSync} from 'node:fs';
import {join} from 'node:path';
import {expect} from 'vitest';
import {parseOptions} from '../../src/daemon/process/options.ts';
import {nodeName, resourceId, serviceName} from '../../src/base/common/ids.ts';
import {findTracking} from '../../src/base/host/cgroup-place.ts';
import {eventually} from '../eventually.ts';
import {Site, type TestDaemon} from '../daemon/harness.ts';
import {keepPromises} from './promised.ts';

const app = serviceName('app');

/** Each command writes down its environment, which is there as a whole or not at all. */
function conf(site: Site): string {
  const tell = (who: string, then = 'true'): string => {
    const path = `${site.path}/env.${who}`;
    return `/bin/sh -c 'env >${path}.$$ && mv ${path}.$$ ${path}; ${then}'`;
  };
  const up = `${site.path}/up`;
  return `[DEFAULT]
nodes = node1
orchestrate = no
class = none
pre_start = ${tell('trigger')}
[app#1]
start = ${tell('start', `touch ${up}`)}
stop = ${tell('stop', `rm -f ${up}`)}
check = ${tell('check', `test -f ${up}`)}
[task#1]
command = ${tell('task')}
`;
}

const words = ['start', 'stop', 'check', 'trigger', 'task'];

/** Values that differ from run to run are there, and that is all. */
function stable(site: Site, text: string): string {
  const known = text.replaceAll(site.path, 'SITE');
  return /^(?:app|app#1|task#1|node1|start|stop|status|run|SITE.*)$/.test(known) ? known : 'any';
}

const bootId = /[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12}/g;

/** Files of a directory, without numbers and boot ids, and without those of single actions. */
function filesIn(site: Site, place: string): readonly string[] {
  return readdirSync(join(site.path, `node1.${place}`), {recursive: true})
    .map((name) => `${place}/${String(name).replaceAll(bootId, 'BOOT').replaceAll(/\d+/g, 'N')}`)
    .filter((name) => !name.startsWith('state/actions/'))
    .toSorted();
}

async function act(site: Site, daemon: TestDaemon): Promise<void> {
  const node = nodeName('node1');
  expect((await daemon.command({verb: 'start', service: app}, node)).exit).toBe(0);
  const order = {op: 'run-task', node: null, actor: 'test', service: app} as const;
  await daemon.ask({...order, rid: resourceId('task#1')});
  expect((await daemon.command({verb: 'stop', service: app}, node)).exit).toBe(0);
  await eventually(() =>
    expect(words.filter((who) => !existsSync(join(site.path, `env.${who}`)))).toEqual([]),
  );
}

async function look(): Promise<ReadonlyMap<string, string>> {
  const site = await Site.create();
  try {
    site.writeConf('app.conf', conf(site));
    const daemon = await site.daemon('node1').up();
    await daemon.reaches('app', 'STOPPED');
    await act(site, daemon);
    // The daemon writes its view when there was time for it.
    await eventually(() => expect(filesIn(site, 'state')).toContain('state/last-view.json'));
    const found = new Map<string, string>();
    for (const who of words) {
      const text = readFileSync(join(site.path, `env.${who}`), 'utf8');
      for (const [, name = '', value = ''] of text.matchAll(/^((?:HA|OPENSVC)_\w+)=(.*)$/gm)) {
        found.set(`${name} of a ${who}`, stable(site, value));
      }
    }
    // The daemon does not write this one for a user who can not make cgroups. The gate can.
    const excused = findTracking().way === 'marks' ? ['run/cgroup'] : [];
    for (const file of [...filesIn(site, 'state'), ...filesIn(site, 'run'), ...excused]) {
      found.set(file, 'is there while the daemon runs');
    }
    return found;
  } finally {
    await site.remove();
  }
}

let seen: Promise<ReadonlyMap<string, string>> | null = null;
const surroundings = (): Promise<ReadonlyMap<string, string>> => (seen ??= look());

keepPromises({
  name: 'surroundings',
  to: 'scripts, hooks and backups',
  questions: async () => [...(await surroundings()).keys()],
  ask: async (name) => (await surroundings()).get(name) ?? null,
});

const variables = ['HA_CONF', 'HA_STATE', 'HA_RUN', 'HA_NODE', 'HA_LOG'];
const options = ['--conf', '--state', '--run', '--nodename', '--log-level'];
const systems = ['linux', 'freebsd'];

/** `linux`, `linux HA_CONF=debug`, `linux --conf debug`: where a daemon then is, and how loud. */
function placesOf(question: string): string | null {
  const [platform = '', word = '', value] = question.split(' ');
  const [name = '', said = ''] = word.split('=');
  const args = value === undefined ? [] : [word, value];
  const parsed = parseOptions(args, {env: {HA_NODE: 'node1', [name]: said}, platform});
  if (!parsed.ok) return null;
  const {conf: directory, state, run, nodeName: node, logLevel} = parsed.value;
  return [directory, state, run, node, logLevel].join(' ');
}

keepPromises({
  name: 'places',
  to: 'unit files and administrators',
  questions: () => [
    ...systems,
    ...variables.map((name) => `linux ${name}=${name === 'HA_NODE' ? 'node7' : '/debug'}`),
    'linux HA_LOG=debug',
    ...options.map((name) => `linux ${name} ${name === '--log-level' ? 'debug' : '/debug'}`),
    'linux --nodename node7',
  ],
  ask: placesOf,
});
