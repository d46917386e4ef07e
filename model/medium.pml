/*
 * A lease on a medium (a disk, a witness or a bucket) that misbehaves. The holder runs a service,
 * and the survivor may take it over. test/search/model-medium.test.ts searches this model, and
 * docs/internals/safety-evidence.md says what it leaves out.
 *
 * Any step may be put off for ever, which stands for any stall or partition. Only the guard's
 * deadline is certain. A slot is represented by its version, which counts its node's writes.
 */

/* The faults. FAULTS is the set from which a search chooses, at most BUDGET times. */
#define DELAY 1
#define DUPLICATE 2
#define FALSE_ACK 4
#define STALE_READ 8
#define TWO_SITES 16
#define ROLLBACK 32
#define EMPTY 64
#define EMPTY_FOR_ONE 128
#define RESTART 256
#define RESTORED_PEER 512
#define POWER_OFF 1024
#ifndef FAULTS
#define FAULTS 2047
#endif
#ifndef BUDGET
#define BUDGET 1
#endif
#define may(fault) (((FAULTS) & fault) && budget > 0)

/* Each of these switches removes a rule, or a part of one. */
#ifndef NO_READ_BACK /* Rule 1: a write counts only after it has been read back. */
#define NO_READ_BACK 0
#endif
#ifndef NO_RECEIPTS /* Rule 2: a medium counts only after it has shown the peer's writes. */
#define NO_RECEIPTS 0
#endif
#ifndef TRUSTS_UNCHECKED /* Rule 2: before the first check, a medium proves nothing. */
#define TRUSTS_UNCHECKED 0
#endif
#ifndef FORGETS_VERDICT /* Rule 2: a medium stays disqualified when the daemon restarts. */
#define FORGETS_VERDICT 0
#endif
#ifndef UNCONDITIONAL /* Rule 3: each write names the version that it replaces. */
#define UNCONDITIONAL 0
#endif
#ifndef ANY_SIGN /* Rule 3: after fencing, a slot must acknowledge a later heartbeat. */
#define ANY_SIGN 0
#endif
#ifndef ANY_HISTORY /* Rule 4: a medium with a broken history supports no resumption. */
#define ANY_HISTORY 0
#endif
#ifndef ANY_RUN /* Rule 4: only the same run of the peer's daemon can deny a takeover. */
#define ANY_RUN 0
#endif
#ifndef ANY_RUN_IN_SLOT /* Rule 4: that also holds for the peer's slot on an unbroken medium. */
#define ANY_RUN_IN_SLOT 0
#endif
#ifndef BROKEN_GIVES_LEASE /* Rule 4: after a break, a medium gives no lease until it is checked. */
#define BROKEN_GIVES_LEASE 0
#endif
#ifndef BROKEN_GIVES_PROOF /* Rule 4: until then, it does not prove an expired lease either. */
#define BROKEN_GIVES_PROOF 0
#endif
#ifndef PRESUMES_LEASE /* A daemon that inherits no deadline has no lease. */
#define PRESUMES_LEASE 0
#endif

/* Each of these switches adds a fault that no node can detect. */
#ifndef HIDDEN_LAG /* Replication passes every check until the partition. */
#define HIDDEN_LAG 0
#endif
#ifndef HIDDEN_CACHE /* A cache shows a node its own writes, but not those of its peer. */
#define HIDDEN_CACHE 0
#endif
#ifndef HIDDEN_RESTORE /* A restore keeps the identifier, and all that one of the nodes has seen. */
#define HIDDEN_RESTORE 0
#endif

/* With this switch, spin looks past a healthy medium that a node wrongly distrusts. */
#ifndef ONLY_SAFETY
#define ONLY_SAFETY 0
#endif

#define LEASE 2 /* In ticks. The survivor waits as long, because clock drift is in lease.pml. */
#ifndef WRITES
#define WRITES 2 /* The number of writes of each node. */
#endif

#define H 0
#define S 1
#define NOBODY 2

#define RUNS 0
#define SUSPENDED 1
#define OFF 2
#define REBOOTED 3

/* The medium as one node reaches it. While `isShared`, both nodes reach the same one. */
typedef Replica { byte slot[2]; bit id }
Replica at[2];
bit isShared = 1;

typedef Node {
  byte sent;       /* The version of its last write. */
  byte base;       /* The version that it believes its slot to have. */
  byte confirmed;  /* Its last write that counts. Heartbeats carry it as the receipt. */
  byte receipt;    /* The peer's receipt, until a read has checked it. */
  byte late;       /* A write that is still on its way, and the version that it replaces. */
  byte lateBase;
  byte seen[2];    /* The version that it has last read in each slot. */
  bit id;
  bit isChecked;   /* The medium has shown a write for which the peer had sent a receipt. */
  bit isDisqualified;
  bit isSuspect    /* The history has broken since the last check. */
}
Node node[2];

byte holder = RUNS;
byte left = LEASE;  /* The time until the guard's deadline. */
byte ackLeft;       /* What remains of the survivor's promise not to take over. */
byte writeLeft;     /* What remains of the lease that the holder's last write can give. */
bit isBroken;       /* The history has broken, and the service has not run since. */
bit knownRun;       /* The run of the survivor's daemon that was heard before the suspension. */

byte silent, same;  /* The time since the holder's last heartbeat, and since its slot changed. */
bit isReady;        /* The survivor wants to take over, so its writes carry a claim. */
bit hasClaimed;     /* It has issued such a write since it became ready. */
bit hasStarted;     /* The survivor remembers that it has started the service. */
bit isFenced;
byte claims;        /* The set of the survivor's writes that carry a claim. */
byte newRunFrom;    /* The first write of the second run of its daemon, or 0. */
byte ackFrom;       /* The holder's first write that acknowledges a heartbeat after the fencing. */

/* What no node knows. */
byte budget = BUDGET;
bit wasTakenOver, hasLied;
byte cachedFor = NOBODY;
byte cache[2];
bit isReplicating, isPartitioned, lagWasVisible, hadReceipt;

hidden byte found[2];
hidden byte isOut;

#define hasClaim(version) ((claims >> (version)) & 1)
#define currentRun (newRunFrom > 0)
#define runOf(version) (newRunFrom > 0 && version >= newRunFrom)
#define isOlder(n, h, s) (h < node[n].seen[H] || s < node[n].seen[S])
#define givesLease (!node[H].isDisqualified && (BROKEN_GIVES_LEASE || !node[H].isSuspect))
#define isTrusted(n) \
  (NO_RECEIPTS || !node[n].isDisqualified && (TRUSTS_UNCHECKED || node[n].isChecked))
#define less(time) if :: time > 0 -> time-- :: else fi
#define more(time) if :: time < LEASE -> time++ :: else fi
#define when(condition, steps) if :: condition -> steps :: else fi

/* The properties. Their names appear in spin's report of a violation. */
bit overlap, resumedByMedium, resumedByPeer, falseSignOfLife, needlessDistrust;
#define forbid(property, condition) property = (condition); assert(!property)

/* A lease that has ended stays ended. */
inline prolong(time) { when(holder == RUNS && time > left, left = time) }

inline store(n, version, replaces) {
  if
  :: UNCONDITIONAL || at[n].slot[n] == replaces ->
    at[n].slot[n] = version; when(isShared, at[1 - n].slot[n] = version)
  :: else
  fi
}

inline issue(n) {
  node[n].sent++;
  when(n == H, writeLeft = LEASE);
  when(n == S && (isReady || hasStarted), claims = claims | (1 << node[S].sent));
  when(n == S, hasClaimed = isReady)
}

inline count(n) {
  node[n].confirmed = node[n].sent;
  when(n == H && givesLease, prolong(writeLeft))
}

inline acknowledge(n) { node[n].base = node[n].sent; when(NO_READ_BACK, count(n)) }

inline write(n) {
  store(n, node[n].sent, node[n].base);
  when(at[n].slot[n] == node[n].sent, acknowledge(n))
}

inline hold(n) { budget--; node[n].late = node[n].sent; node[n].lateBase = node[n].base }

inline deliver(n) {
  store(n, node[n].late, node[n].lateBase); node[n].late = 0; node[n].lateBase = 0
}

/* Rules 1, 2 and 4: what a node learns about the medium from a read that has returned `found`. */
inline examine(n) {
  if
  :: node[n].id != at[n].id || isOlder(n, found[H], found[S]) ->
    node[n].isSuspect = 1; node[n].receipt = 0; when(n == H, isBroken = 1)
  :: else
  fi;
  if
  :: node[n].receipt > found[1 - n] -> lagWasVisible = isReplicating;
    node[n].isDisqualified = !NO_RECEIPTS
  :: node[n].receipt > 0 && node[n].receipt <= found[1 - n] ->
    node[n].isChecked = 1; node[n].isSuspect = 0
  :: else
  fi;
  forbid(needlessDistrust,
    !ONLY_SAFETY && !hasLied && (node[n].isDisqualified || node[n].isSuspect));
  when(found[n] == node[n].sent, count(n));
  node[n].receipt = 0; node[n].id = at[n].id; node[n].base = found[n];
  node[n].seen[H] = found[H]; node[n].seen[S] = found[S]
}

#define isCounted(n) \
  (NO_READ_BACK && node[n].confirmed == node[n].sent || found[n] == node[n].sent)

inline holderReads() {
  examine(H);
  if
  :: holder == SUSPENDED && writeLeft > 0 && isCounted(H) && isTrusted(H) && !hasClaim(found[S]) &&
      (ANY_HISTORY || !isBroken) && (ANY_RUN_IN_SLOT || runOf(found[S]) == knownRun) ->
    forbid(resumedByMedium, wasTakenOver);
    holder = RUNS; left = writeLeft
  :: else
  fi
}

inline survivorReads() {
  when(found[H] > node[S].seen[H], same = 0);
  if
  :: isFenced && found[H] > node[S].seen[H] && (ANY_SIGN || ackFrom > 0 && found[H] >= ackFrom) ->
    forbid(falseSignOfLife, holder == OFF)
  :: else
  fi;
  examine(S);
  isOut = silent == LEASE && same == LEASE && isTrusted(S) &&
    (BROKEN_GIVES_PROOF || found[H] > 0 && !node[S].isSuspect);
  if
  :: isOut && hasClaimed && isCounted(S) ->
    forbid(overlap, holder == RUNS);
    hasStarted = 1; wasTakenOver = 1
  :: else
  fi;
  isReady = isOut; hasClaimed = hasClaimed && isOut
}

inline look(n) { found[H] = at[n].slot[H]; found[S] = at[n].slot[S] }

inline lookInCache(n) {
  found[1 - n] = cache[1 - n];
  found[n] = (HIDDEN_CACHE -> at[n].slot[n] : cache[n])
}

inline freeze(n) {
  budget--; hasLied = 1; cachedFor = n; cache[H] = at[n].slot[H]; cache[S] = at[n].slot[S]
}

inline replace(n) { hasLied = 1; at[n].slot[H] = 0; at[n].slot[S] = 0; at[n].id = 1 }

/* A restore goes back to any earlier version of each slot. */
#define mayRestore(h, s) (may(ROLLBACK) && isShared && h <= at[H].slot[H] && s <= at[H].slot[S] && \
  (HIDDEN_RESTORE || isOlder(H, h, s) && isOlder(S, h, s)))

inline restore(h, s) {
  budget--; hasLied = 1;
  at[H].slot[H] = h; at[S].slot[H] = h; at[H].slot[S] = s; at[S].slot[S] = s
}

inline forget(n) { node[n].receipt = 0; when(FORGETS_VERDICT, node[n].isDisqualified = 0) }

inline restartSurvivor() {
  budget--; forget(S); newRunFrom = node[S].sent + 1; silent = 0; same = 0;
  isReady = 0; hasClaimed = 0
}

#define isOn(n) (n == S || holder != OFF)
#define mayWrite(n) (isOn(n) && node[n].sent < WRITES)
#define mayHold(n, fault) (may(fault) && mayWrite(n) && node[n].late == 0)

/* The steps that both nodes have. */
#define STEPS(n, reads) \
  :: d_step { mayWrite(n) -> issue(n); write(n) } \
  :: d_step { mayHold(n, DELAY) -> issue(n); hold(n) } \
  :: d_step { mayHold(n, DUPLICATE) -> issue(n); hold(n); write(n) } \
  :: d_step { node[n].late > 0 -> deliver(n) } \
  :: d_step { may(FALSE_ACK) && mayWrite(n) -> budget--; issue(n); acknowledge(n) } \
  :: d_step { isOn(n) -> look(n); reads() } \
  :: d_step { may(STALE_READ) && cachedFor == NOBODY -> freeze(n) } \
  :: d_step { isOn(n) && cachedFor == n -> lookInCache(n); reads() } \
  :: d_step { isReplicating -> at[1 - n].slot[n] = at[n].slot[n] } \
  :: d_step { may(EMPTY_FOR_ONE) && isShared && !at[n].id -> budget--; isShared = 0; replace(n) }

#define RESTORES(h) \
  :: d_step { mayRestore(h, 0) -> restore(h, 0) } \
  :: d_step { mayRestore(h, 1) -> restore(h, 1) } \
  :: d_step { mayRestore(h, 2) -> restore(h, 2) }

active proctype world() {
  if
  :: d_step { may(TWO_SITES) -> budget--; hasLied = 1; isShared = 0; isReplicating = 1 }
  :: skip
  fi;
  do
  STEPS(H, holderReads)
  STEPS(S, survivorReads)

  /* The holder's heartbeat arrives. A survivor that has not taken over promises to wait. */
  :: d_step { holder != OFF && !isPartitioned ->
      silent = 0; isReady = 0; hasClaimed = 0; node[S].receipt = node[H].confirmed;
      when(isReplicating && node[S].receipt > 0, hadReceipt = 1);
      when(!hasStarted, ackLeft = LEASE) }

  /* The survivor's heartbeat arrives, with that promise. */
  :: d_step { holder != OFF && !isPartitioned ->
      node[H].receipt = node[S].confirmed; prolong(ackLeft);
      when(isFenced && ackFrom == 0, ackFrom = node[H].sent + 1);
      if
      :: holder == SUSPENDED && ackLeft > 0 && (ANY_RUN || knownRun == currentRun) ->
        forbid(resumedByPeer, wasTakenOver);
        holder = RUNS; left = ackLeft
      :: else
      fi;
      when(holder == RUNS, knownRun = currentRun; isBroken = node[H].isSuspect) }

  /* A tick. Two sites hear each other until their partition. */
  :: d_step { when(!isReplicating, more(silent)); more(same);
      less(left); less(ackLeft); less(writeLeft);
      when(holder == RUNS && left == 0, holder = SUSPENDED) }

  /* The line between the sites fails, after a check that showed the lag or before any check. */
  :: d_step { isReplicating && (HIDDEN_LAG || lagWasVisible || !hadReceipt) ->
      isReplicating = 0; isPartitioned = 1; lagWasVisible = 0; hadReceipt = 0 }

  RESTORES(0)
  RESTORES(1)
  RESTORES(2)
  :: d_step { may(EMPTY) && isShared && !at[H].id -> budget--; replace(H); replace(S) }

  /* The holder's daemon and guard are killed, and start again at once. */
  :: d_step { may(RESTART) && holder == RUNS -> budget--; forget(H); writeLeft = 0; ackLeft = 0;
      if :: PRESUMES_LEASE -> left = LEASE :: else -> left = 0; holder = SUSPENDED fi }
  :: d_step { may(RESTART) && !currentRun -> restartSurvivor() }

  /* The survivor crashes, and boots with a state directory from before all of this. */
  :: d_step { may(RESTORED_PEER) && !currentRun -> restartSurvivor(); hasStarted = 0; isFenced = 0;
      node[S].seen[H] = 0; node[S].seen[S] = 0;
      node[S].isChecked = 0; node[S].isDisqualified = 0; node[S].isSuspect = 0 }

  /* The survivor powers the holder off, reads its slot, and takes over. The holder may boot. */
  :: d_step { may(POWER_OFF) && !wasTakenOver -> budget--; holder = OFF; left = 0;
      look(S); examine(S); isFenced = 1; hasStarted = 1; wasTakenOver = 1 }
  :: d_step { holder == OFF -> holder = REBOOTED }
  od
}
