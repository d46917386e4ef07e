/**
 * Builds the release from which the gate's tests upgrade. It runs before the gate enters the clean
 * root, which may not see the Git history.
 */

import {builtVersion, neighbourCommit} from '../upgrade/version.ts';

await builtVersion(neighbourCommit);
