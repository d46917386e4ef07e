/** ps has columns only with a dash (cmd/ps/ps.c), and environments only without one (ucbps.c). */

import {columns, psProcesses} from '../ps-table.ts';

export const processes = psProcesses({
  facts: ['-A', ...columns('pid', 'ppid', 'pgid', 'sid', 's', 'fname')],
  environments: ['axeww'],
  commandLines: ['axww'],
});
