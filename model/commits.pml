/*
 * A PostgreSQL primary and its synchronous standby, with a lease and without fencing. Searched in
 * full by test/search; docs/internals/safety-evidence.md says what is left out.
 *
 * The model has no clock and no guard. The standby may consider the lease expired at any moment,
 * and nothing ever stops the old primary. Every step may be put off for ever. That covers a pause
 * of a whole machine between any two steps, whether or not its clock runs during the pause.
 *
 * node1 is the primary and node2 the standby. Commits are numbered, so a replica that has commit N
 * has all earlier ones. A record is true if it lists node2 as a synchronous standby.
 */

#define COMMITS 3
#define RECORDS 4 /* node1 may drop node2, add it, drop it and add it again */

#define WATCHING 0
#define CLAIMING 1  /* it has decided to store its takeover claim */
#define CLAIMED 2
#define LOOKED 3    /* it has read a record that lists it */
#define STARTING 4  /* the promotion has been requested, and can no longer be withdrawn */
#define DETACHED 5  /* its WAL receiver has ended */
#define PROMOTED 6

#define IDLE 0
#define ISSUED 1
#define WRITTEN 2

/* PostgreSQL on node1. `waits` is synchronous_standby_names. */
byte written, sent, acked, confirmed;
bit waits = 1;

/* The daemon of node1. `mayRelax` is true while no node can act on a record that lists node2. */
bit lists = 1, mayRelax;
byte version;
byte access, accessVersion;
bit accessLists;
bit probe; /* a probe is under way that was told to commit alone */

/* The medium. */
bit storedLists = 1, claim;

/* node2. `ack` is an acknowledgement on its way, and `known` the newest record that it knows. */
byte standby = WATCHING;
byte received, ack, fork;
bit knownLists = 1;
byte knownVersion, storedVersion;

#define learn(v, l) if :: v > knownVersion -> knownVersion = v; knownLists = l :: else fi

active proctype world() {
  do
  /* A client commits on node1, and the WAL and its acknowledgement travel. */
  :: d_step { written < COMMITS -> written++ }
  :: d_step { sent < written -> sent = written }
#ifdef KEEPS_RECEIVING /* planted: a promoted standby still acknowledges the old primary's WAL */
  :: d_step { received < sent -> received = sent; ack = received }
#else
  :: d_step { received < sent && standby < DETACHED -> received = sent; ack = received }
#endif
  :: d_step { acked < ack -> acked = ack }
  :: d_step { waits && confirmed < acked -> confirmed = acked }
  :: d_step { !waits && confirmed < written -> confirmed = written }
#ifdef THIRD_NODE /* a limit: a second standby that still follows node1 acknowledges in its place */
  :: d_step { standby == PROMOTED && acked < sent -> acked = sent }
#endif

  /* src/drivers/app/postgresql/rules/sync-standbys.ts: the record changes first when node2 is
     dropped, and last when it is added. Probes do not overlap. */
  :: d_step { lists && version < RECORDS -> lists = 0; version++ }
#ifdef RELAXES_FIRST /* planted: commits stop waiting before the record is stored */
  :: d_step { !lists && !probe && waits -> probe = 1 }
#else
  :: d_step { !lists && mayRelax && !probe && waits -> probe = 1 }
#endif
  :: d_step { probe -> probe = 0; waits = 0 }
  :: d_step { !waits -> waits = 1 }
#ifdef LISTS_EARLY /* planted: the standby is listed before it has the commits made without it */
  :: d_step { !lists && !probe && waits && version < RECORDS ->
#else
  :: d_step { !lists && !probe && waits && acked >= confirmed && version < RECORDS ->
#endif
      lists = 1; mayRelax = 0; version++ }

  /* src/engine/replication/earlier-sets.ts: node1 writes its record, and then reads. */
  :: d_step { access == IDLE -> access = ISSUED; accessVersion = version; accessLists = lists }
  :: d_step { access == ISSUED ->
      access = WRITTEN; storedVersion = accessVersion; storedLists = accessLists }
  :: d_step { access == WRITTEN ->
#ifdef TRUSTS_LEASE /* planted: a written record counts, because node1 believes in its lease */
      mayRelax = mayRelax || accessVersion == version && !lists;
#else
      mayRelax = mayRelax || accessVersion == version && !lists && !claim;
#endif
      access = IDLE; accessVersion = 0; accessLists = 0 }

  /* A heartbeat brings the record to node2, and node2 repeats it unless it has made its own. */
  :: d_step { standby < STARTING && knownVersion < version -> learn(version, lists) }
  :: d_step { knownVersion == version && !lists -> mayRelax = 1 }

  /* src/ownership/takeover-claim.ts and last-record.ts: node2 writes its claim, and then reads. */
#ifdef READS_FIRST /* planted: the standby reads the record before it stores its claim */
  :: d_step { standby == WATCHING -> learn(storedVersion, storedLists); standby = CLAIMING }
  :: d_step { standby == CLAIMING -> standby = LOOKED; claim = 1 }
#else
  :: d_step { standby == WATCHING -> standby = CLAIMING }
  :: d_step { standby == CLAIMING -> standby = CLAIMED; claim = 1 }
#endif
#ifdef OWN_RECORD /* planted: the standby goes by the last record that it has heard */
  :: d_step { standby == CLAIMED -> standby = LOOKED }
#else
  :: d_step { standby == CLAIMED -> learn(storedVersion, storedLists); standby = LOOKED }
#endif
  :: d_step { standby > WATCHING && standby < STARTING -> standby = WATCHING; claim = 0 }
  :: d_step { standby == LOOKED && knownLists -> standby = STARTING }

  /* PostgreSQL ends its WAL receiver, replays all that it has received, and begins a timeline. */
  :: d_step { standby == STARTING -> standby = DETACHED }
  :: d_step { standby == DETACHED -> standby = PROMOTED; fork = received }

  :: d_step { standby == PROMOTED && confirmed > fork -> assert(confirmed <= fork) }
  od
}
