/*
 * Two nodes and one service: what entitles a node to start it? Each switch adds one matter, and
 * test/search tries them one by one. What is left out, and why, is in docs/internals/safety-evidence.md.
 *
 *   ENDINGS    goodbyes, fencings and confirmations, and the incarnations that they name
 *   EPOCHS     the number of each start
 *   HAND_OVER  the planned move, and stops that fail
 *   RELOAD     a change of configuration, node by node
 *   SUSPEND    a service that is frozen when its lease ends, and resumed; needs EPOCHS
 *   NO_LEASE   the cluster has neither a disk nor a witness
 *
 * There is no clock. A frame that is lost and a lease that is not renewed are steps that do not
 * happen, so any number of such faults is in the search. What the rules of time achieve is taken as
 * an order of events: see timePasses.
 */

#ifndef BOOTS
#define BOOTS 2 /* how often a node may be started again, of both nodes together */
#endif
#ifndef EPOCH_MAX
#define EPOCH_MAX 6 /* no start follows one with this epoch */
#endif

#define OFF 0 /* as a claim: nothing is known */
#define STOPPED 1
#define READY 2
#define STARTED 3
#define STOPPING 4
#define STOP_FAILED 5

#define OLD 0
#define NEW 1
#define PROPOSED 2 /* the node has the new configuration, and the old one is in force */
#define DECIDED 3  /* it has heard that the other one has it too */
#define AGREED 4   /* it has heard that the other one has decided: `ready` in the frames */

/* What the new configuration changes. */
#define MEDIA 1      /* other links and another disk */
#define TO_LEASE 2   /* the class: only under the new one does the service need a lease */
#define FROM_LEASE 3 /* only under the old one */

#define GOODBYE 1
#define FENCING 2
#define CONFIRMATION 3
#define SAVED 4 /* a confirmation from before the last boot */

typedef Node {
  byte st;
  bit runs;       /* the resources, whatever the daemon believes */
  byte life;      /* its incarnation */
  byte epoch;
  bit hands;      /* it announces a hand-over */
  byte conf;
  bit lease[2];   /* on the old disk and on the new one */
  byte slot[2];   /* the incarnation that wrote there last */
  bit promised;   /* the other one has acknowledged it, and so takes nothing over */

  /* What it knows of the other one. */
  bit listens;    /* not silent for long enough yet */
  bit seesLease;  /* it has just seen its lease renewed */
  byte latest;    /* the highest incarnation that any source has shown */
  byte claim;
  bit handed;
  byte announced; /* its configuration */
  bit told;       /* it has heard this READY, or a frame sent after this suspension */
  bit agreed;     /* and has said so */

  /* A suspended service does not run. As its state, STARTED stands for any that is not down. */
  bit suspended;
  bit outdone;    /* a frame has shown an epoch after that of its own start */
  bit overtaken;  /* not known to the node: the other one has started since */

  /* The claim on the disk: src/ownership/takeover-claim.ts. A read counts until the own lease ends. */
  bit inSlot;     /* its slot shows a start: announced, running, or as a later epoch */
  bit stored;     /* its slot shows this READY */
  bit sawOut;     /* a read has shown that the lease of the other one has expired */
  bit sawNone;    /* a read has shown no start in the slot of the other one */

  /* A statement that the other one has ended. */
  byte ending;
  byte named;     /* the incarnation that it is about */
  bit arrived;
  bit fresh;      /* it became true less than a dead time ago */

  bit missed      /* not known to the node: the other one has taken over since it was heard */
}

Node node[2];
byte boots = BOOTS;
byte change;
byte highest; /* of the epochs of all starts */
bit twoOwners, staleResumed, epochSinks, epochNotHigher;

#define me node[n]
#define it node[1 - n]
#define isOn(x) (x.st != OFF)
#define check(broken, condition) broken = (condition); assert(!broken)
/* The condition stands apart, so that spin tells of an action that it has never run. */
#define step(condition, action) :: atomic { condition -> d_step { action } }
#define asOther(action) n = 1 - n; action; n = 1 - n

/* ---- The lease: src/ownership/node-lease.ts ---- */

#define inForce(x) (x.conf == NEW -> NEW : OLD)
#define diskOf(c) (change == MEDIA -> c : OLD)
#ifdef NO_LEASE
#define needsLease(c) false
#else
#define needsLease(c) (change != (c == OLD -> TO_LEASE : FROM_LEASE))
#endif
/* The lease of an earlier incarnation gives no right. */
#define holdsUnder(x, c) (x.lease[diskOf(c)] && x.slot[diskOf(c)] == x.life)
#define holds(x) holdsUnder(x, inForce(x))
#define isCountedOut(x) (x.ending == CONFIRMATION) /* of the other one */
#define hasRight(x) (!needsLease(inForce(x)) || holds(x) || x.promised || isCountedOut(x))

/* ---- Signs of life: src/judge/signs-of-life.ts ---- */

#define isHeard (me.claim != OFF)
#ifdef NO_VETO /* planted: an ending counts whatever shows that the node lives */
#define signOfLife false
#elif defined(LEASE_IS_NO_SIGN) /* planted: only frames show that a node lives */
#define signOfLife isHeard
#else
#define signOfLife (isHeard || me.seesLease)
#endif

/* ---- The expired lease: src/judge/judge.ts ---- */

#define expiredUnder(c) \
  (needsLease(c) && holdsUnder(me, c) && it.slot[diskOf(c)] > 0 && !it.lease[diskOf(c)])

#define isSameInForce ((me.announced == NEW) == (me.conf == NEW))

#ifdef OWN_CONFIGURATION /* planted: a lease is judged by the files of the contender */
#define leaseExpired expiredUnder(inForce(me))
#else
#define leaseExpired (isSameInForce && me.announced < DECIDED && expiredUnder(inForce(me)))
#endif

#ifndef SUSPEND
#define byLease (!signOfLife && !me.listens && leaseExpired)
#elif defined(NO_CLAIM) /* planted: a takeover is not stored before it begins */
#define byLease (!signOfLife && !me.listens && me.sawOut)
#else
#define byLease (!signOfLife && !me.listens && me.sawOut && me.stored)
#endif

#ifdef EARLY_READ /* planted: a node that takes over reads before it claims */
#define mayRead (me.st == READY)
#elif defined(NO_CLAIM)
#define mayRead (me.st == READY)
#else
#define mayRead me.stored
#endif

/* ---- Endings: src/ownership/endings.ts ---- */

#ifdef ANY_LIFE /* planted: the ending of one incarnation counts for a later one */
#define isAboutEarlier false
#else
#define isAboutEarlier (me.named < me.latest)
#endif

/*
 * A later life could have taken the service over unseen, unless this node sees the disk and no such
 * life there. Only the expired lease proves something then.
 */
#ifdef NEVER_OUTDATED /* planted: an ending is enough, however long ago it was true */
#define isOutdated false
#elif defined(NO_LEASE)
#define isOutdated (me.ending == SAVED)
#else
#define isOutdated (!me.fresh && !isCountedOut(me) && !(holds(me) && it.slot[OLD] <= me.named))
#endif

#define byEnding(kind) \
  (me.ending == kind && me.arrived && !signOfLife && !isOutdated && (kind != SAVED || !me.listens))

inline dropEnding() {
  me.ending = 0; me.named = 0; me.arrived = 0; me.fresh = 0
}

/* What a sign of life has contradicted does not count again when the sign is gone. */
inline weigh() {
  if
  :: isAboutEarlier -> dropEnding()
#ifdef VETO_PASSES /* planted: an ending that was contradicted only rests */
#else
  :: me.arrived && signOfLife -> dropEnding()
#endif
  :: else
  fi
}

inline learnEnding(kind) {
  me.ending = kind; me.named = me.latest; me.arrived = 0; me.fresh = 1
}

inline silence() {
  me.listens = 0; me.claim = OFF; me.handed = 0; me.agreed = 0
}

inline arrive() {
  me.arrived = 1;
  /* The frames that carried a goodbye are no sign of life. */
  if
  :: me.ending == GOODBYE && !isAboutEarlier -> silence(); me.seesLease = 0
  :: else
  fi;
  weigh()
}

/* ---- A living node that gives way: src/ownership/peers-stopped.ts ---- */

#define isAlive (isHeard && me.promised && isSameInForce)
#define givesWay (me.claim == STOPPED || me.claim == READY && n == 0)
#define byAgreement (isAlive && me.agreed && !me.handed && givesWay)

#ifdef EARLY_HAND_OVER /* planted: the target does not wait for the end of the stop */
#define byHandOver (isAlive && me.agreed && me.handed)
#else
#define byHandOver (isAlive && me.agreed && me.handed && givesWay)
#endif

/* ---- Starts and their epochs: src/ownership/epoch.ts ---- */

#define mayStart (me.st == READY && hasRight(me) && highest < EPOCH_MAX)

#ifdef NO_LEAP /* planted: a silent node is taken to have made no start since it was heard */
#define LEAP 1
#else
#define LEAP 2
#endif

#ifdef ALL_EPOCHS /* more than the daemon achieves */
#define isExcused false
#else
#define isExcused me.missed
#endif

inline become(state) {
  me.st = state; me.told = 0; me.agreed = 0; me.stored = 0; me.sawOut = 0; me.sawNone = 0
}

inline setEpoch(value) {
  check(epochSinks, value < me.epoch);
  me.epoch = value
}

inline start(leap, isTakeover) {
  check(twoOwners, it.runs);
  become(STARTED);
  me.runs = 1;
#ifdef SUSPEND
  it.overtaken = it.overtaken || it.suspended && !isExcused;
#endif
#ifdef EPOCHS
  setEpoch(me.epoch + leap);
  check(epochNotHigher, me.epoch <= highest && !isExcused);
  highest = (me.epoch > highest -> me.epoch : highest);
  it.missed = it.missed || isTakeover
#endif
}

/* ---- The permit to resume: src/ownership/resume.ts ---- */

#ifdef ANY_FRAME /* planted: a frame from before the suspension is an acknowledgement */
#define hasAcknowledged isHeard
#elif defined(LASTING_ACK) /* planted: an acknowledgement counts after its promise has ended */
#define hasAcknowledged me.agreed
#else
#define hasAcknowledged (isAlive && me.agreed)
#endif

#ifdef EPOCH_UNREAD /* planted: it is enough that the other one does not run the service now */
#define isLatest (me.claim != STARTED)
#elif defined(EPOCH_ALONE) /* planted: two takeovers that were not heard never have one epoch */
#define isLatest !me.outdone
#else
#define isLatest (!me.outdone && me.claim != STARTED)
#endif

#ifdef OUT_IS_ENOUGH /* planted: a node that is out has used no epoch but those that it has told */
#define isOutUnused (!isHeard && !isOn(it) && holds(me) && !me.outdone)
#else
#define isOutUnused (!isHeard && holds(me) && me.sawNone)
#endif

#ifdef NO_PERMIT /* planted: the own right is enough */
#define mayResume hasRight(me)
#elif defined(NO_RIGHT) /* planted: a slot without a claim is enough, without an own lease */
#define mayResume (!isHeard && !it.inSlot)
#else
#define mayResume (hasRight(me) && (hasAcknowledged && isLatest || isOutUnused))
#endif

inline endSuspension() {
  me.suspended = 0; me.outdone = 0; me.overtaken = 0
}

inline resume() {
  check(twoOwners, it.runs);
  check(staleResumed, me.overtaken);
  endSuspension(); become(STARTED); me.runs = 1
}

inline renew(disk) {
  me.lease[disk] = 1; me.slot[disk] = me.life;
#ifdef SUSPEND
  me.inSlot = (me.st != STOPPED || it.overtaken);
  me.stored = (me.st == READY)
#endif
}

/* ---- What happens to a node ---- */

inline hear() {
  me.sawOut = 0;
  me.listens = 1; me.latest = it.life; me.claim = it.st; me.handed = it.hands;
  me.announced = it.conf;
  me.agreed = me.told;
  it.told = (it.st == READY || it.suspended);
  me.outdone = me.outdone || me.suspended && it.epoch > me.epoch;
  me.promised = me.promised || it.claim != OFF && it.latest == me.life;
  me.missed = 0;
#ifdef ANY_EPOCH /* planted: the epoch in a frame replaces the own one */
  setEpoch(it.epoch);
#elif defined(OWN_EPOCH) /* planted: the epoch in a frame is not taken up */
#else
  if :: it.epoch > me.epoch -> setEpoch(it.epoch) :: else fi;
#endif
  weigh()
}

inline exchangeFrames() {
  asOther(hear()); hear(); asOther(hear())
}

inline powerOff() {
  become(OFF);
  silence();
  endSuspension();
  me.runs = 0; me.hands = 0; me.promised = 0;
  me.seesLease = 0; me.latest = 0; me.announced = OLD;
  it.told = 0;
#ifdef EPOCH_NOT_SAVED /* planted: the epoch ends with the daemon */
  setEpoch(0);
#endif
  if
  :: me.ending >= CONFIRMATION -> me.ending = SAVED; me.fresh = 0
  :: else -> dropEnding()
  fi
}

inline boot() {
  boots--; me.life++; become(STOPPED); me.listens = 1;
#ifndef COMES_BACK_UNHEARD
  /* The duty of the operator: a node that was confirmed dead comes back with working links. */
  if :: isCountedOut(it) -> exchangeFrames() :: else fi
#endif
}

#define mayUse(c) (diskOf(inForce(me)) == c)
#define shareLinks (change != MEDIA || me.conf + it.conf != OLD + NEW)
#define mayLose(disk) (!me.runs || me.promised || isCountedOut(me) || !needsLease(inForce(me)) || \
  diskOf(inForce(me)) != disk && holds(me))

/* It is renewed, or it ends: only when another right holds, or what ran by it has stopped. */
#define leaseOn(disk) \
  step(isOn(me) && mayUse(disk), renew(disk)) \
  step(me.lease[disk] && mayLose(disk), me.lease[disk] = 0; me.sawOut = 0; me.sawNone = 0)

#ifdef QUICK_BOOT /* planted: a new daemon takes over before it has listened for a dead time */
#define hasListened true
#else
#define hasListened !it.fresh
#endif

/* A promise ends like a lease. Silence counts only after that, and after the time for a stop. */
#define timePasses \
  step(me.promised && (!me.runs || holds(me) || isCountedOut(me) || !needsLease(inForce(me))), \
    me.promised = 0) \
  step(me.listens && !it.promised && (!it.runs || hasRight(it)) && hasListened, silence())

#ifdef EARLY_USE /* planted: a node does not wait until the other knows of its decision */
#define hasDecided true
#define isAcknowledged true
#else
#define hasDecided (me.announced >= DECIDED || me.announced == NEW)
#define isAcknowledged (me.announced == AGREED || me.announced == NEW)
#endif
#define keepsRight (!me.runs || !needsLease(NEW) || holdsUnder(me, NEW) || me.promised)

/* Any of these steps may come next. A search must take each of them. */
proctype daemon(bit n) {
end:
  do
  step(isOn(me) && isOn(it) && shareLinks, hear())
  timePasses
#if BOOTS > 0 /* A node that stays off is no different from one that stops and says nothing. */
  step(isOn(me), powerOff())
  step(!isOn(me) && boots > 0, boot())
#endif

  /* Placement only proposes, so any node may get ready, and stop, at any time. */
  step(me.st == STOPPED && !me.hands, become(READY))
  step(me.st == READY, become(STOPPED))
  step(mayStart && byAgreement, start(1, false))
  step(me.st == STARTED, me.runs = 0; endSuspension(); become(STOPPED))

#ifndef NO_LEASE
  leaseOn(OLD)
  step(mayStart && byLease && me.conf == OLD, start(LEAP, true))
#endif

#ifdef ENDINGS
  /* A goodbye and the answer of a fence device may take any time to arrive. */
  step(!me.ending && isHeard && it.st == STOPPED && me.latest == it.life,
    hear(); learnEnding(GOODBYE); asOther(powerOff()))
  step(!me.ending && !me.listens && me.latest > 0, learnEnding(FENCING); asOther(powerOff()))
  step(me.ending && !me.arrived, arrive())
  /* The operator is right, or is wrong against evidence that this node has. */
  step(isOn(me) && !isOn(it) && !isCountedOut(me), learnEnding(CONFIRMATION); arrive())
  step(isOn(it) && !me.ending && (isHeard || me.seesLease), learnEnding(CONFIRMATION); arrive())
  step(me.fresh, me.fresh = 0)
  step(mayStart && byEnding(GOODBYE), start(1, true))
  step(mayStart && byEnding(FENCING), start(LEAP, true))
  step(mayStart && byEnding(CONFIRMATION), start(LEAP, true))
#if !defined(NO_LEASE) || defined(NEVER_OUTDATED)
  step(mayStart && byEnding(SAVED), start(LEAP, true))
#endif
#ifndef NO_LEASE
  step(isOn(me) && isOn(it) && holds(it),
    me.seesLease = 1; me.latest = it.life; weigh())
  step(me.seesLease, me.seesLease = 0)
#endif
#endif

#ifdef SUSPEND /* The stop above is also the kill of a suspended service. */
  step(me.runs, me.runs = 0; me.suspended = 1; become(STARTED))
  step(mayRead && !me.listens && leaseExpired, me.sawOut = 1)
  step(me.suspended && holds(me) && !it.inSlot, me.sawNone = 1)
  step(me.suspended && mayResume && isHeard, resume())
  step(me.suspended && mayResume && !isHeard, resume())
#endif

#ifdef HAND_OVER
  step(me.st == STARTED && isAlive, me.hands = 1; become(STOPPING))
  step(me.st == STOPPING, me.runs = 0; become(STOPPED))
#ifdef UNCONFIRMED_STOP /* planted: no probe confirms a stop, so a failed one is called STOPPED */
  step(me.st == STOPPING, become(STOPPED))
#else
  step(me.st == STOPPING, become(STOP_FAILED))
#endif
  step(me.hands, me.hands = 0)
  step(mayStart && byHandOver, start(1, false))
#endif

#ifdef RELOAD
#ifdef AT_ONCE /* planted: a reload puts the files in force, as release 0.2 does */
  step(isOn(me) && me.conf == OLD, me.conf = NEW)
#else
  step(isOn(me) && me.conf == OLD, me.conf = PROPOSED)
  step(isOn(me) && me.conf == PROPOSED && me.announced != OLD, me.conf = DECIDED)
  step(isOn(me) && me.conf == DECIDED && hasDecided, me.conf = AGREED)
  step(isOn(me) && me.conf == AGREED && isAcknowledged && keepsRight, me.conf = NEW)
  step(mayStart && byLease && me.conf >= PROPOSED, start(LEAP, true))
#endif
  step(mayStart && byLease && me.conf == NEW, start(LEAP, true))
  step(change == MEDIA && isOn(me) && mayUse(NEW), me.lease[NEW] = 1; me.slot[NEW] = me.life)
  step(me.lease[NEW] && mayLose(NEW), me.lease[NEW] = 0)
#endif
  od
}

init {
  atomic {
#ifdef CHANGE
    change = CHANGE;
#elif defined(RELOAD)
    if :: change = MEDIA :: change = TO_LEASE :: change = FROM_LEASE fi;
#endif
    node[0].st = STOPPED; node[0].life = 1; node[0].listens = 1;
    node[1].st = STOPPED; node[1].life = 1; node[1].listens = 1;
    run daemon(0);
    run daemon(1)
  }
}
