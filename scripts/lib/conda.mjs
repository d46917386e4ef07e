// Programs that Debian lacks. micromamba installs each once, from conda-forge.

import {existsSync, rmSync, writeFileSync} from 'node:fs';
import {run, say} from './process.mjs';

/** `name` may list several packages, separated by spaces. False if the installation has failed. */
export async function installFromConda(name, folder) {
  const mark = `${folder}/.complete`;
  if (existsSync(mark)) return true;
  rmSync(folder, {recursive: true, force: true});
  const from = ['--override-channels', '-c', 'conda-forge', ...name.split(' ')];
  if ((await run(['micromamba', 'create', '-qy', '-p', folder, ...from])) !== 0) {
    say(`${name} could not be installed. This suite needs the program micromamba`);
    return false;
  }
  writeFileSync(mark, '');
  return true;
}
