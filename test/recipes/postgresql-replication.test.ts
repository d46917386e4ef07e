import {postgresqlTraffic} from './kit/postgresql.ts';
import {recipeTest} from './kit/recipe-test.ts';

/** Begins new files of the log, and drops the old ones, as more than `slot_limit` would. */
const churn = `cd /; runuser -u postgres -- psql -Xq -v ON_ERROR_STOP=1 <<'END'
alter system set max_slot_wal_keep_size = '1MB';
select pg_reload_conf();
${'select pg_switch_wal(); checkpoint;\n'.repeat(6)}
alter system reset max_slot_wal_keep_size;
select pg_reload_conf();
END`;

recipeTest('postgresql-replication', {
  ...postgresqlTraffic,
  service: 'db',
  watched: 'postgres',
  machines: {bmcs: true},
  churn,
});
