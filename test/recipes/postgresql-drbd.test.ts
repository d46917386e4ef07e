/**
 * Debian's drbdadm works on an emulated kernel part of DRBD 9. That has a copy of the data for each
 * node, so what the other copy lacks is missing after a takeover.
 */

import {onTestFinished} from 'vitest';
import {DrbdDisks} from '../cluster/kit/drbd.ts';
import {postgresqlTraffic} from './kit/postgresql.ts';
import {recipeTest} from './kit/recipe-test.ts';

const mebibytes = 512;

recipeTest('postgresql-drbd', {
  ...postgresqlTraffic,
  service: 'db',
  watched: 'postgres',
  disks: async (cluster) => {
    const drbd = await DrbdDisks.start(cluster);
    onTestFinished(() => drbd.end());
    await drbd.fill(mebibytes);
    return {'/dev/drbd0': (node, name) => drbd.open(node, name)};
  },
  // What makes a machine bare also covers the emulated programs.
  boot: ['drbdsetup', 'drbdmeta'].map(
    (one) => `mount --bind /run/drbd-module/${one} /usr/sbin/${one}`,
  ),
  machines: {bmcs: true},
});
