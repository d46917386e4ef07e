/** The client is libiscsi, with which QEMU reaches such disks: no kernel of a test has iSCSI. */

import {join} from 'node:path';
import {must} from '../cluster/harness/command.ts';
import {projectRoot} from '../cluster/harness/node.ts';
import {recipeTest} from './kit/recipe-test.ts';

const disk = 'iscsi://10.50.0.100/iqn.2026-01.net.example:disk1/1';
const initiator = 'iqn.2026-01.net.example:host1';
const compileMs = 120_000;
let program = '';

/** Each number is in the block of that number. */
recipeTest('iscsi', {
  service: 'disks',
  watched: 'tgtd',
  watchedBy: 'tgt',
  disks: {'/dev/disk/by-id/wwn-0x5000c500a1b2c3d4': 64},
  machines: {bmcs: true},
  around: async ({shared}) => {
    program = join(shared, 'iscsi-numbers');
    const source = join(projectRoot, 'test/recipes/kit/iscsi-numbers.c');
    const argv = ['gcc', '-O1', '-Wall', '-Werror', '-o', program, source, '-liscsi'];
    await must(argv, {deadlineMs: compileMs});
  },
  write: (number) => [program, disk, initiator, String(number)],
  get read() {
    return [program, disk, initiator];
  },
});
