/** What the comparison calls its products and figures. The pages find them by these names. */

export const names = {
  understudy: 'understudy',
  keepalived: 'keepalived',
  pacemaker: 'Pacemaker',
  lone: 'lone machine',
  postgresql: 'understudy with PostgreSQL',
  patroni: 'Patroni',
} as const;

export const compared = {
  crash: 'crash: the client gets no answer for',
  planned: 'switchover: the client gets no answer for',
  cold: 'both nodes start: until the first answer',
  cpu: 'idle: processor time of the active node',
  memory: 'idle: PSS of the active node',
} as const;

export const waiting = {
  one: (family: string): string => `1 connection, ${family}`,
  many: (family: string): string => `the last of 10,000 connections, ${family}`,
  nfs: 'a hard NFS mount, until its call has succeeded, IPv4',
  psql: 'psql in a long query, IPv4',
} as const;
