/** What two arrays print. */

import {readGroups} from '../../src/drivers/array/rules/read-groups.ts';
import type {CopyGroup} from '../../src/drivers/array/rules/remote-copy.ts';

const asyncOptions = '"Last-Sync 2014-03-05 10:19:42 CET , Period 5m, auto_recover,over_per_alert"';

export const samples = {
  asyncPrimary:
    `MYRCG,hp3par2.example,Started,Primary,Periodic,${asyncOptions}\n` +
    ' ,LXC.SVC1.DATA01,2706,LXC.SVC1.DATA01,2718,Synced,2014-03-05 10:19:42 CET\n' +
    ' ,LXC.SVC1.DATA02,2707,LXC.SVC1.DATA02,2719,Synced,2014-03-05 10:19:42 CET\n',
  asyncSecondary:
    `MYRCG.r12345,hp3par1.example,Started,Secondary,Periodic,${asyncOptions}\n` +
    ' ,LXC.SVC1.DATA01,2718,LXC.SVC1.DATA01,2706,Synced,2014-03-05 10:19:42 CET\n',
  synchronous:
    'RCG.SYNC,baie-pra,Started,Primary,Sync,"auto_recover,over_per_alert"\n' +
    ' ,VV.A,100,VV.A,200,Synced,NA\n',
  reversed:
    `MYRCG.r12345,hp3par1.example,Stopped,Primary,Periodic,${asyncOptions}\n` +
    ' ,LXC.SVC1.DATA01,2718,LXC.SVC1.DATA01,2706,Stopped,2014-03-05 13:30:37 CET\n',
  failedOver:
    'RCG.F.r121649,baie-a,Stopped,Primary-Rev,Sync,"auto_recover"\n' +
    ' ,VV.A,200,VV.A,100,Stopped,NA\n',
  copying:
    'RCG.N,baie-b,Started,Primary,Periodic,"Period 1h"\n' +
    ' ,VV.1,1,VV.1,9,Syncing,NA\n' +
    ' ,VV.2,2,VV.2,10,Stale,2014-03-01 00:00:00 CET\n',
  /** On the synchronous side of three arrays: the other copy stands by (HP 3PAR CIM API, SLD). */
  twoTargets:
    'RCG,c,Backup,Secondary,Periodic,"Period 5m"\n ,VV.A,200,VV.A,300,NotSynced,NA\n\n' +
    'RCG,a,Started,Secondary,Sync,"auto_recover"\n ,VV.A,200,VV.A,100,Synced,NA\n',
  /** As an operator sees it who did not ask for commas. */
  forPeople: [
    'Remote Copy System Information',
    'Status: Started, Normal',
    '',
    'Group Information',
    '',
    'Name          Target    Status    Role        Mode     Options',
    'GRP.r121649   baie-a    Stopped   Primary-Rev Sync',
    '  LocalVV     ID   RemoteVV    ID   SyncStatus    LastSyncTime',
    '  vv.one      1234 vv.one      4321 Stopped       NA',
    '',
    'MYRCG         baie-a    Started   Primary     Periodic ' +
      'Last-Sync 2014-03-05 10:19:42 CET , Period 5m, auto_recover',
    '  LocalVV     ID   RemoteVV    ID   SyncStatus    LastSyncTime',
    '  vv.two      1    vv.two      2    Synced        2014-03-05 10:19:42 CET',
    '',
  ].join('\n'),
  links:
    'baie-pra,0:2:4,20240002AC00992B,Down,\nbaie-pra,1:2:3,21230002AC00992B,Down,\n' +
    'receive,0:2:4,20240002AC00992B,Up,\nreceive,1:2:3,21230002AC00992B,Up,\n',
} as const;

/** 2014-03-05 10:19:42 CET. */
export const lastSyncMs = Date.UTC(2014, 2, 5, 9, 19, 42);

/** The one group of a text. */
export function groupIn(text: string): CopyGroup {
  const read = readGroups(text);
  if (!read.ok) throw new Error(read.error);
  return read.value[0]!;
}
