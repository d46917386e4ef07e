/** Two hosts with a real libvirt and its test driver, whose domains are the power of the nodes. */

import {startLibvirt} from '../emulators/hypervisors/libvirt.ts';
import {siteIn} from '../emulators/hypervisors/site.ts';
import {recipeTest} from './kit/recipe-test.ts';

recipeTest('libvirt', {
  service: 'web',
  watched: 'nginx',
  around: async (cluster) => {
    for (const {name, number} of cluster.nodes) {
      const site = await siteIn(cluster, `10.50.0.${250 + number}`);
      await startLibvirt(site, 22, {[name]: cluster.powerSwitch(name)});
    }
  },
  write: () => ['curl', '--silent', '--fail', '--max-time', '2', 'http://10.50.0.100/'],
});
