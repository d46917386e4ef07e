/** All that the reader of cluster.conf does with `[array#NAME]`. */

import {arrayFiles, arrayProgram, checkArrayHost, copyAdvice} from './array-host.ts';
import {checkArrayNames} from './array-names.ts';
import {readArrays} from './array.ts';

export const arraySection = {
  read: readArrays,
  checkNames: checkArrayNames,
  checkHost: checkArrayHost,
  files: arrayFiles,
  programs: arrayProgram,
  copyAdvice,
};
