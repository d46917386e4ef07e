/** Patroni's configuration in the comparison. docs/benchmarks.md shows `patroniSettings`. */

/** `ttl` is our dead time, `loop_wait` our beat. Its rule: loop_wait + 2 retry_timeout <= ttl. */
export const patroniSettings = {
  ttl: 5,
  loop_wait: 1,
  retry_timeout: 2,
  synchronous_mode: true,
};

/** JSON is YAML. */
export function patroniConf(name: string, address: string): string {
  const parameters = {wal_retrieve_retry_interval: '1s'};
  return JSON.stringify({
    scope: 'db',
    name,
    restapi: {listen: `${address}:8008`, connect_address: `${address}:8008`},
    etcd3: {hosts: [91, 92, 93].map((number) => `10.50.0.${number}:2379`)},
    watchdog: {mode: 'off'},
    bootstrap: {dcs: {...patroniSettings, postgresql: {use_pg_rewind: true, parameters}}},
    postgresql: {
      listen: '0.0.0.0:5432',
      connect_address: `${address}:5432`,
      data_dir: '/var/lib/postgresql/15/patroni',
      bin_dir: '/usr/lib/postgresql/15/bin',
      use_unix_socket: true,
      use_unix_socket_repl: true,
      basebackup: {checkpoint: 'fast'},
      parameters: {unix_socket_directories: '/run/postgresql'},
      pg_hba: ['all', 'replication'].flatMap((database) => [
        `local ${database} all trust`,
        `host ${database} all 10.50.0.0/24 scram-sha-256`,
      ]),
      authentication: {
        superuser: {username: 'postgres', password: 'secret1'},
        replication: {username: 'replica', password: 'secret2'},
      },
    },
  });
}
