/** `openha ps` lists the daemon and its disk heartbeat processes. */

import {exitCodes} from '../../base/common/exit-codes.ts';
import {toText} from '../../operator/status/lines.ts';
import {table} from '../../operator/status/table.ts';
import {askView} from '../ask-daemon/ask.ts';
import {needDaemon} from '../ask-daemon/need-daemon.ts';
import type {OpenhaLine} from './openha-line.ts';

export async function showProcesses(line: OpenhaLine): Promise<number> {
  const view = await needDaemon(line, () => askView(line, null));
  if (typeof view === 'number') return view;
  const children = Object.entries(view.mediaPids).filter(([, pid]) => pid !== view.pid);
  const rows = [
    ['PID', 'PROCESS'],
    [String(view.pid), 'ha daemon'],
    ...children.map(([medium, pid]) => [String(pid), `ha daemon, disk heartbeat ${medium}`]),
  ];
  line.world.stdout.write(toText(table(rows), {colour: false}));
  return exitCodes.done;
}
