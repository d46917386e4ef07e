/** Limits of files, whatever stands in them. */

import {mkdirSync, writeFileSync} from 'node:fs';
import {loadConfig} from '../../../src/config/io/read-directory.ts';
import {readBundle} from '../../../src/config/io/service-bundle.ts';
import {fileBytesMax} from '../../../src/config/findings/limits.ts';
import {snapshotOf} from '../../../src/daemon/files/carried.ts';
import {noHistory, pruned, withGeneration} from '../../../src/daemon/files/history.ts';
import {markOf, sumOf} from '../../../src/daemon/files/marks.ts';
import {listTree} from '../../../src/daemon/files/tree.ts';
import {generateKey, parseKeyFile, renderKeyFile} from '../../../src/base/host/key-file.ts';
import type {limits} from '../../../src/base/common/limit-table.ts';
import type {HaError, Result} from '../../../src/base/common/result.ts';
import {twoLinks, webService} from '../../config/support.ts';
import {check, errorsIn, inFolder, repeat, type Edge} from '../edge.ts';

const service = (more: string): string =>
  check({'cluster.conf': twoLinks, 'web.conf': `${webService}${more}`});

/** What a check says of a real directory with these files beside cluster.conf. */
const directory = (lay: (path: string) => void): Promise<string> =>
  inFolder(async (path) => {
    writeFileSync(`${path}/cluster.conf`, twoLinks);
    writeFileSync(`${path}/secret.key`, renderKeyFile([generateKey(1)]), {mode: 0o600});
    lay(path);
    return errorsIn((await loadConfig({directory: path, nodeName: 'node1'})).findings);
  });

const faultOf = (result: Result<unknown>): string => (result.ok ? '' : sentence(result.error));
const sentence = ({code, message, hint}: HaError): string => `${message}. ${hint ?? ''} (${code})`;

/** The files of a service as another node gets them. */
const copied = (lay: (folder: string) => void): Promise<string> =>
  inFolder(async (path) => {
    writeFileSync(`${path}/web.conf`, webService);
    mkdirSync(`${path}/web.d`);
    lay(`${path}/web.d`);
    return faultOf(await readBundle(path, 'web'));
  });

/** What `ha apply` says of a directory. */
const applied = (lay: (path: string) => void): Promise<string> =>
  inFolder(async (path) => {
    lay(path);
    try {
      await snapshotOf(await listTree(path, new Map()), path, new Set());
      return '';
    } catch (error) {
      return String(error);
    }
  });

/** Says so if a history with one generation for each of these files forgets any. */
function remembered(files: readonly Buffer[]): string {
  const fields = {kind: 'apply', author: 'root', node: 'node1', at: '', what: ''} as const;
  let history = noHistory;
  for (const bytes of files) {
    const marks = new Map([['file', markOf('file', 0o644, sumOf(bytes))]]);
    history = withGeneration(history, {marks, contents: new Map([[sumOf(bytes), bytes]])}, fields);
  }
  return pruned(history).generations.length === files.length ? '' : 'forgotten';
}

export const fileEdges: Readonly<Record<keyof typeof limits.files, Edge>> = {
  entries: (count) =>
    directory((path) => {
      for (let n = 2; n < count; n += 1) writeFileSync(`${path}/old${n}`, '');
    }),
  fileBytes: (count) =>
    directory((path) => {
      const line = `#${' '.repeat(1_000)}\n`;
      const text = twoLinks + line.repeat(Math.ceil(count / line.length));
      writeFileSync(`${path}/cluster.conf`, text.slice(0, count));
    }),
  lines: (count) =>
    check({'cluster.conf': `${twoLinks}${'#\n'.repeat(count - twoLinks.split('\n').length + 1)}`}),
  sections: (count) =>
    check({
      'cluster.conf': `${twoLinks}${repeat(count - 3, (n) => `[service#s${n}]\nprobe = status\n`)}`,
      'services': repeat(count, (n) => `s${n} /opt/s${n} node1 node2 /bin/true\n`),
    }),
  lineChars: (count) => check({'cluster.conf': `${twoLinks}#${'x'.repeat(count - 1)}\n`}),
  valueChars: (count) =>
    // Each end of a line counts as a character.
    service(
      `[env]\nlong = ${repeat(4, () => 'x'.repeat(1_999), '\n ')}\n ${'x'.repeat(count - 8_000)}\n`,
    ),
  words: (count) => service(`[app#2]\nstart = /opt/two${' x'.repeat(count - 1)}\n`),
  references: (count) => {
    const chain = repeat(count, (n) => `k${n} = {env.k${n + 1}}\n`);
    return service(`[env]\n${chain}k${count + 1} = /opt/x\n[app#2]\nstart = {env.k1}\n`);
  },
  brackets: (count) =>
    service(`[app#2]\nstart = /opt/two $(${'('.repeat(count)}1${')'.repeat(count)})\n`),
  findings: (count) => {
    const lines = check({'cluster.conf': `${twoLinks}${'what\n'.repeat(count)}`}).split('\n');
    return lines.filter((line) => !line.includes('found "what"')).join('\n');
  },
  clusterKeys: (count) =>
    faultOf(
      parseKeyFile(
        renderKeyFile(Array.from({length: count}, (_, index) => generateKey(index + 1))),
        'secret.key',
      ),
    ),
  copiedBytes: (count) =>
    copied((folder) => {
      const half = Math.floor(count / 3);
      for (const name of ['a', 'b']) writeFileSync(`${folder}/${name}`, 'x'.repeat(half));
      writeFileSync(`${folder}/c`, 'x'.repeat(count - 2 * half - webService.length));
    }),
  copiedFiles: (count) =>
    copied((folder) => {
      for (let n = 3; n <= count; n += 1) writeFileSync(`${folder}/S${n}x`, '');
    }),
  appliedBytes: (count) =>
    applied((path) => {
      for (let at = 0; at < count; at += fileBytesMax) {
        writeFileSync(`${path}/${at}.sh`, Buffer.alloc(Math.min(fileBytesMax, count - at)));
      }
    }),
  appliedFiles: (count) =>
    applied((path) => {
      for (let n = 0; n < count; n += 1) writeFileSync(`${path}/${n}`, '');
    }),
  appliedDepth: (count) =>
    applied((path) => {
      const folder = `${path}/${repeat(count, () => 'x', '/')}`;
      mkdirSync(folder, {recursive: true});
      writeFileSync(`${folder}/run.sh`, '');
    }),
  generations: (count) => remembered(Array.from({length: count}, (_, n) => Buffer.from(`${n}`))),
  historyBytes: (count) => remembered([Buffer.alloc(count - 1), Buffer.from('x')]),
  copiedDepth: (count) =>
    copied((folder) =>
      mkdirSync(`${folder}/${repeat(count - 1, () => 'x', '/')}`, {recursive: true}),
    ),
};
