/*
 * A primary and its standbys, with a lease and without fencing. Searched in full by test/search;
 * docs/internals/safety-evidence.md says what is left out. It covers PostgreSQL, and with one
 * standby also a DRBD volume, whose fence handler takes the place of the probe.
 *
 * The model has no clock and no guard. A standby may consider the lease expired at any moment, and
 * nothing ever stops the old primary. Every step may be put off for ever. That covers a pause of a
 * whole machine between any two steps, whether or not its clock runs during the pause.
 *
 * Commits are numbered, so a replica that has commit N has all earlier ones. A set of standbys is a
 * bit mask. The primary may choose any set at any time, which includes every choice that
 * src/replica/named-standby.ts makes.
 */

#ifdef THREE_NODES
#define STANDBYS 2
#define COMMITS 1
#define RECORDS 3 /* enough to replace a standby in either way, and to take one more step */
#else
#define STANDBYS 1
#define COMMITS 3
#define RECORDS 4 /* the primary may drop its standby, add it, drop it and add it again */
#endif
#define has(set, s) ((set) >> (s) & 1)
#define within(part, whole) (((part) & ~(whole)) == 0)

#define WATCHING 0
#define CLAIMING 1  /* it has decided to store its takeover claim */
#define CLAIMED 2
#define LOOKED 3    /* it has read the stored record */
#define STARTING 4  /* the promotion has been requested, and can no longer be withdrawn */
#define PROMOTED 5  /* it receives nothing any more */

#define IDLE 0
#define ISSUED 1
#define WRITTEN 2

/* The database on the primary. `waits` is synchronous_standby_names. */
byte written, confirmed, acked[2];
byte waits = 1;

/*
 * The primary's daemon. `named` are the standbys in its record. `earlier` are those that could
 * still be promoted under an earlier record.
 */
byte named = 1, earlier, version;
byte access, accessVersion, accessNamed;
bit probe; /* a probe is under way that was given the record `probeNamed` */
byte probeNamed;

/* The store. */
byte storedNamed = 1, storedVersion, claims;

/* The standbys. `known` is the newest record that each knows. */
byte standby[2], received[2], knownNamed[2] = 1, knownVersion[2];

#define learn(s, v, n) if :: v > knownVersion[s] -> knownVersion[s] = v; knownNamed[s] = n :: else fi
#define holds(set, n) ((!has(set, 0) || acked[0] >= n) && (!has(set, 1) || acked[1] >= n))

#ifdef ANY_STANDBY /* planted: a commit waits for either of two standbys */
#define confirms(n) (waits == 3 -> acked[0] >= n || acked[1] >= n : holds(waits, n))
#else
#define confirms(n) holds(waits, n)
#endif
#ifdef COMPARES /* planted: a standby that has caught up with the named one may be promoted */
#define isEligible(s) (has(knownNamed[s], s) || knownNamed[s] != 0 && received[s] >= received[1 - s])
#else
#define isEligible(s) has(knownNamed[s], s)
#endif
#ifdef LISTS_EARLY /* planted: a standby is named before it has the commits made without it */
#define isCaughtUp(s) true
#else
#define isCaughtUp(s) (acked[s] >= confirmed)
#endif
#ifdef KEEPS_RECEIVING /* planted: a promoted standby still acknowledges the old primary's writes */
#define acknowledgeable(s) (standby[s] == PROMOTED -> written : received[s])
#else
#define acknowledgeable(s) received[s]
#endif
#ifdef RELAXES_FIRST /* planted: commits stop waiting before the record is stored */
#define isSettled true
#else
#define isSettled (earlier == 0)
#endif
#ifdef TRUSTS_LEASE /* planted: a written record counts, because the primary believes in its lease */
#define claimsSeen 0
#else
#define claimsSeen claims
#endif

active proctype primary() {
end:
  do
  :: d_step { written < COMMITS -> written++ }
  :: d_step { confirmed < written && confirms(confirmed + 1) -> confirmed++ }

  /* src/replica/record.ts: a probe is given the record only if no earlier one can be acted on, and
     only then stops waiting for a standby. Probes do not overlap. */
  :: d_step { isSettled && !probe && !within(waits, named) -> probe = 1; probeNamed = named }
  :: d_step { probe -> probe = 0; waits = probeNamed; probeNamed = 0 }

  /* src/engine/replication/earlier-sets.ts: the primary writes its record, and then reads. */
  :: d_step { access == IDLE && storedVersion < version || access == IDLE && earlier != 0 ->
      access = ISSUED; accessVersion = version; accessNamed = named }
  :: d_step { access == ISSUED ->
      access = WRITTEN; storedVersion = accessVersion; storedNamed = accessNamed }
  :: d_step { access == WRITTEN ->
      if :: accessVersion == version -> earlier = earlier & claimsSeen :: else fi;
      access = IDLE; accessVersion = 0; accessNamed = 0 }
  od
}

/* The steps that concern one standby, on its own node and on the primary's. */
active [STANDBYS] proctype replica() {
#define s (_pid - 1)
end:
  do
  :: d_step { received[s] < written && standby[s] < PROMOTED -> received[s] = written }
  :: d_step { acked[s] < acknowledgeable(s) -> acked[s] = acknowledgeable(s) }

  /* The record changes first when the standby is dropped, and last when it is added. */
  :: d_step { has(named, s) && version < RECORDS ->
      named = named & ~(1 << s); earlier = earlier | 1 << s; version++ }
  :: d_step { !has(waits, s) -> waits = waits | 1 << s }
  :: d_step { !has(named, s) && !probe && has(waits, s) && isCaughtUp(s) && version < RECORDS ->
      named = named | 1 << s; earlier = earlier & ~(1 << s); version++ }

  /* A heartbeat brings the record, and the standby repeats it unless it has made its own. */
  :: d_step { standby[s] < STARTING && knownVersion[s] < version -> learn(s, version, named) }
  :: d_step { knownVersion[s] == version && has(earlier, s) -> earlier = earlier & ~(1 << s) }

  /* src/ownership/takeover-claim.ts and src/replica/last-record.ts: the standby writes its claim,
     and then reads. */
#ifdef READS_FIRST /* planted: the standby reads the record before it stores its claim */
  :: d_step { standby[s] == WATCHING -> learn(s, storedVersion, storedNamed); standby[s] = CLAIMING }
  :: d_step { standby[s] == CLAIMING -> standby[s] = LOOKED; claims = claims | 1 << s }
#else
  :: d_step { standby[s] == WATCHING -> standby[s] = CLAIMED; claims = claims | 1 << s }
#endif
#ifdef OWN_RECORD /* planted: the standby goes by the last record that it has heard */
  :: d_step { standby[s] == CLAIMED -> standby[s] = LOOKED }
#else
  :: d_step { standby[s] == CLAIMED -> learn(s, storedVersion, storedNamed); standby[s] = LOOKED }
#endif
  :: d_step { standby[s] > WATCHING && standby[s] < STARTING ->
      standby[s] = WATCHING; claims = claims & ~(1 << s) }
  :: d_step { standby[s] == LOOKED && isEligible(s) -> standby[s] = STARTING }

  /* The database stops receiving, replays all that it has received, and forks from there. */
  :: d_step { standby[s] == STARTING -> standby[s] = PROMOTED }
#ifdef REACH /* shows that the standby that was not named at first can take over */
  :: d_step { standby[1] == PROMOTED && confirmed > 0 -> assert(false) }
#endif
  :: d_step { standby[s] == PROMOTED && confirmed > received[s] -> assert(confirmed <= received[s]) }
  od
}
