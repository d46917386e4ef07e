/** What the client of the recipes for MariaDB does. */

import type {Traffic} from './client.ts';

const query = (text: string): readonly string[] => [
  'mariadb',
  '--host=10.50.0.100',
  '--user=app',
  '--password=secret',
  '--batch',
  '--skip-column-names',
  `--execute=${text}`,
  'app',
];

export const mariadbTraffic: Traffic = {
  prepare: query('create table numbers (number int)'),
  write: (number) => query(`insert into numbers values (${number})`),
  read: query('select number from numbers'),
};
