/**
 * Builds and downloads what the gate's tests need besides Debian packages. It runs before the gate
 * enters the clean root, which has no network and may not see the Git history.
 */

import {debian13Patroni, debianBase} from '../packages/base.ts';
import {builtVersion, neighbourCommit, tooOldCommit} from '../upgrade/version.ts';

await builtVersion(neighbourCommit);
await builtVersion(tooOldCommit);
await debianBase();
await debian13Patroni();
