/*
 * Witnesses and blank disks, as docs/internals/divergence.md describes them.
 * examples/tools/run check-model sets the constants and runs SPIN. docs/internals/model.md lists the abstractions.
 *
 *   NODES, TERMS                the initial voters; the highest term
 *   LOSSES, CHANGES, COMMANDS   how many disks are lost, voters are demoted or promoted, and commands are proposed
 *   WITNESSES                   the set of witnesses
 *   LAG                         whether data voters can fall behind, so that witnesses take their place
 *   WITHOUT                     a rule to remove
 */
mtype = { nothing, blank_guard, leader_checks_learner, votes_by_lost_log,
          waits_for_lost_log, witness_never_campaigns, witness_waits_for_data };
#define WITH(rule) (WITHOUT != rule)

/* Sets of up to five nodes. */
#define ALL              ((1 << NODES) - 1)
#define IN(n, set)       ((set) >> (n) & 1)
#define SIZE(set)        (IN(0, set) + IN(1, set) + IN(2, set) + IN(3, set) + IN(4, set))
#define THOSE(p)         ((p(0) | p(1) << 1 | p(2) << 2 | p(3 % NODES) << 3 | p(4 % NODES) << 4) & ALL)
#define MOST(set, among) (2 * SIZE((set) & among) > SIZE(among))

/* Entry ids compare like EntryId. By Log Matching, the id of its last entry determines a node's whole log. */
#define ID(t, i)  ((t) * 16 + (i))
#define TERM(id)  ((id) / 16)
#define INDEX(id) ((id) % 16)
#define AT(id, i) terms[TERM(id)].log[i]
#define ENTRY(id) AT(id, INDEX(id))
#define HOLDS(last, e) (INDEX(last) >= INDEX(e) && AT(last, INDEX(e)).self == e)

/* Each entry repeats the membership in force, which is joint if the two sets differ. Other nodes are learners. */
typedef Entry { byte self; byte voters = ALL; byte outgoing = ALL; byte since };
#define VOTERS(id)      (ENTRY(id).voters | ENTRY(id).outgoing)
#define QUORUM(set, id) (MOST(set, ENTRY(id).voters) && MOST(set, ENTRY(id).outgoing))

/* The messages of a term's leader and its followers. They outlive their senders' disks, and arrive at any time. */
typedef Term { Entry log[1 + TERMS + 2 * CHANGES + COMMANDS]; byte end, commit, learners, acked[NODES] };
Term terms[TERMS + 1];

/* The founders' directories participate at once, and a blank one after its admission. "votes" is empty unless it is a candidate. */
typedef Node { bit participates = true; bit voted, leads; byte term, last, lostThrough, votes };
Node nodes[NODES];

byte losses, changes, commands;
hidden byte i;

#define me   nodes[n]
#define peer nodes[m]
#define mine terms[me.term]

inline enterTerm(next) {
  if
  :: me.leads -> mine.learners = 0; for (i : 0 .. NODES - 1) { mine.acked[i] = 0 }
  :: else
  fi;
  me.term = next; me.voted = false; me.leads = false; me.votes = 0
}

inline copyEntry(from, to) {
  mine.log[to].self = AT(me.last, from).self;   mine.log[to].voters = AT(me.last, from).voters;
  mine.log[to].since = AT(me.last, from).since; mine.log[to].outgoing = AT(me.last, from).outgoing
}

inline append() {
  copyEntry(INDEX(me.last), INDEX(me.last) + 1);
  me.last = ID(me.term, INDEX(me.last) + 1);
  ENTRY(me.last).self = me.last; mine.end = me.last; mine.acked[n] = me.last
}

#define ACKED(k)        (mine.acked[k] >= mine.acked[m])
#define SETTLED(x)      (x.leads && terms[x.term].commit > 0 && INDEX(terms[x.term].commit) >= ENTRY(x.last).since)
#define JOINT(x)        (ENTRY(x.last).voters != ENTRY(x.last).outgoing)

/* The steps that the node n takes alone. */
proctype Alone(byte n) {
  do
  /* The disk is lost, or the node has missed the bootstrap. */
  :: d_step { me.participates && losses < LOSSES ->
      printf("n%d loses its disk\n", n + 1);
      losses++; enterTerm(0); me.last = 0; me.lostThrough = 0; me.participates = !WITH(blank_guard) }

  /* CoreState.mayCampaign. A demoted voter may not know that its demotion is committed. */
  :: d_step { me.participates && me.term < TERMS &&
        (IN(n, VOTERS(me.last)) || IN(n, AT(me.last, ENTRY(me.last).since - 1).outgoing)) &&
        (me.last >= me.lostThrough || !WITH(waits_for_lost_log)) &&
        (!IN(n, WITNESSES) || !WITH(witness_never_campaigns)) ->
      printf("n%d campaigns in term %d\n", n + 1, me.term + 1);
      enterTerm(me.term + 1); me.voted = true; me.votes = 1 << n }

  :: d_step { QUORUM(me.votes, me.last) ->
      printf("n%d leads term %d\n", n + 1, me.term);
      assert(mine.end == 0);                     /* Election Safety */
      assert(!IN(n, WITNESSES) || me.last == 0); /* a leader has the commands of its entries */
      for (i : 1 .. INDEX(me.last)) { copyEntry(i, i) }
      me.leads = true; me.votes = 0; append(); mine.learners = ALL & ~VOTERS(me.last) }

  :: d_step { me.leads && commands < COMMANDS ->
      printf("n%d appends a command\n", n + 1);
      commands++; append() }

  /* MembershipChanger.advance */
  :: d_step { SETTLED(me) && JOINT(me) ->
      printf("n%d leaves the joint membership\n", n + 1);
      append(); ENTRY(me.last).outgoing = ENTRY(me.last).voters; ENTRY(me.last).since = INDEX(me.last);
      mine.learners = mine.learners | ALL & ~VOTERS(me.last) }
  od
}

#define CONFIRMS(k) (nodes[k].participates && nodes[k].term <= peer.term)
#define CHANGED     (ENTRY(me.last).voters ^ 1 << m)

/* The steps of the node n that involve the node m. */
proctype Pair(byte n, m) {
  do
  /* BlankDiskGuard.onReadIndex: after a heartbeat, however old, that called n a learner, and a new ReadIndex round. */
  :: d_step { !me.participates && SETTLED(peer) && IN(n, terms[peer.term].learners) &&
        (!IN(n, VOTERS(peer.last)) || !WITH(leader_checks_learner)) && QUORUM(THOSE(CONFIRMS), peer.last) ->
      printf("n%d admits n%d\n", m + 1, n + 1);
      enterTerm(peer.term); me.participates = true; me.voted = true; me.lostThrough = mine.commit }

  :: d_step { me.participates && peer.term > me.term ->
      printf("n%d learns of term %d\n", n + 1, peer.term);
      enterTerm(peer.term) }

  /* ElectionRules.onVoteRequest */
  :: d_step { peer.votes && peer.term == me.term && !me.voted && IN(n, VOTERS(peer.last)) && peer.last >= me.last &&
        (peer.last >= me.lostThrough || !WITH(votes_by_lost_log)) ->
      printf("n%d votes for n%d\n", n + 1, m + 1);
      me.voted = true; peer.votes = peer.votes | 1 << n }

  /* LeaderRules.maybeCommit */
  :: d_step { me.leads && mine.acked[m] > mine.commit && QUORUM(THOSE(ACKED), me.last) ->
      printf("n%d commits index %d\n", n + 1, INDEX(mine.acked[m]));
      mine.commit = mine.acked[m] }

  /* An operator, or MembershipChanger.demoteLostVoter and promoteReadyLearners. */
  :: d_step { SETTLED(me) && !JOINT(me) && n != m && changes < CHANGES && CHANGED && !MOST(WITNESSES, CHANGED) ->
      printf("n%d begins to demote or promote n%d\n", n + 1, m + 1);
      changes++; append(); ENTRY(me.last).voters = CHANGED; ENTRY(me.last).since = INDEX(me.last) }
  od
}

#define SENT      terms[t].log[i].self
#define STORES(k) (HOLDS(nodes[k].last, SENT) || IN(k, WITNESSES))
#define LEADS(k)  (nodes[k].leads && nodes[k].term == t)

/* FollowerRules.onAppendRequest: the node n receives the first entry that it lacks from the leader of the term t. */
proctype Replication(byte n, t) {
  do
  :: d_step { me.participates && me.term <= t && !HOLDS(me.last, terms[t].end) ->
      i = 1;
      do :: HOLDS(me.last, SENT) -> i++ :: else -> break od;
      if
      /* Learners receive only committed entries. WitnessReplication waits for the data voters that keep up. */
      :: i <= INDEX(terms[t].commit) || IN(n, VOTERS(SENT) | VOTERS(terms[t].end)) &&
            (!IN(n, WITNESSES) || LAG || THOSE(STORES) == ALL || !WITH(witness_waits_for_data)) ->
          printf("n%d stores %d@t%d\n", n + 1, i, TERM(SENT));
          me.last = SENT; me.votes = 0;
          if :: me.term < t -> enterTerm(t) :: else fi;
          if :: TERM(me.last) == t && me.last > mine.acked[n] && THOSE(LEADS) -> mine.acked[n] = me.last :: else fi
      :: else
      fi }
  od
}

init {
  byte a, b;
  atomic {
    for (a : 0 .. NODES - 1) {
      run Alone(a);
      for (b : 0 .. NODES - 1) { run Pair(a, b) }
      for (b : 1 .. TERMS) { run Replication(a, b) }
    }
  }
  do
  :: d_step {
      /* Leader Completeness */
      for (a : 1 .. TERMS) {
        for (b : a + 1 .. TERMS) { assert(terms[b].end == 0 || HOLDS(terms[b].end, terms[a].commit)) }
      }
      /* While the data voters keep up, a witness can vote for each of them. */
      for (a : 0 .. NODES - 1) {
        for (b : 0 .. NODES - 1) {
          assert(LAG || losses || changes || !IN(a, WITNESSES) || IN(b, WITNESSES) || nodes[b].last >= nodes[a].last)
        }
      }
      skip }
  od
}
