/** docs/reference/limits.md is the table of limits, and other pages name no other numbers. */

import {expect, test} from 'vitest';
import {limits} from '../../src/base/common/limit-table.ts';
import {expectTable} from './made.ts';
import {page} from './pages.ts';

type Row = (typeof limits)['cluster']['nodes'];

/** `1,024`, `512 KiB`. */
function shown({most, unit}: Row): string {
  const [kib, mib] = [1_024, 1_024 * 1_024];
  if (unit === undefined) return most.toLocaleString('en-US');
  if (most % kib !== 0) return `${most.toLocaleString('en-US')} bytes`;
  return most % mib === 0 ? `${most / mib} MiB` : `${most / kib} KiB`;
}

test.each([
  ['cluster', 'Cluster'],
  ['files', 'Files'],
  ['service', 'Services'],
  ['running', 'Daemon and commands'],
] as const)('the page has the limits of: %s', (chapter, title) => {
  const rows = Object.values(limits[chapter]).map((row) => [
    row.of,
    shown(row),
    row.beyond.startsWith('HA_') ? `\`${row.beyond}\`` : row.beyond,
  ]);
  const head = '| what is limited | limit | result of exceeding it |';
  expectTable('docs/reference/limits.md', head, rows, `## ${title}\n`);
});

const {cluster, files, service} = limits;
const words: Readonly<Record<number, string>> = {8: 'eight'};
const inWords = ({most}: Row): string => words[most] ?? String(most);

test.each([
  ['README.md', `two to ${inWords(cluster.nodes)} Linux nodes`],
  ['docs/reference/service-file.md', `nested references, up to ${shown(files.references)} deep`],
  ['docs/reference/types/disk.raw.md', `At most ${shown(service.rawDevices)} devices`],
  [
    'docs/reference/types/disk.zpool.md',
    `At most ${shown(service.poolFolders)} directories or devices`,
  ],
  [
    'docs/reference/types/disk.hast.md',
    `Up to ${shown(service.hastResources)} resources in \`hast.conf\``,
  ],
  ['docs/reference/types/share.nfs.md', `At most ${shown(service.nfsClients)} clients`],
  [
    'docs/migration-opensvc.md',
    `${shown(cluster.services)} services and ${shown(cluster.heartbeats)} heartbeat links`,
  ],
])('%s says the same: %s', (path, text) => {
  expect(page(path).text.replaceAll(/\s+/g, ' ')).toContain(text);
});
