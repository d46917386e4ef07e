import {mkdirSync, mkdtempSync, rmSync, writeFileSync} from 'node:fs';
import {tmpdir} from 'node:os';
import {dirname, join} from 'node:path';
import {expect, onTestFinished, test} from 'vitest';
import {deviceIdentity} from '../../src/base/os/linux/disk-identity.ts';

const naa = '600a098038303053453f463045727a47';

test.each<[string, Record<string, string>, string | undefined]>([
  ['a SCSI disk', {'device/wwid': `naa.${naa}`}, `naa.${naa}`],
  ['a multipath device over that disk', {'dm/uuid': `mpath-3${naa}`}, `naa.${naa}`],
  ['a partition of the disk', {'partition': '2', '../device/wwid': `naa.${naa}`}, `naa.${naa}/2`],
  ['a partition of the multipath device', {'dm/uuid': `part2-mpath-3${naa}`}, `naa.${naa}/2`],
  ['an NVMe namespace', {wwid: 'eui.0025388b91b02a7c'}, 'eui.0025388b91b02a7c'],
  ['a logical volume', {'dm/uuid': 'LVM-Zx1aB'}, 'LVM-Zx1aB'],
  ['a virtio disk', {serial: 'vol-17'}, 'serial.vol-17'],
  ['a virtio disk without a serial number', {serial: ''}, undefined],
  ['a partition of an unknown disk', {partition: '1'}, undefined],
  ['a disk that is named after its controller', {wwid: 'nvme.8086-5334-494e-00000001'}, undefined],
  ['another mapped device', {'dm/uuid': 'CRYPT-PLAIN-hb'}, undefined],
])('the identity of %s', (_, files, identity) => {
  const root = mkdtempSync(join(tmpdir(), 'ha-sys-'));
  onTestFinished(() => rmSync(root, {recursive: true}));
  for (const [name, text] of Object.entries(files)) {
    const path = join(root, 'block', name);
    mkdirSync(dirname(path), {recursive: true});
    writeFileSync(path, `${text}\n`);
  }
  expect(deviceIdentity(join(root, 'block'))).toBe(identity);
});
