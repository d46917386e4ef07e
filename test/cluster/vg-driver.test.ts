/** A volume group of an emulated LVM that two nodes share: tags, activation, what is in the way. */

import {describe, expect} from 'vitest';
import {naming} from '../naming.ts';
import {clusterTest} from './harness/cluster-test.ts';
import {drive, driven} from './kit/drive.ts';
import {Lvm} from './kit/lvm.ts';

const conf = '[vg#0]\nvgname = vg-svc1\n';

describe('a volume group', () => {
  clusterTest(
    'is activated under the tag of its node',
    {disk: 'none', links: 1},
    async (cluster) => {
      const [node1, node2] = [cluster.node('node1'), cluster.node('node2')];
      const lvm = await Lvm.install(cluster, 'vg-svc1');
      lvm.set({tags: ['local', 'node2'], volumes: ['data', 'app-log'], hidden: true});
      expect(await driven(node1, conf, 'probe vg#0', 'start vg#0', 'probe vg#0')).toEqual([
        'probe vg#0: down',
        'start vg#0: done',
        'probe vg#0: up',
      ]);
      // The tag of the peer is gone, the word of the site is not.
      expect(lvm.tags).toEqual(['local', 'node1']);
      const [seen] = await drive(node1, conf, 'probe vg#0');
      expect(seen?.detail).toMatch(/^vg-svc1: (?:data, app-log|app-log, data) active$/);
      expect(await driven(node2, conf, 'probe vg#0')).toEqual(['probe vg#0: down']);
      expect(await driven(node1, conf, 'stop vg#0', 'probe vg#0')).toEqual([
        'stop vg#0: done',
        'probe vg#0: down',
      ]);
      expect(lvm.tags).toEqual(['local']);

      // Tagged by somebody who is no node of the service.
      lvm.set({tags: ['other'], volumes: ['data']});
      const [refused] = await drive(node1, conf, 'start vg#0');
      expect(refused).toMatchObject({kind: 'failed', untouched: true});
      expect(refused?.detail).toEqual(naming('vg-svc1', 'tagged other'));

      // A volume that is open stays active, keeps its tag, and is named.
      lvm.set({tags: [], volumes: ['data', 'log'], busyOn: {node1: ['log']}});
      await driven(node1, conf, 'start vg#0');
      const [busy, still] = await drive(node1, conf, 'stop vg#0', 'probe vg#0');
      expect(busy?.kind).toBe('failed');
      expect(busy?.detail).toMatch(/^vg-svc1: .*\bdeactivated: /);
      expect(busy?.detail).toContain(`Can't deactivate volume group "vg-svc1" with 1 open`);
      expect(still).toMatchObject({state: 'up', detail: 'vg-svc1: log active'});
      expect(lvm.tags).toEqual(['node1']);

      // A group without volumes is where its tag is; one that is not there can not be started.
      lvm.set({tags: [], volumes: []});
      expect(await driven(node2, conf, 'probe vg#0', 'start vg#0', 'probe vg#0')).toEqual([
        'probe vg#0: down',
        'start vg#0: done',
        'probe vg#0: up',
      ]);
      const [missing] = await drive(node2, '[disk#1]\nname = none\n', 'start disk#1');
      expect(missing?.detail).toMatch(/^vg none not found: .*Cannot process volume group none/);
    },
  );
});
