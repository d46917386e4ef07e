/** sh(1) sets the umask, env(1) the folder, prlimit(1) the limits, and setpriv(1) the user. */

import {ok} from '../../common/result.ts';
import type {RunningAs} from '../parts/run-as.ts';

export const runningAs: RunningAs = {
  async wordsBefore({user, group, cwd, umask, limits}, askIds) {
    const octal = umask?.toString(8).padStart(4, '0');
    const words = octal === undefined ? [] : ['sh', '-c', `umask ${octal} && exec "$@"`, 'sh'];
    if (cwd !== null) words.push('env', `--chdir=${cwd}`);
    if (limits.size > 0) {
      words.push('prlimit', ...[...limits].map(([name, value]) => `--${name}=${value}:${value}`));
    }
    if (user === null && group === null) return ok(words);
    const gid = group === null ? await askIds('-g', user ?? '') : ok([group]);
    if (!gid.ok) return gid;
    words.push('setpriv', ...(user === null ? [] : [`--reuid=${user}`]), `--regid=${gid.value[0]}`);
    words.push(user === null ? '--clear-groups' : '--init-groups');
    return ok(words);
  },
  scoreFile: '/proc/self/oom_score_adj',
  complaint: /^(?:\S*\/)?(?:env|prlimit|setpriv): /,
};
