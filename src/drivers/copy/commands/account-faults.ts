/** Checks that this host's account for incoming ZFS replication has exactly the rights it needs. */

import type {RunResult} from '../../../base/host/run.ts';
import {readGrants, rightsFault} from '../zfs/rules/rights.ts';
import {solarisProfile} from './copy-account.ts';

/**
 * The pseudo-command that `ha dr check-user` sends to the receiver over ssh. There, `ha dr serve`
 * responds with a list of what is wrong with the account, instead of running a program.
 */
export const checkLine = 'ha-copy-check';

export type Ask = (
  words: readonly string[],
) => Promise<Pick<RunResult, 'kind' | 'code' | 'stdout' | 'stderr'>>;

interface Account {
  readonly ask: Ask;
  readonly user: string;
  readonly platform: string;
}

/**
 * Returns an error message for each problem. Empty if the account has exactly the rights that
 * replication needs.
 */
export async function accountFaults(
  datasets: readonly string[],
  {ask, user, platform}: Account,
): Promise<readonly string[]> {
  if (user === 'root') return ['ZFS replication logs in as root: use an account with fewer rights'];
  if (platform === 'sunos') {
    const {stdout} = await ask(['profiles']);
    if (stdout.includes(solarisProfile)) return [];
    return [
      `the account ${user} does not have the RBAC profile "${solarisProfile}", ` +
        'which ZFS replication needs: add the profile with usermod -P',
    ];
  }
  const faults = datasets.map(async (dataset): Promise<string | null> => {
    const exists = (await ask(['zfs', 'list', '-H', '-o', 'name', dataset])).code === 0;
    const seen = exists ? dataset : dataset.slice(0, dataset.lastIndexOf('/'));
    const {kind, code, stdout, stderr} = await ask(['zfs', 'allow', seen]);
    if (kind !== 'exited' || code !== 0) {
      return `${dataset}: cannot check the permissions: "zfs allow" failed: ${stderr.trim()}`;
    }
    const fault = rightsFault(readGrants(stdout, user), {dataset, exists});
    return fault === null ? null : `${dataset}: ${fault}`;
  });
  return (await Promise.all(faults)).filter((fault) => fault !== null);
}
