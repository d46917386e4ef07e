import {mariadbTraffic} from './kit/mariadb.ts';
import {recipeTest} from './kit/recipe-test.ts';

recipeTest('mariadb-shared-disk', {
  service: 'db',
  watched: 'mariadbd',
  disks: {'/dev/disk/by-id/wwn-0x5000c500a1b2c3d4': 512},
  machines: {bmcs: true},
  ...mariadbTraffic,
});
