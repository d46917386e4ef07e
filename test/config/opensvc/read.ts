/** Reads one service file of OpenSVC in a cluster of two nodes. */

import type {HostFacts} from '../../../src/config/host-facts.ts';
import type {Finding} from '../../../src/config/findings/place.ts';
import type {ServiceConfig} from '../../../src/config/types.ts';
import {parse, render, twoLinks} from '../support.ts';

export interface Reading {
  /** Null: the file was refused. */
  readonly service: ServiceConfig | null;
  /** What is said about the file, without the proofs that the cluster of the test lacks. */
  readonly findings: readonly Finding[];
  /** `LINE CODE` of each finding. */
  readonly codes: readonly string[];
}

const arrays = ['a1', 'a2']
  .map((name) => `[array#${name}]\ntype = hp3par\nmethod = cli\npwf = /etc/ha/array.pwf\n`)
  .join('');

export function readService(
  text: string,
  {name = 'web.conf', ...facts}: Partial<HostFacts> & {readonly name?: string} = {},
): Reading {
  const {config, findings: all} = parse(
    {'cluster.conf': `${twoLinks}${arrays}`, [name]: text},
    facts,
  );
  const findings = all.filter(({file, code}) => file === name && code !== 'HA_CONF_PROOF_MISSING');
  return {
    service: config?.services[0] ?? null,
    findings,
    codes: findings.map(({line, code}) => `${line} ${code}`),
  };
}

/** The service of a file without an error. */
export function accepted(
  text: string,
  options: Parameters<typeof readService>[1] = {},
): ServiceConfig {
  const {service, findings} = readService(text, options);
  if (service === null) throw new Error(`refused:\n${render(findings)}`);
  return service;
}
