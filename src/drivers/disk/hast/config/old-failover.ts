/** Finds rules of devd that are left of a failover by CARP, and change roles or pools. */

import type {Report} from '../../../../config/findings/findings.ts';
import type {DevdRule, HostFacts} from '../../../../config/host-facts.ts';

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

export function checkOldFailover(facts: HostFacts, report: Report): void {
  for (const {file, line, action, scripts} of facts.devdRules ?? []) {
    const script = [...scripts].find(([, text]) => changesStorage.test(text))?.[0];
    if (script === undefined && !changesStorage.test(action)) continue;
    const message =
      `at an event of CARP this rule runs ${script ?? 'a command'}, ` +
      'which changes roles of HAST or moves a pool';
    report('HA_CONF_DEVD_RULE', {file, line}, message);
  }
}
