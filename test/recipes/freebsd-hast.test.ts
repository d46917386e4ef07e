/** The daemons run as on FreeBSD. Emulators replace its programs and the network of its kernel. */

import {freebsdBoot} from '../emulators/freebsd/boot.ts';
import {expectNothingOfLinux, redisTraffic} from './kit/freebsd.ts';
import {recipeTest} from './kit/recipe-test.ts';

recipeTest('freebsd-hast', {
  service: 'cache',
  watched: 'redis-server',
  machines: {bmcs: true},
  boot: freebsdBoot(),
  after: expectNothingOfLinux,
  ...redisTraffic,
});
