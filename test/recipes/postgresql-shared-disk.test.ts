import {postgresqlTraffic} from './kit/postgresql.ts';
import {recipeTest} from './kit/recipe-test.ts';

recipeTest('postgresql-shared-disk', {
  ...postgresqlTraffic,
  service: 'db',
  watched: 'postgres',
  disks: {'/dev/disk/by-id/wwn-0x5000c500a1b2c3d4': 512},
  machines: {bmcs: true},
});
