/** Each command of the product as it is measured, and why one is not. */

export interface MeasuredLine {
  /** `SVC` stands for a service. */
  readonly line: string;
  /** It is about all services: done once. */
  readonly isLong?: true;
  /** The file of one service is changed before it. */
  readonly isAfterEdit?: true;
}

/** In this order, after which the cluster is as it was before. */
export const measuredLines: readonly MeasuredLine[] = [
  {line: 'version'},
  {line: 'help'},
  {line: 'completion bash'},
  {line: 'status'},
  {line: 'status --all'},
  {line: 'status --json'},
  {line: 'status --check'},
  {line: 'status SVC'},
  {line: 'status SVC --json'},
  {line: 'explain SVC'},
  {line: 'explain SVC --json'},
  {line: 'hb'},
  {line: 'events'},
  {line: 'history SVC'},
  {line: 'schedule'},
  {line: 'metrics'},
  {line: 'check'},
  {line: 'timeline'},
  {line: 'config print SVC'},
  {line: 'dr status'},
  {line: 'freeze SVC'},
  {line: 'unfreeze SVC'},
  {line: 'stop SVC'},
  {line: 'start SVC'},
  {line: 'restart SVC'},
  {line: 'freeze-stop SVC'},
  {line: 'clear SVC'},
  {line: 'start SVC'},
  {line: 'freeze-start SVC'},
  {line: 'unfreeze SVC'},
  {line: 'switch SVC'},
  {line: 'takeover SVC'},
  {line: 'drain node2'},
  {line: 'undrain node2'},
  {line: 'freeze --all --yes'},
  {line: 'unfreeze --all'},
  {line: 'daemon reload'},
  {line: 'apply', isAfterEdit: true},
  {line: 'config history'},
  {line: 'config diff'},
  {line: 'report', isLong: true},
  {line: 'freeze allservices', isLong: true},
  {line: 'unfreeze allservices', isLong: true},
  {line: 'stop allservices', isLong: true},
  {line: 'start allservices', isLong: true},
];

const needsMore = 'the services of this benchmark have nothing that it acts on';
const ownCluster = 'it makes clusters of its own, whatever is configured here';

/** Command -> why no line has it. */
export const unmeasured: Readonly<Record<string, string>> = {
  'monitor': 'it shows what status shows, until it is ended',
  'run': needsMore,
  'sync': needsMore,
  'array': needsMore,
  'proxy': needsMore,
  'web': needsMore,
  'alert': needsMore,
  'carp': needsMore,
  'hook': 'it changes the host',
  'patch': 'it changes the host',
  'confirm-dead': 'no node is dead',
  'fence': 'no node can be fenced',
  'drill': 'it cuts the links of the cluster for minutes',
  'init': 'the cluster is configured',
  'invite': 'no machine wants to join',
  'join': 'the cluster is configured',
  'node': 'no machine joins or leaves',
  'key': 'it costs what apply costs, three times',
  'witness': needsMore,
  'import': 'the cluster is configured',
  'demo': ownCluster,
  'simulate': ownCluster,
  'replay': 'it goes by the length of the journal',
};
