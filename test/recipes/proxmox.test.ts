/** An emulated Proxmox switches real nodes, and answers the real fence_pve. */

import {copyFileSync, mkdirSync} from 'node:fs';
import {dirname} from 'node:path';
import {Proxmox} from '../emulators/hypervisors/proxmox.ts';
import {siteIn} from '../emulators/hypervisors/site.ts';
import {recipeTest} from './kit/recipe-test.ts';

const authority = '/usr/local/share/ca-certificates/pve.crt';

recipeTest('proxmox', {
  service: 'web',
  watched: 'nginx',
  around: async (cluster, machines) => {
    const power = (name: string): string => cluster.powerSwitch(name);
    const proxmox = await Proxmox.start(await siteIn(cluster, '10.50.0.250'), {
      port: 8006,
      user: 'ha@pve',
      password: 'correct-horse',
      privileges: ['VM.Audit', 'VM.PowerMgmt'],
      hosts: {pve1: 'online', pve2: 'online'},
      guests: {
        101: {name: 'node1', host: 'pve1', power: power('node1')},
        102: {name: 'node2', host: 'pve2', power: power('node2')},
      },
    });
    for (const {node} of machines) {
      mkdirSync(dirname(node.path(authority)), {recursive: true});
      copyFileSync(proxmox.certificateFile, node.path(authority));
    }
  },
  write: () => ['curl', '--silent', '--fail', '--max-time', '2', 'http://10.50.0.100/'],
});
