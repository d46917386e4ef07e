/** Builds the last release, before the gate enters a root that may not have the history. */

import {builtVersion, neighbourCommit} from './version.ts';

await builtVersion(neighbourCommit).catch((error: Error) => {
  process.stderr.write(`understudy: the test of the upgrade can not run: ${error.message}\n`);
  process.exitCode = 1;
});
