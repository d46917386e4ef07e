/** The providers whose commands are shipped in conf/providers. */

export interface Provider {
  /** The provider's own program, which its command calls. */
  readonly client: string;
  /** The words after its name. One in brackets may be left out. */
  readonly words: readonly string[];
  /** An example of the key `machine`. Absent if the name of the node may do. */
  readonly machine?: string;
  /** The rate limit of the API, if it is low enough for the regular checks to reach it. */
  readonly requestsPerHour?: number;
}

export const providers: ReadonlyMap<string, Provider> = new Map([
  ['aws', {client: 'aws', words: ['[ROUTE-TABLE]'], machine: 'eni-0123456789abcdef0'}],
  ['azure', {client: 'az', words: ['GROUP', 'ROUTE-TABLE', 'ROUTE'], machine: '10.0.0.4'}],
  ['google', {client: 'gcloud', words: ['NETWORK', 'ROUTE'], machine: 'ZONE/INSTANCE'}],
  ['hetzner', {client: 'hcloud', words: ['FLOATING-IP'], requestsPerHour: 3_600}],
  ['openstack', {client: 'openstack', words: [], machine: 'ID-OF-ITS-PORT'}],
]);
