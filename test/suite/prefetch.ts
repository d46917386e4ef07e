/**
 * Builds and downloads what the gate's tests need besides Debian packages. It runs before the gate
 * enters the clean root, which has no network and may not see the Git history.
 */

import {debianBase} from '../packages/base.ts';
import {builtVersion, neighbourCommit} from '../upgrade/version.ts';

await builtVersion(neighbourCommit);
await debianBase();
