/**
 * Finds what is left of a failover by CARP and devd, and works against the daemon: rules that
 * change roles or pools, and an advskew in rc.conf that wins against the active node.
 */

import type {Report} from '../../../../config/findings/findings.ts';
import type {DevdRule, HostFacts} from '../../../../config/check/host-facts.ts';
import {rcConfPath, type CarpResource} from '../../../ip/carp/type.ts';
import type {ResourceConfig} from '../../../../config/types.ts';

/** Keeps the numbers of the lines. */
function withoutComments(text: string): string {
  return text.replaceAll(/"[^"\n]*"|#.*|\/\/.*|\/\*[\s\S]*?(?:\*\/|$)/g, (found) =>
    found.startsWith('"') ? found : found.replaceAll(/./g, ''),
  );
}

/** Before FreeBSD 10 an event of CARP is one of the link of an interface such as `carp0`. */
export function carpRulesIn(text: string): readonly Pick<DevdRule, 'line' | 'action'>[] {
  const rules = [];
  let line = 1;
  for (const rule of withoutComments(text).split(/(?=\b(?:notify|attach|detach|nomatch)\s+\d)/)) {
    const action = /\baction\s+"(.*)"/.exec(rule)?.[1];
    const isOfCarp = /\bmatch\s+"(?:system"\s+"CARP|subsystem"\s+"\(?carp)/.test(rule);
    if (isOfCarp && action !== undefined) rules.push({line, action});
    line += rule.split('\n').length - 1;
  }
  return rules;
}

const changesStorage = /^[^#\n]*\b(?:hastctl["}]? +role|zpool["}]? +(?:import|export))\b/im;

export function checkOldFailover(
  resources: readonly ResourceConfig[],
  facts: HostFacts,
  report: Report,
): void {
  for (const {file, line, action, scripts} of facts.devdRules ?? []) {
    const script = [...scripts].find(([, text]) => changesStorage.test(text))?.[0];
    if (script === undefined && !changesStorage.test(action)) continue;
    const message =
      `at an event of CARP this rule runs ${script ?? 'a command'}, ` +
      'which changes roles of HAST or moves a pool';
    report('HA_CONF_DEVD_RULE', {file, line}, message);
  }
  const rcConf = facts.texts?.get(rcConfPath);
  if (typeof rcConf !== 'string') return;
  for (const resource of resources) {
    if (resource.type === 'ip.carp' && !resource.disabled) checkSkew(resource, rcConf, report);
  }
}

function checkSkew(
  {rid, address, vhid, advskew}: CarpResource,
  text: string,
  report: Report,
): void {
  const lines = text.split('\n').map((line) => line.replace(/(?:^|\s)#.*/, '').split(/[\s"'/=]+/));
  const after = (words: readonly string[], key: string): number =>
    words.includes(key) ? Number(words[words.indexOf(key) + 1]) : 0;
  // rc.conf is a script, so the last line counts.
  const index = lines.findLastIndex(
    (words) => words.includes(address.text) && after(words, 'vhid') === vhid,
  );
  const atBoot = index === -1 ? Infinity : after(lines[index]!, 'advskew');
  if (!(atBoot <= advskew)) return;
  const message =
    `${rid}: after a boot ${address.text} has advskew ${atBoot} here, so this node can take ` +
    `the address from the active one, which has ${advskew}`;
  const hint = `Write advskew ${advskew < 100 ? 100 : 240} in this line.`;
  report('HA_CONF_CARP_SKEW', {file: rcConfPath, line: index + 1}, message, hint);
}
