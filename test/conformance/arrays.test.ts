/**
 * What we rely on of HP 3PAR, which nobody has at hand: words and tables of its command line, as
 * its manuals have them. `Syncing (42%)` is how arrays in use print it; the manual has the
 * percentage alone (CIM API, QL226-96591, table 105: PercentSynced).
 */

import {describe, expect, it} from 'vitest';
import {groupIn} from '../../src/drivers/array/rules/find-group.ts';
import {readGroups} from '../../src/drivers/array/rules/read-groups.ts';
import {
  groupModes,
  groupRoles,
  volumeStatuses,
  type CopyGroup,
} from '../../src/drivers/array/rules/remote-copy.ts';

const read = (text: string): readonly CopyGroup[] => {
  const groups = readGroups(text);
  if (!groups.ok) throw new Error(groups.error);
  return groups.value;
};
const volume = (status: string): string => ` ,v,1,v,2,${status},NA\n`;

describe('HP 3PAR', () => {
  it('has these states of a volume', () => {
    // CIM API Programming Reference, QL226-97722, table 113: SyncStatus of showrcopy.
    const all = ['New', 'Syncing', 'Synced', 'NotSynced', 'Stale', 'Stopped'];
    const [group] = read(`G,b,Started,Primary,Sync,\n${all.map(volume).join('')}`);
    expect(group!.volumes.map(({status}) => status.known)).toEqual(all);
    expect(all.toSorted()).toEqual(volumeStatuses.toSorted());
  });

  it('has these roles of a group', () => {
    // The same, table 114: Role/SyncStatus.
    const all = ['Primary', 'Secondary', 'Primary-Rev', 'Secondary-Rev'];
    expect(all.toSorted()).toEqual(groupRoles.toSorted());
  });

  it('has these modes of a group', () => {
    // HPEStoragePowerShellToolkit, Add-A9RCopyTarget: sync, periodic, async.
    const rows = groupModes.map((mode) => `G.${mode},b,Started,Primary,${mode},\n`).join('\n');
    expect(
      read(rows)
        .map(({mode}) => mode.text.toLowerCase())
        .toSorted(),
    ).toEqual(['async', 'periodic', 'sync']);
  });

  it('says how far a copy is behind its state', () => {
    const [group] = read(`G,b,Started,Primary,Periodic,\n${volume('Syncing (42%)')}`);
    expect(group!.volumes[0]!.status.known).toBe('Syncing');
  });

  it('has a row for each copy of a group, one of which may stand by', () => {
    // CIM API, QL226-96591, Synchronous Long Distance: Status shows "Backup" between the copies.
    const rows = ['G,c,Backup,Secondary,Periodic,', 'G,a,Started,Secondary,Sync,'];
    const table = readGroups(rows.map((row) => `${row}\n${volume('Synced')}`).join('\n'));
    const sight = groupIn(table, {name: 'G', targets: ['a', 'c']});
    expect(sight).toMatchObject({kind: 'group', group: {target: 'a'}});
  });
});
