/** Reads the rules of devd(8) for CARP, with the scripts that they run. It runs none of them. */

import {readdir} from 'node:fs/promises';
import {carpRulesIn} from '../../drivers/disk/hast/config/old-failover.ts';
import type {DevdRule} from '../host-facts.ts';
import {readBounded} from '../../base/host/bounded.ts';

/** sbin/devd/devd.conf names these folders. */
const folders = ['/etc/devd', '/usr/local/etc/devd'];
const bytesMax = 262_144;
/** Of the files in a folder, the rules in a file, and the paths in an action. */
const countMax = 64;

async function textOf(path: string): Promise<string> {
  const read = await readBounded(path, bytesMax);
  return 'bytes' in read ? read.bytes.toString('utf8') : '';
}

/** `root` is put before each path. */
export async function devdRules(root = ''): Promise<readonly DevdRule[]> {
  const files = ['/etc/devd.conf'];
  for (const folder of folders) {
    const names = await readdir(root + folder).catch(() => []);
    const read = names.filter((name) => name.endsWith('.conf')).toSorted();
    files.push(...read.slice(0, countMax).map((name) => `${folder}/${name}`));
  }
  const rules: DevdRule[] = [];
  for (const file of files) {
    for (const rule of carpRulesIn(await textOf(root + file)).slice(0, countMax)) {
      const scripts = new Map<string, string>();
      const paths = rule.action.split(/[\s;&'"]+/).filter((word) => /^\/(?!dev\/)/.test(word));
      for (const path of paths.slice(0, countMax)) scripts.set(path, await textOf(root + path));
      rules.push({...rule, file, scripts});
    }
  }
  return rules;
}
