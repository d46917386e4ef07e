/** procfs is never read: it is optional, and has other files (sys/fs/procfs/procfs.c). */

import {columns, psProcesses} from '../ps-table.ts';

/** The options and columns are those of bin/ps/ps.c and keyword.c. */
export const processes = psProcesses({
  facts: ['-ax', ...columns('pid', 'ppid', 'pgid', 'sid', 'stat', 'ucomm')],
  environments: ['-axeww', ...columns('pid', 'command')],
  commandLines: ['-axww', ...columns('pid', 'command')],
});
