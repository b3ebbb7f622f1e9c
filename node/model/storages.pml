/*
 * A model for Spin of the rules that raftactor adds to Raft, so that a group survives disks that
 * lose data: the founding, incarnations, the durable end of the log, and healing. The script
 * .ci/model checks it.
 *
 * Three processes run one group. The first FOUNDERS of them found it, and the others join. A bad
 * disk is emptied, or loses the end of its log or its last vote, at any time. The checks are:
 *
 *  - No entry is committed in the place of an acknowledged command. A second group that commits
 *    breaks this check, too, because its entries take the same places.
 *  - Healing never sets the last copy of an acknowledged command aside.
 *
 * Both hold with one bad disk. They also hold with two that fail after the first command, which the
 * switch AFTER_FOUNDING selects. If one of two fails before, two foundings can overlap.
 *
 * Each rule has a switch NO_..., which removes it. The script shows that a check then fails.
 *
 * A step is a request together with its reply, and no step has to happen. So requests are lost,
 * and a vote or an acknowledgement counts long after its sender has lost it. The model leaves out
 * requests that outlive their sender's term, old copies of a whole directory (starts.go), the time
 * in which a power failure sets the durable end back (persist/FORMAT.md), and snapshots. Pre-votes,
 * roll calls and the commit index of a follower only prevent steps, and are left out as well.
 */

#ifndef FOUNDERS
#define FOUNDERS 3
#endif
#ifndef DISKS /* the number of bad disks */
#define DISKS 1
#endif
#ifndef FAULTS /* the number of faults of all disks together */
#define FAULTS 1
#endif
#ifndef TERMS /* the highest term; the founding entry has term 1 */
#define TERMS 4
#endif
#ifndef ENTRIES /* the length of a full log */
#define ENTRIES 6
#endif
#define N 3

/*
 * Each entry has the configuration that is in effect with it: three bits for each member, with the
 * incarnation of a voter, or LEARNER. Each entry with the bit FOUNDED stands for a command, too.
 */
#define LEARNER 0
#define ANY 7 /* a founder in the founding entry */
#define FOUNDED 512 /* the group has an id */
#define FOUNDING_ENTRY ((1 << 3 * FOUNDERS) - 1)
#define NAMED(c, x) ((c) >> 3 * (x) & 7)
#define WITH(c, x, value) ((c) & ~(7 << 3 * (x)) | (value) << 3 * (x))

typedef Log {
	byte length;
	byte term[ENTRIES];
	short configuration[ENTRIES]
}

mtype = { follower, candidate, leader, damaged }

typedef Member {
	/* These are on the disk. */
	Log log;
	byte incarnation = 1;
	byte term;
	byte vote; /* the candidate and its incarnation, or 0 */
	bool isFounder; /* this storage has written the founding entry itself */

	mtype role = follower;
	/* The incarnation of each member that has voted for a candidate, or has a leader's log. */
	byte replied[N]
}

Member m[N];
Log acknowledged;
byte badDisks; /* a bit for each */
byte faults;

/* These have a meaning only within a step: i acts on j. */
byte i, j;
hidden byte k;
hidden short next;

#define LAST(x) (m[x].log.length - 1)
#define LAST_TERM(x) (m[x].log.length == 0 -> 0 : m[x].log.term[LAST(x)])
#define NEWEST(x) m[x].log.configuration[LAST(x)]
#define SAME_ENTRY(a, b, n) (a.term[n] == b.term[n] && a.configuration[n] == b.configuration[n])
#define HAS_ROOM (m[i].log.length < ENTRIES)
#define COUNT(is) ((is(0)) + (is(1)) + (is(2)))

/* These are about member i, in its newest configuration. */
#define IS_VOTER(x) (NAMED(NEWEST(i), x) != LEARNER)
#define HAS_REPLIED(x) (IS_VOTER(x) && m[i].replied[x] != 0)
#define IS_NAMED(x) (NAMED(NEWEST(i), x) == m[x].incarnation)
#define IS_MAJORITY(is) (2 * COUNT(is) > COUNT(IS_VOTER))
#define MAJORITY IS_MAJORITY(HAS_REPLIED)
#define ALL (COUNT(HAS_REPLIED) == COUNT(IS_VOTER))

/* The rules. */

/* A member with only the founding entry needs the votes of all founders (founding.go). */
#ifdef NO_VOTES_OF_ALL
#define IS_ELECTED MAJORITY
#else
#define IS_ELECTED (m[i].log.length == 1 -> ALL : MAJORITY)
#endif

/* Commands begin when all founders have the entry with their incarnations (founding.go). */
#ifdef NO_ENTRY_AT_ALL
#define MAY_APPEND MAJORITY
#else
#define MAY_APPEND (NEWEST(i) & FOUNDED -> MAJORITY : ALL)
#endif

/* A joiner that receives the founding entry is not the founder with its ID (membership.go). */
#ifdef NO_ORIGINAL_FOUNDER
#define IS_FOUNDER (NAMED(NEWEST(i), i) == ANY)
#else
#define IS_FOUNDER (NAMED(NEWEST(i), i) == ANY && m[i].isFounder)
#endif

/* Only the incarnation in the configuration campaigns, votes and acknowledges (incarnation.go). */
#ifdef NO_INCARNATION_OF_CANDIDATE
#define MAY_CAMPAIGN (IS_FOUNDER || IS_VOTER(i) && NAMED(NEWEST(i), i) != ANY)
#else
#define MAY_CAMPAIGN (IS_FOUNDER || IS_NAMED(i))
#endif
#ifdef NO_INCARNATION_OF_VOTE
#define VOTE_COUNTS IS_VOTER(j)
#else
#define VOTE_COUNTS (IS_NAMED(j) || NAMED(NEWEST(i), j) == ANY)
#endif
#ifdef NO_INCARNATION_OF_FOLLOWER
#define IS_ADDRESSED true
#else
#define IS_ADDRESSED (IS_NAMED(j) || !IS_VOTER(j))
#endif

/* A store that lacks its recorded durable end does not open (package persist). */
#ifdef NO_DURABLE_END
#define ROLE_AFTER_DAMAGE follower
#else
#define ROLE_AFTER_DAMAGE damaged
#endif

/* Member j heals only if leader i confirms a read without it (internal/member/heal.go). */
#define CONFIRMS(x) (IS_NAMED(x) && m[x].role != damaged && m[x].term <= m[i].term)
#ifdef NO_MAJORITY_FOR_HEALING
#define MAY_HEAL true
#else
#define MAY_HEAL (m[i].role == leader && IS_MAJORITY(CONFIRMS))
#endif

/* A repaired store has a new incarnation, and a mark that keeps it from founding a group. */
#ifdef NO_INCARNATION_AFTER_REPAIR
#define REPAIR_INCREMENT 0
#else
#define REPAIR_INCREMENT 1
#endif
#ifdef NO_MARK_OF_REPAIR
#define FOUNDS_AFTER_REPAIR (j < FOUNDERS)
#else
#define FOUNDS_AFTER_REPAIR false
#endif

/* Raft. */

inline forgetReplies(x) {
	m[x].replied[0] = 0; m[x].replied[1] = 0; m[x].replied[2] = 0
}

inline follow(x, newTerm) {
	if
	:: newTerm > m[x].term -> m[x].term = newTerm; m[x].vote = 0
	:: else
	fi;
	m[x].role = follower;
	forgetReplies(x)
}

inline truncate(x, newLength) {
	do
	:: m[x].log.length > newLength ->
		m[x].log.term[LAST(x)] = 0; NEWEST(x) = 0; m[x].log.length--
	:: else -> break
	od;
	skip
}

inline append(x, entryTerm, entryConfiguration) {
	m[x].log.term[m[x].log.length] = entryTerm;
	m[x].log.configuration[m[x].log.length] = entryConfiguration;
	m[x].log.length++
}

/*
 * Leader i commits its whole log when a majority has the last entry, which is of its own term.
 * Before the group has an id, there is no command to acknowledge.
 */
inline commit() {
	if
	:: MAJORITY && NEWEST(i) & FOUNDED ->
		for (k : 0 .. LAST(i)) {
			if
			:: k < acknowledged.length -> assert(SAME_ENTRY(acknowledged, m[i].log, k))
			:: else ->
				acknowledged.term[k] = m[i].log.term[k];
				acknowledged.configuration[k] = m[i].log.configuration[k];
				acknowledged.length++
			fi
		}
	:: else
	fi;
	skip
}

/* Leader i appends an entry with the configuration next. */
inline propose() {
	append(i, m[i].term, next);
	forgetReplies(i);
	m[i].replied[i] = m[i].incarnation;
	commit()
}

#define BALLOT (1 + i + N * m[i].incarnation)

inline campaign() {
	printf("%d campaigns in term %d\n", i, m[i].term + 1);
	follow(i, m[i].term + 1);
	m[i].role = candidate; m[i].vote = BALLOT; m[i].replied[i] = m[i].incarnation
}

inline requestVote() {
	printf("%d asks %d for its vote\n", i, j);
	if
	:: m[i].term > m[j].term -> follow(j, m[i].term)
	:: else
	fi;
	if
	:: m[j].vote == 0 && (LAST_TERM(i) > LAST_TERM(j) ||
	   LAST_TERM(i) == LAST_TERM(j) && m[i].log.length >= m[j].log.length) ->
		m[j].vote = BALLOT;
		m[i].replied[j] = (VOTE_COUNTS -> m[j].incarnation : m[i].replied[j])
	:: else
	fi
}

/* The first leader's entry names the incarnations that have voted. */
inline lead() {
	printf("%d leads in term %d\n", i, m[i].term);
	next = NEWEST(i);
	for (k : 0 .. N - 1) {
		if
		:: NAMED(next, k) == ANY && m[i].replied[k] != 0 -> next = WITH(next, k, m[i].replied[k])
		:: else
		fi
	}
	m[i].role = leader;
	propose()
}

/* Leader i sends the first entry that j lacks. */
inline replicate() {
	printf("%d sends an entry to %d\n", i, j);
	follow(j, m[i].term);
	k = 0;
	do
	:: k < m[i].log.length && k < m[j].log.length && m[i].log.term[k] == m[j].log.term[k] -> k++
	:: else -> break
	od;
	if
	:: k < m[i].log.length ->
		truncate(j, k);
		append(j, m[i].log.term[k], m[i].log.configuration[k])
	:: else
	fi;
	if
	:: k >= LAST(i) -> m[i].replied[j] = m[j].incarnation; commit()
	:: else
	fi
}

/* Disks. */

inline startEmpty(founds) {
	truncate(j, 0);
	m[j].term = 0; m[j].vote = 0; m[j].isFounder = founds;
	follow(j, 0);
	if
	:: founds -> m[j].term = 1; append(j, 1, FOUNDING_ENTRY)
	:: else
	fi
}

#define IS_BAD(x) (badDisks >> (x) & 1)
#define MAY_FAIL (faults < FAULTS && (IS_BAD(j) || COUNT(IS_BAD) < DISKS) && IS_TIME_TO_FAIL)
#ifdef AFTER_FOUNDING
#define IS_TIME_TO_FAIL (acknowledged.length > 0)
#else
#define IS_TIME_TO_FAIL true
#endif

inline fail() {
	faults++; badDisks = badDisks | 1 << j
}

/* Nothing can stop a lone founder, so the manual has it restart as a joiner (LONE_FOUNDER). */
inline emptyDisk() {
	printf("the disk of %d is emptied\n", j);
	fail();
	m[j].incarnation++;
	startEmpty(j < FOUNDERS && FOUNDERS > 1)
}

/* The member loses its vote and the last i entries. */
inline damage() {
	printf("the disk of %d loses its vote and %d entries\n", j, i);
	fail();
	k = m[j].log.length - i;
	truncate(j, k);
	follow(j, 0);
	m[j].term = LAST_TERM(j); m[j].vote = 0; m[j].role = ROLE_AFTER_DAMAGE
}

#define HAS_COMMAND(x) (k < m[x].log.length && SAME_ENTRY(acknowledged, m[x].log, k))

inline heal() {
	printf("%d heals\n", j);
	for (k : 0 .. ENTRIES - 1) {
		assert(k >= acknowledged.length || !HAS_COMMAND(j) || COUNT(HAS_COMMAND) > 1)
	}
	m[j].incarnation = m[j].incarnation + REPAIR_INCREMENT;
	startEmpty(FOUNDS_AFTER_REPAIR)
}

/* The steps. */

#define REACHES (i != j && m[j].role != damaged && m[j].term <= m[i].term)
/* A membership change needs a committed log, and also ends the founding (change.go). */
#define MAY_CHANGE (m[i].role == leader && i != j && HAS_ROOM && MAJORITY && m[j].role != damaged)

init {
	d_step {
		for (j : 0 .. N - 1) { startEmpty(j < FOUNDERS) }
		j = 0
	}
	do
	:: atomic {
		select (i : 0 .. 2);
		select (j : 0 .. 2);
		if
		:: d_step {
			i == j && m[i].role != damaged && m[i].term < TERMS && m[i].log.length > 0 &&
			MAY_CAMPAIGN -> campaign()
		}
		:: d_step { m[i].role == candidate && REACHES -> requestVote() }
		:: d_step { i == j && m[i].role == candidate && HAS_ROOM && IS_ELECTED -> lead() }
		:: d_step { m[i].role == leader && REACHES && IS_ADDRESSED -> replicate() }
		:: d_step {
			i == j && m[i].role == leader && HAS_ROOM && MAY_APPEND ->
			printf("%d appends a command\n", i);
			next = NEWEST(i) | FOUNDED; propose()
		}
		:: d_step {
			MAY_CHANGE && IS_VOTER(j) && !IS_NAMED(j) ->
			printf("%d replaces the storage of %d\n", i, j);
			next = WITH(NEWEST(i), j, LEARNER) | FOUNDED; propose()
		}
		:: d_step {
			MAY_CHANGE && !IS_VOTER(j) && m[i].replied[j] != 0 ->
			printf("%d promotes %d\n", i, j);
			next = WITH(NEWEST(i), j, m[i].replied[j]) | FOUNDED; propose()
		}
		:: d_step { i == j && MAY_FAIL -> emptyDisk() }
		:: d_step { MAY_FAIL && m[j].role != damaged && i < m[j].log.length -> damage() }
		:: d_step { m[j].role == damaged && MAY_HEAL -> heal() }
		:: else
		fi;
		i = 0; j = 0
	}
	od
}
