/** How much code the built daemons of a pair with an address and a script load, and when. */

import {readFileSync, writeFileSync} from 'node:fs';
import {join} from 'node:path';
import {fileURLToPath} from 'node:url';
import {expect} from 'vitest';
import {withoutComments} from '../tidy/code-only.ts';
import {projectRoot, readFiles} from '../tidy/files.ts';
import {pairTest, serviceName} from './kit/pair.ts';

/**
 * Lines of `src` without comments and blanks. A file counts whole, with its types and imports. The
 * budget leaves a release room to grow, but not for the readers of the configuration: they have
 * more than 15,000 lines.
 */
const linesMax = 68_000;
/** What such a pair does not need. Each pattern must match some source. */
const notLoaded = [
  /^config\/(?:parse|draft|keys|findings\/codes|io\/read-directory|read\/(?:section|value))$/,
  /^config\/(?:language|section|check)\//,
  /^config\/\w+\/openha-/,
  /^config\/times\/protection$/,
  /^drivers\/(?:types|.*\/type)$/,
  /^daemon\/apply\/(?:lead|steps|check-staged|stage-offer)$/,
  /^daemon\/(?:files\/(?:stage|install|owners)|sync\/send-files)$/,
  /^daemon\/(?:patch\/patch|beside\/)/,
  /^(?:engine\/rehearse|daemon\/requests\/(?:plan-answer|follow-events)|arbitration\/io\/pinger)$/,
  /^(?:base\/common\/xml|drivers\/ip\/inside)$/,
  /^daemon\/sync\/(?:postsync|replicas|copy-fence)$/,
  /^daemon\/tasks\/tasks$/,
  /^(?:drivers\/ip\/address\/routes\/|base\/os\/linux\/route-events$)/,
  /^drivers\/(?:array|copy|share|fence)\//,
  /^drivers\/ip\/address\/claim\//,
  /^base\/os\/(?:freebsd|illumos)\//,
  /^(?:cli|tools|witness|operator\/(?:forecast|join))\//,
];
const dist = join(projectRoot, 'dist/');

const recorder = (list: string): string => `import {appendFileSync} from 'node:fs';
import {registerHooks} from 'node:module';
registerHooks({load(url, context, next) {
  if (url.startsWith('file:')) appendFileSync('${list}', url + '\\n');
  return next(url, context);
}});`;

/** The sources of a built file. In a bundle, a comment names each module. */
function sourcesOf(url: string): readonly string[] {
  const path = fileURLToPath(url);
  if (!path.startsWith(dist)) return [];
  if (!path.includes('/part-')) return [path.slice(dist.length, -'.js'.length)];
  return readFileSync(path, 'utf8').match(/(?<=^\/\/ )[\w/-]+(?=\.js$)/gm) ?? [];
}

function linesOf(source: string): number {
  const text = withoutComments(readFileSync(join(projectRoot, `src/${source}.ts`), 'utf8'));
  return text.split('\n').filter((line) => line.trim() !== '').length;
}

const resources = ['[ip#1]', 'ipname = 10.50.0.100', 'ipdev = eth0'];

pairTest(
  'a daemon loads only what it uses, and nothing for a start, a stop or a takeover',
  {disk: 'none', serviceClass: 'address', resources},
  async (pair) => {
    const listOf = (node: string): string => join(pair.cluster.shared, `${node}.loaded`);
    const loaded = (node: string) => readFileSync(listOf(node), 'utf8').trim().split('\n');
    for (const node of ['node1', 'node2']) {
      const hook = `${listOf(node)}.mjs`;
      writeFileSync(hook, recorder(listOf(node)));
      await pair.startAs(node, [process.execPath, '--import', hook, `${dist}daemon/main.js`]);
    }
    await pair.untilRuns('node1', 'node2');
    const asStandby = loaded('node2');

    await pair.powerOff('node1');
    await pair.untilState('node2', 'STARTED');
    await pair.must('node2', 'stop', serviceName);
    expect(pair.starts()).toEqual(['node1', 'node2']);
    expect(pair.holders()).toEqual([]);
    expect(loaded('node2')).toEqual(asStandby);
    expect(new Set(loaded('node1'))).toEqual(new Set(asStandby));

    const sources = [...new Set(asStandby.flatMap(sourcesOf))].toSorted();
    expect(sources).toContain('engine/step');
    const optional = /\/(?:driver|etcd|disk-client|fence\/fence)$/;
    expect(sources.filter((one) => optional.test(one))).toEqual([
      'drivers/app/forking/driver',
      'drivers/ip/address/driver',
    ]);
    const all = readFiles('src').map(({path}) => path.slice('src/'.length, -'.ts'.length));
    expect(notLoaded.filter((pattern) => !all.some((one) => pattern.test(one)))).toEqual([]);
    expect(sources.filter((one) => notLoaded.some((pattern) => pattern.test(one)))).toEqual([]);
    const lines = sources.reduce((sum, one) => sum + linesOf(one), 0);
    console.log(`the daemon has loaded ${lines} lines`);
    expect(lines).toBeLessThan(linesMax);
  },
);
