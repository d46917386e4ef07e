/** What the comparison calls its figures. The pages find them by these names. */

export const compared = {
  crash: 'crash: the client gets no answer for',
  planned: 'planned switch: the client gets no answer for',
  cold: 'both nodes start: until the first answer',
  cpu: 'idle: processor time of the active node',
  memory: 'idle: resident memory of the active node',
} as const;

export const waiting = {
  one: (family: string): string => `1 connection, ${family}`,
  many: (family: string): string => `the last of 10,000 connections, ${family}`,
  nfs: 'a hard NFS mount, until its call has succeeded, IPv4',
  psql: 'psql in a long query, IPv4',
} as const;
