/** What programs read: the answers in JSON, the metrics, and the records of the journal. */

import {mkdirSync, writeFileSync} from 'node:fs';
import {chainOrigin, linkRecord} from '../../src/journal/chain.ts';
import {sha256Text} from '../../src/journal/io/journal-directory.ts';
import {metricsText} from '../../src/operator/status/metrics.ts';
import {Place, serve} from '../cli/cli.ts';
import {writeVerdicts} from '../cli/journal.ts';
import {PathTypes} from './path-types.ts';
import {playAll} from './played-clusters.ts';
import {keepPromises} from './promised.ts';
import {typedSite} from './typed-site.ts';

const files = [
  'version',
  'check',
  'check --all',
  'timeline',
  'timeline web',
  'config print',
  'config print web',
  'config validate web',
  'config get web app#1.start',
  'simulate --power-off node1',
].map((line) => line.split(' '));
const live = ['status', 'hb', 'explain web', 'schedule', 'dr status'].map((one) => one.split(' '));
const orders = ['start web', 'stop web --dry-run', 'daemon reload'].map((one) => one.split(' '));

async function collect(): Promise<PathTypes> {
  const types = new PathTypes();
  const {views, entries} = playAll();
  const place = typedSite();
  const ask = async (where: Place, line: readonly string[]): Promise<void> => {
    const {stdout, stderr} = await where.ha([...line, '--json']);
    if (stdout === '') throw new Error(`${line.join(' ')}: ${stderr}`);
    types.add(`ha ${line.filter((word) => !word.startsWith('-')).join(' ')}`, JSON.parse(stdout));
  };
  for (const line of files) await ask(place, line);
  writeVerdicts(place, [{}]);
  await ask(place, ['replay']);
  for (const view of views) {
    const where = new Place();
    await serve(where, view);
    for (const line of live) await ask(where, line);
    if (view === views[0]) for (const line of orders) await ask(where, line);
  }
  const stale = new Place();
  mkdirSync(stale.env['HA_STATE']!);
  writeFileSync(`${stale.env['HA_STATE']!}/last-view.json`, JSON.stringify(views[0]));
  await ask(stale, ['status']);
  await collectEvents(types, entries);
  return types;
}

/** `ha events` without a daemon: from the files. */
async function collectEvents(
  types: PathTypes,
  entries: ReturnType<typeof playAll>['entries'],
): Promise<void> {
  const place = new Place();
  const directory = `${place.env['HA_STATE']!}/journal`;
  mkdirSync(directory, {recursive: true});
  let point = chainOrigin;
  const lines = entries.map((entry) => {
    const stamp = {at: new Date(entry.atMs).toISOString(), incarnation: 1};
    const linked = linkRecord(point, entry, {stamp, hashText: sha256Text});
    point = linked.record;
    return `${linked.line}\n`;
  });
  writeFileSync(`${directory}/journal-000000000001.jsonl`, lines.join(''));
  const {stdout} = await place.ha(['events', '--json', '--limit', '10000']);
  for (const line of stdout.trim().split('\n')) {
    const record = JSON.parse(line) as {readonly kind: string};
    types.add(`ha events (${record.kind})`, record);
  }
}

let collected: Promise<PathTypes> | null = null;
const answers = (): Promise<PathTypes> => (collected ??= collect());

keepPromises({
  name: 'answers',
  to: 'programs that read JSON',
  questions: async () => (await answers()).paths(),
  ask: async (path) => (await answers()).typeOf(path),
  isKept: (was, is) => is.split(' or ').every((type) => was.split(' or ').includes(type)),
});

/** `ha_link_up{direction,link,node}` by the type that stands above it. */
function samples(): ReadonlyMap<string, string> {
  const found = new Map<string, string>();
  const {views} = playAll();
  const services = views[0]!.services.map((one) => ({...one, drpnodes: one.nodes.slice(1)}));
  for (const view of [...views, {...views[0]!, services}]) {
    let type = '';
    for (const line of metricsText(view).split('\n')) {
      type = /^# TYPE \S+ (\w+)$/.exec(line)?.[1] ?? type;
      const [, name, labels = ''] = /^(\w+)(?:\{(.*)\})? \S+$/.exec(line) ?? [];
      if (name === undefined) continue;
      const names = [...labels.matchAll(/(\w+)="/g)].map((match) => match[1]!);
      found.set(`${name}{${names.toSorted().join(',')}}`, type);
    }
  }
  return found;
}

let sampled: ReadonlyMap<string, string> | null = null;

keepPromises({
  name: 'metrics',
  to: 'monitoring systems',
  questions: () => [...samples().keys()],
  ask: (sample) => (sampled ??= samples()).get(sample) ?? null,
});
