/*
 * The short lease on a disk: a holder with its daemon and its guard, and a survivor. Searched in
 * full by test/search; docs/internals/safety-evidence.md says what is left out. A bucket and the
 * witness follow the same rules as the disk.
 *
 * Every step may be put off for ever, which stands for any stall, cut, slow disk or crash. Only the
 * guard's deadline is certain. Times of the holder count down on its clock, which may lose a tick.
 * Times of the survivor count up on its own.
 */

#ifndef SWITCHES
#define SWITCHES 2 /* how often the holder may change between the short lease and the long one */
#endif

#define DEAD 3
#ifdef NO_DRIFT /* planted: the short lease leaves nothing for a clock that is slow */
#define SHORT DEAD
#else
#define SHORT (DEAD - 1)
#endif
#define LONG 4          /* from a write, or from a heartbeat that asks */
#define WAIT (LONG + 1)

#define RUNS 0
#define SUSPENDED 1
#define RENEWED 2  /* suspended, and a request has counted since */

#define WATCHING 0
#define READY 1
#define CLAIMED 2
#define LOOKED 3   /* it has read since its claim */
#define STARTED 4

/* The holder. Its lease is short in even rounds. */
byte holder = RUNS;
byte round;
byte left = SHORT;  /* until the guard's deadline */
byte ackLeft;       /* of a long promise for the last heartbeat that the survivor has heard */
byte diskLeft;      /* of the long lease from its last write */
bit aware;          /* its slot asks for the long lease */
bit mayLag = 1;
#define isShort(r) ((r) % 2 == 0)

/* The daemon's write and the guard's request: 0 none, 1 issued, 2 on the disk but not reported. */
byte write, writeRound, writeLeft;
bit clears;
byte request, requestLeft;

/* The disk. */
byte slotRound;
bit changed, asked, claim;

/* The survivor. */
byte survivor = WATCHING;
byte silent, same, heardRound, knownRound;
bit foundNone, foundStill;

#define less(time) if :: time > 0 -> time-- :: else fi
#define more(time) if :: time < WAIT -> time++ :: else fi

/* src/guard/deadline-enforcer.ts: a lease that has ended stays ended. */
inline prolong(time) {
#ifdef REVIVES /* planted: a later deadline lets a suspended service go on */
  if :: time > left -> left = time; holder = RUNS :: else fi
#else
  if :: holder == RUNS && time > left -> left = time :: else fi
#endif
}

/* src/judge/leases.ts */
#define isOut (isShort(knownRound) && foundNone && silent >= DEAD || foundStill && silent >= WAIT)

inline read() {
  if :: changed -> changed = 0; same = 0 :: else fi;
  if :: slotRound > knownRound -> knownRound = slotRound; silent = 0 :: else fi;
  foundNone = !asked && silent >= DEAD;
  foundStill = (same >= WAIT)
}

active proctype world() {
  do
  /* A heartbeat arrives, and later perhaps its acknowledgement. */
  :: d_step { survivor != STARTED ->
      silent = 0; foundNone = 0; ackLeft = LONG; heardRound = round; knownRound = round;
      survivor = WATCHING; claim = 0 }
  :: d_step { ackLeft > LONG - SHORT -> prolong(ackLeft - (LONG - SHORT)) }
#ifdef ANY_ACK /* planted: a heartbeat from before the request gives the long lease */
  :: d_step { ackLeft > 0 && !isShort(round) -> prolong(ackLeft) }
#else
  :: d_step { ackLeft > 0 && !isShort(round) && heardRound == round -> prolong(ackLeft) }
#endif

  /* src/engine/lease/own-lease.ts: the daemon asks, or goes back to the short lease. */
  :: d_step { isShort(round) && round < SWITCHES -> round++ }
#ifdef CLEARS_LATE /* planted: the lease gets short while a write that clears is under way */
  :: d_step { !isShort(round) && round < SWITCHES && holder == RUNS && ackLeft > LONG - SHORT ->
#else
  :: d_step { !isShort(round) && round < SWITCHES && holder == RUNS && ackLeft > LONG - SHORT &&
      !clears ->
#endif
      round++; aware = 0;
#ifdef KEEPS_DEADLINE /* planted: the end of the long lease leaves its deadline */
      skip;
#else
      left = ackLeft - (LONG - SHORT);
#endif
#ifdef KEEPS_REQUEST /* planted: a request from before that still counts */
      skip
#else
      requestLeft = 0
#endif
    }

  /* The daemon writes its slot. */
  :: d_step { write == 0 -> write = 1; writeRound = round; writeLeft = LONG;
#ifdef OVERWRITES /* planted: each write of the daemon covers the guard's request */
      clears = 1
#else
      clears = aware
#endif
    }
  :: d_step { write == 1 ->
      write = 2; slotRound = writeRound; changed = 1; asked = asked && !clears }
  :: d_step { write == 2 ->
      diskLeft = writeLeft;
      if
      :: !isShort(round) && writeRound == round ->
        aware = 1; prolong(diskLeft);
        if :: holder == SUSPENDED -> holder = RENEWED :: else fi
      :: else
      fi;
      write = 0; writeRound = 0; writeLeft = 0; clears = 0 }

  /* src/guard/lease-request.ts */
  :: d_step { request == 0 && !aware && diskLeft > 0 -> request = 1; requestLeft = diskLeft;
#ifdef LATE_REQUEST /* planted: a request that began in time counts, although it ends late */
      prolong(requestLeft)
#else
      skip
#endif
    }
  :: d_step { request == 1 -> request = 2; asked = 1 }
  :: d_step { request == 2 -> prolong(requestLeft); request = 0; requestLeft = 0 }

  /* src/ownership/takeover-claim.ts: the holder has written, and now reads. */
  :: d_step { holder == RENEWED && !claim && diskLeft > 0 -> holder = RUNS; left = diskLeft }

  /* The survivor reads, stores its claim, reads again, and starts. */
  :: d_step { survivor != STARTED ->
      read();
      if
      :: !isOut -> survivor = WATCHING; claim = 0
      :: isOut && survivor == CLAIMED -> survivor = LOOKED
      :: else
      fi }
  :: d_step { survivor == WATCHING && isOut -> survivor = READY }
#ifdef READS_FIRST /* planted: the survivor relies on what it has read before its claim */
  :: d_step { survivor == READY -> survivor = LOOKED; claim = 1 }
#else
  :: d_step { survivor == READY -> survivor = CLAIMED; claim = 1 }
#endif
  :: d_step { survivor == LOOKED && isOut -> survivor = STARTED }

  /* A tick, or one that the clock of the holder misses. */
  :: d_step { more(silent); more(same);
      less(left); less(ackLeft); less(diskLeft); less(writeLeft); less(requestLeft);
      if :: holder == RUNS && left == 0 -> holder = SUSPENDED :: else fi }
  :: d_step { mayLag -> mayLag = 0; more(silent); more(same) }

  :: d_step { survivor == STARTED && holder == RUNS -> assert(holder != RUNS) }
  od
}
