------------------------------- MODULE Reads -------------------------------
(***************************************************************************)
(* How the leader answers a read without a log entry: after a round of     *)
(* heartbeats. A node that has started finds out with such a read when it  *)
(* has caught up. README.md in this folder explains the notation.          *)
(*                                                                         *)
(* The state of the store is the number of its changes. Replication.tla    *)
(* shows that a new leader has all of them, and all committed lists of     *)
(* members (NothingLost).                                                  *)
(***************************************************************************)
EXTENDS Integers, FiniteSets, TLC

CONSTANTS
    Node,            \* all nodes
    MaxTerm,         \* limits of the model: the protocol has none of them
    MaxChanges,
    MaxRounds,
    MaxResizes,      \* the number of changes of the members
    OnlyNewReplies,  \* TRUE: a reply counts if its request was sent after the read arrived.
                     \* FALSE: a mistake. Each reply of the leader's term counts.
    WaitsForApply,   \* TRUE: a read waits until the entries that were in flight before it are applied.
                     \* FALSE: a mistake. It only waits for its round.
    TestsAgain,      \* TRUE: a round also tests its majority when the members change, and periodically.
                     \* FALSE: a mistake. It tests its majority only at its start and when a reply arrives.
    DropsOverdue,    \* TRUE: a round that is overdue is dropped, and its read fails.
    MembersReply,    \* TRUE: each member replies some time. FALSE: it can stay silent for ever.
    AskerCounts,     \* "in its term": a follower that asks for an index counts for the majority, if it names the
                     \* leader's term. "always": a mistake. "never": the model has no such follower.
    CatchUpBy        \* "question": a node asks the leader what it must apply. "none": the model has no such node.
                     \* "arrival": a mistake. It takes that from the first request that arrives.

VARIABLES
    term,         \* term[n]: the latest term that node n knows
    leads,        \* the nodes that consider themselves leader of their term
    changes,      \* the number of changes that any client can know of
    applied,      \* applied[n]: the number of changes in the state of the leader n
    logged,       \* logged[n]: the same with the changes that n has committed but not applied yet
    committed,    \* the latest committed configuration
    uncommitted,  \* the later configurations that can be in the log of a candidate
    config,       \* config[n]: the latest configuration in the log of the leader n, which it uses at once
    round,        \* round[n]: the number of the latest round of heartbeats of n
    reading,      \* reading[n]: the changes that the waiting read must show; -1 if there is none
    awaits,       \* awaits[n]: the round of that read, and the changes that n had logged when it arrived
    idle,         \* the leaders whose rounds wait for a reply before they test their majority again
    requests,     \* all heartbeats that were ever sent
    replies,      \* all replies that were ever sent
    question,     \* the latest question of a follower, as a set: its sender, its term, and the changes before it
    starter       \* a node that has started: the changes before its start, the leader that it has asked, and
                  \* the number of changes with which it will have caught up (-1 while it does not know that)

configs == <<committed, uncommitted, config>>
cluster == <<term, leads, changes, applied, logged, configs, round, reading, awaits, idle, requests, replies>>
vars == <<cluster, starter, question>>

(* A configuration is joint while its old members differ from its new      *)
(* ones. Each decision then needs a majority of both.                      *)
Config(old, new, resizes) == [old |-> old, new |-> new, resizes |-> resizes]
Members(c) == c.old \cup c.new
IsMajority(nodes, all) == 2 * Cardinality(nodes \cap all) > Cardinality(all)
IsQuorum(nodes, c) == IsMajority(nodes, c.old) /\ IsMajority(nodes, c.new)

Clusters == SUBSET Node \ {{}}

Init ==
    /\ term = [n \in Node |-> 0]
    /\ leads = {}
    /\ changes = 0
    /\ applied = [n \in Node |-> 0]
    /\ logged = [n \in Node |-> 0]
    /\ awaits = [n \in Node |-> [round |-> 0, changes |-> 0]]
    /\ committed \in {Config(first, first, 0) : first \in IF MaxResizes = 0 THEN {Node} ELSE Clusters}
    /\ uncommitted = {}
    /\ config = [n \in Node |-> committed]
    /\ round = [n \in Node |-> 0]
    /\ reading = [n \in Node |-> -1]
    /\ idle = {}
    /\ requests = {}
    /\ replies = {}
    /\ question = {}
    /\ starter = [before |-> 0, asked |-> {}, target |-> -1]

(* These nodes learn of the term t. A leader of an earlier term among them *)
(* gives up its role and fails its read.                                   *)
Learn(nodes, t, newLeaders) ==
    LET behind == {n \in nodes : term[n] < t}
    IN /\ term' = [n \in Node |-> IF n \in behind THEN t ELSE term[n]]
       /\ leads' = (leads \ behind) \cup newLeaders
       /\ reading' = [n \in Node |-> IF n \in behind THEN -1 ELSE reading[n]]

(* A quorum elects n. A frozen leader does not notice that. *)
Elect(n) ==
    \E voters \in SUBSET Node : \E t \in 1..MaxTerm : \E c \in {committed} \cup uncommitted :
        /\ n \in voters /\ voters \subseteq Members(c) /\ IsQuorum(voters, c)
        /\ \A v \in voters : term[v] < t
        /\ Learn(voters, t, {n})
        /\ applied' = [applied EXCEPT ![n] = changes]
        /\ logged' = [logged EXCEPT ![n] = changes]
        /\ config' = [config EXCEPT ![n] = c]
        /\ UNCHANGED <<changes, committed, uncommitted, round, awaits, idle, requests, replies>>

(* A quorum stores the log of the leader n, which commits it. Afterwards   *)
(* no node can be elected with the uncommitted entries of another leader.  *)
Commit(n) ==
    \E storing \in SUBSET Node :
        /\ n \in leads /\ n \in storing /\ IsQuorum(storing, config[n])
        /\ \A s \in storing : term[s] <= term[n]
        /\ Learn(storing, term[n], {})
        /\ committed' = config[n]
        /\ uncommitted' = {}

(* The leader n commits a change, also during a round. A follower can      *)
(* apply and answer it before n has applied it.                            *)
Change(n) ==
    /\ changes < MaxChanges /\ Commit(n)
    /\ changes' = changes + 1
    /\ logged' = [logged EXCEPT ![n] = changes + 1]
    /\ UNCHANGED <<applied, config, round, awaits, idle, requests, replies>>

Apply(n) ==
    /\ n \in leads /\ applied[n] < logged[n]
    /\ applied' = [applied EXCEPT ![n] = @ + 1]
    /\ idle' = idle \ {n}
    /\ UNCHANGED <<term, leads, changes, logged, configs, round, reading, awaits, requests, replies>>

(* The leader n appends a joint configuration with any new members, or the *)
(* final one after it. That can happen during a round, and the leader      *)
(* stops sending to nodes that are no longer members.                      *)
AppendMembers(n) ==
    LET c == config[n]
        next == IF c.old # c.new THEN {Config(c.new, c.new, c.resizes)}
                ELSE IF c.resizes = MaxResizes THEN {}
                ELSE {Config(c.new, new, c.resizes + 1) : new \in Clusters \ {c.new}}
    IN \E appended \in next :
        /\ n \in leads /\ c = committed
        /\ config' = [config EXCEPT ![n] = appended]
        /\ uncommitted' = uncommitted \cup {appended}
        /\ UNCHANGED <<term, leads, changes, applied, logged, committed, round, reading, idle, requests, replies, awaits>>

CommitMembers(n) ==
    /\ config[n] # committed /\ Commit(n)
    /\ UNCHANGED <<changes, applied, logged, config, round, idle, requests, replies, awaits>>

(* A read arrives at n, which starts a round. Several rounds can be open.  *)
(* The model follows the read of the oldest one.                           *)
StartRead(n) ==
    /\ n \in leads /\ round[n] < MaxRounds
    /\ round' = [round EXCEPT ![n] = @ + 1]
    /\ IF reading[n] # -1 THEN UNCHANGED <<reading, awaits>>
       ELSE /\ reading' = [reading EXCEPT ![n] = changes]
            /\ awaits' = [awaits EXCEPT ![n] = [round |-> round[n] + 1, changes |-> logged[n]]]
    /\ idle' = idle \ {n}
    /\ requests' = requests \cup {[leader |-> n, term |-> term[n], round |-> round[n] + 1]}
    /\ UNCHANGED <<term, leads, changes, applied, logged, configs, replies>>

(* Node n accepts a heartbeat of the leader l, which can be late. *)
Accept(n, l) ==
    \E request \in requests :
        /\ request.leader = l /\ l # n /\ request.term >= term[n]
        /\ [from |-> n, to |-> request] \notin replies
        /\ Learn({n}, request.term, {})
        /\ replies' = replies \cup {[from |-> n, to |-> request]}
        /\ idle' = idle \ {l}
        /\ UNCHANGED <<changes, applied, logged, configs, round, requests, awaits>>

(* Node n refuses a heartbeat of the leader l, because it knows a later    *)
(* term.                                                                   *)
Refuse(n, l) ==
    /\ reading[l] # -1 /\ term[n] > term[l]
    /\ Learn({l}, term[n], {})
    /\ UNCHANGED <<changes, applied, logged, configs, round, idle, requests, replies, awaits>>

(* Whether the round of the leader n has a majority of its present         *)
(* members. Replies can arrive late.                                       *)
HasMajority(n) ==
    LET counted == {r \in replies : /\ r.to.leader = n /\ r.to.term = term[n]
                                    /\ OnlyNewReplies => r.to.round >= awaits[n].round}
    IN reading[n] # -1 /\ IsQuorum({n} \cup {r.from : r \in counted}, config[n])

(* Whether the leader n may answer its read. *)
IsConfirmed(n) == HasMajority(n) /\ (WaitsForApply => applied[n] >= awaits[n].changes)

(* The round of n tests its majority, and answers the read if it has one. *)
Test(n) ==
    /\ reading[n] # -1 /\ n \notin idle
    /\ reading' = [reading EXCEPT ![n] = IF IsConfirmed(n) THEN -1 ELSE @]
    /\ idle' = IF IsConfirmed(n) \/ TestsAgain THEN idle ELSE idle \cup {n}
    /\ UNCHANGED <<term, leads, changes, applied, logged, configs, round, requests, replies, awaits>>

(* The round of n is overdue. Its read fails, and the client retries it. *)
Drop(n) ==
    /\ DropsOverdue /\ reading[n] # -1
    /\ reading' = [reading EXCEPT ![n] = -1]
    /\ UNCHANGED <<term, leads, changes, applied, logged, configs, round, idle, requests, replies, awaits>>

(* A node starts, or has lost contact. It knows nothing that happened meanwhile. *)
Restart ==
    /\ CatchUpBy # "none"
    /\ starter' = [before |-> changes, asked |-> {}, target |-> -1]
    /\ UNCHANGED cluster

(* It asks the node n that it takes for the leader, which starts a round. *)
Ask(n) ==
    /\ CatchUpBy = "question" /\ reading[n] = -1 /\ StartRead(n)
    /\ starter' = [starter EXCEPT !.asked = {n}]

(* The leader n answers with its commit index. It need not have applied that. *)
Answer(n) ==
    /\ n \in starter.asked /\ HasMajority(n)
    /\ starter' = [starter EXCEPT !.asked = {}, !.target = logged[n]]
    /\ UNCHANGED cluster

(* A request of the leader n arrives, which n can have created at any earlier time. *)
Arrive(n) ==
    /\ CatchUpBy = "arrival" /\ n \in leads /\ starter.target = -1
    /\ \E commit \in 0..logged[n] : starter' = [starter EXCEPT !.target = commit]
    /\ UNCHANGED cluster

(* A read arrives at the follower f, which asks for an index and names its *)
(* term. The question can reach any node, at any later time.               *)
AskForIndex(f) ==
    /\ AskerCounts # "never"
    /\ question' = {[from |-> f, term |-> term[f], before |-> changes]}
    /\ UNCHANGED <<cluster, starter>>

(* Whether the leader n may answer the question q without a round. *)
AnswersAtOnce(n, q) ==
    /\ n \in leads /\ IsQuorum({n, q.from}, config[n]) /\ applied[n] >= logged[n]
    /\ AskerCounts = "in its term" => q.term = term[n]

Next ==
    \E n \in Node :
        \/ AskForIndex(n)
        \/ (Restart \/ Ask(n) \/ Answer(n) \/ Arrive(n)) /\ UNCHANGED question
        \/ /\ \/ Elect(n) \/ Change(n) \/ Apply(n) \/ AppendMembers(n) \/ CommitMembers(n)
              \/ StartRead(n) \/ Test(n) \/ Drop(n)
              \/ \E l \in Node : Accept(n, l) \/ Refuse(n, l)
           /\ UNCHANGED <<starter, question>>

Spec == Init /\ [][Next]_vars

(* These steps happen some time if they stay possible. Nothing else must   *)
(* happen: no election, no further read, no reply of a removed node.       *)
FairSpec ==
    /\ Spec
    /\ \A l \in Node :
        /\ WF_vars((Apply(l) \/ Test(l) \/ Drop(l)) /\ UNCHANGED <<starter, question>>)
        /\ WF_vars(/\ MembersReply /\ UNCHANGED <<starter, question>>
                   /\ \E n \in Members(config[l]) : Accept(n, l) \/ Refuse(n, l))

-----------------------------------------------------------------------------
(* A read shows each change that a client could know of when it arrived. *)
NoStaleRead == \A n \in Node : IsConfirmed(n) => applied[n] >= reading[n]

(* The same holds for the index that a follower gets without a round. *)
NoStaleIndex == \A n \in Node, q \in question : AnswersAtOnce(n, q) => applied[n] >= q.before

(* A node that has caught up has each change from before its start. *)
CaughtUpIsCurrent == starter.target # -1 => starter.target >= starter.before

(* Each read is answered or fails. *)
EachReadEnds == \A n \in Node : reading[n] # -1 ~> reading[n] = -1

(* Nodes are interchangeable, which saves most of the work. TLC cannot use *)
(* this for EachReadEnds.                                                  *)
Symmetry == Permutations(Node)
=============================================================================
