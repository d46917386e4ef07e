/** pcred(1) sets the user and the groups of the shell that calls it (cmd/ptools/pcred/pcred.c). */

import {commandLine} from '../../kernel/shell-word.ts';
import {commonLimits, inShell, shellRunningAs} from '../shell-run-as.ts';

export const runningAs = shellRunningAs(commonLimits, (options) =>
  inShell([[`${commandLine(['pcred', ...options])} $$`, 'the user and the groups']]),
);
