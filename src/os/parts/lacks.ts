/** What only Linux has. The tables of the other systems begin with these rows. */

import type {Lack} from '../../kernel/lack.ts';

export const onlyOnLinux: readonly Lack[] = [
  {
    types: ['container.lxc', 'container.image', 'task.container', 'ip.netns'],
    reason: 'containers need the namespaces of Linux',
  },
  {
    types: ['app.systemd'],
    reason: 'it has no systemd',
    hint: 'Use an [app#N] section with the commands that start, stop and check the application.',
  },
  {
    types: ['app.simple'],
    reason: 'only on Linux can ha find the processes of such an application',
    hint: 'Use an [rc#N] section with an rc.d script, or use daemon(8) in "start".',
  },
];
