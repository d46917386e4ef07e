/** Builds the last release, before the gate enters a root that has neither git nor the history. */

import {builtVersion, oldCommits} from './version.ts';

await builtVersion(oldCommits.at(-1)!).catch((error: Error) => {
  process.stderr.write(`understudy: the test of the upgrade can not run: ${error.message}\n`);
  process.exitCode = 1;
});
