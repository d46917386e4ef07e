/**
 * `ha dr test` with ten disks, beyond the clone itself: each is served by a real tgtd, asked what
 * it is, and opened. Beside it the commands of tgt alone, as a shell runs them. There is no
 * pool: a script answers as `zfs get` does for a dataset without a stored identity.
 */

import {spawn, spawnSync} from 'node:child_process';
import {once} from 'node:events';
import {mkdtempSync, rmSync, truncateSync, writeFileSync} from 'node:fs';
import {tmpdir} from 'node:os';
import {join} from 'node:path';
import {hideLuns, showLuns} from '../../src/drivers/share/iscsi/trial-luns.ts';
import {begun} from '../../src/drivers/kit/context.ts';
import {nodeName} from '../../src/base/common/ids.ts';
import {accept, twoLinks} from '../config/support.ts';
import {contextFor} from '../drivers/scripts.ts';
import {answers} from '../emulators/threepar/bench.ts';
import {freePort} from '../free-port.ts';
import {row, type Row} from './measure.ts';

const count = 10;
const beyondMsMax = 10_000;

const confOf = (): string =>
  [
    '[DEFAULT]\nnodes = node1 node2\n[fs#1]\ntype = zfs\ndev = tank/web\nmnt = /srv/web',
    ...Array.from({length: count}, (_, index) =>
      [
        `[share#${index + 1}]\ntype = iscsi\nserver = tgt\ndev = /srv/web/lun${index}`,
        `iqn = iqn.2026-11.net.example:lun${index}`,
        'clients = 192.0.2.1\nclients@node1 = 192.0.2.2',
      ].join('\n'),
    ),
  ].join('\n');

export async function lunsBench(): Promise<readonly Row[]> {
  const folder = mkdtempSync(join(tmpdir(), 'ha-luns-'));
  const port = await freePort();
  const control = String(100 + (port % 30_000));
  const portal = `portal=127.0.0.1:${port}`;
  const server = spawn('/usr/sbin/tgtd', ['-f', '-C', control, '--iscsi', portal]);
  try {
    if (!(await answers(port))) throw new Error('tgtd does not answer');
    const calls = join(folder, 'calls');
    const admin = join(folder, 'tgtadm');
    const script = `#!/bin/sh\necho "$*" >>${calls}\nexec /usr/sbin/tgtadm -C ${control} "$@"\n`;
    writeFileSync(admin, script, {mode: 0o755});
    const zfs = join(folder, 'zfs');
    writeFileSync(zfs, "#!/bin/sh\nprintf 'tank/web\\t-\\n'\n", {mode: 0o755});
    for (let index = 0; index < count; index += 1) {
      writeFileSync(join(folder, `lun${index}`), '');
      truncateSync(join(folder, `lun${index}`), 1 << 20);
    }
    const [service] = accept({'cluster.conf': twoLinks, 'web.conf': confOf()}).services;
    const host = {node: nodeName('node1'), programs: {tgtadm: admin, zfs}};
    const context = contextFor(service!.resources[0]!, {service: service!, deadlineMs: 120_000});
    const place = {source: 'tank/web', root: 'tank/web', trial: 'tank/web.trial', folder};
    const beganMs = performance.now();
    const lines = await showLuns({host, context: begun(context), place});
    const ownMs = performance.now() - beganMs;
    if (typeof lines === 'string') throw new Error(lines);
    const hidden = await hideLuns({host, context: begun(context), place});
    if (hidden !== null) throw new Error(hidden);
    const shellMs = replay(calls, admin);
    const at = `${count} disks`;
    return [
      row({
        what: 'dr test: until all are known to be what they were',
        at,
        value: ownMs,
        unit: 'ms',
      }),
      row({what: 'dr test: the same commands by a shell', at, value: shellMs, unit: 'ms'}),
      row({
        what: 'dr test: beyond the time of the tools',
        at,
        value: ownMs - shellMs,
        runs: 1,
        unit: 'ms',
        atMost: beyondMsMax,
      }),
    ];
  } finally {
    server.kill('SIGKILL');
    await once(server, 'exit');
    rmSync(folder, {recursive: true, force: true});
  }
}

/** All calls up to the first that takes something away, once more. */
function replay(calls: string, admin: string): number {
  const setUp = `${calls}.begun`;
  const lines = `while read -r words; do ${admin} $words; done <${setUp}`;
  const script = `grep -v -- '--op delete' ${calls} >${setUp}; ${lines}`;
  const beganMs = performance.now();
  spawnSync('sh', ['-c', script]);
  return performance.now() - beganMs;
}
