------------------------------- MODULE Reads -------------------------------
(***************************************************************************)
(* How the leader answers a read without a log entry: after a round of     *)
(* heartbeats. README.md in this folder explains the notation.             *)
(*                                                                         *)
(* The state of the store is the number of its changes. Replication.tla    *)
(* shows that a new leader has all of them (NothingLost).                  *)
(***************************************************************************)
EXTENDS Integers, FiniteSets, TLC

CONSTANTS
    Node,            \* all nodes
    MaxTerm,         \* limits of the model: the protocol has none of them
    MaxChanges,
    MaxRounds,
    OnlyNewReplies   \* TRUE: a reply counts if its request was sent after the read arrived.
                     \* FALSE: a mistake. Each reply of the leader's term counts.

VARIABLES
    term,      \* term[n]: the latest term that node n knows
    leads,     \* the nodes that consider themselves leader of their term
    changes,   \* the number of changes that any client can know of
    applied,   \* applied[n]: the number of changes in the state of the leader n
    round,     \* round[n]: the number of the latest round of heartbeats of n
    reading,   \* reading[n]: the changes that the waiting read must show; -1 if there is none
    requests,  \* all heartbeats that were ever sent
    replies    \* all replies that were ever sent

vars == <<term, leads, changes, applied, round, reading, requests, replies>>

IsMajority(nodes) == 2 * Cardinality(nodes) > Cardinality(Node)

Init ==
    /\ term = [n \in Node |-> 0]
    /\ leads = {}
    /\ changes = 0
    /\ applied = [n \in Node |-> 0]
    /\ round = [n \in Node |-> 0]
    /\ reading = [n \in Node |-> -1]
    /\ requests = {}
    /\ replies = {}

(* These nodes learn of the term t. A leader of an earlier term among them *)
(* gives up its role and fails its read.                                   *)
Learn(nodes, t, newLeaders) ==
    LET behind == {n \in nodes : term[n] < t}
    IN /\ term' = [n \in Node |-> IF n \in behind THEN t ELSE term[n]]
       /\ leads' = (leads \ behind) \cup newLeaders
       /\ reading' = [n \in Node |-> IF n \in behind THEN -1 ELSE reading[n]]

(* A majority elects n. A frozen leader does not notice that. *)
Elect(n) ==
    \E voters \in SUBSET Node : \E t \in 1..MaxTerm :
        /\ n \in voters /\ IsMajority(voters) /\ \A v \in voters : term[v] < t
        /\ Learn(voters, t, {n})
        /\ applied' = [applied EXCEPT ![n] = changes]
        /\ UNCHANGED <<changes, round, requests, replies>>

(* The leader n commits and applies an entry. None is in flight during a   *)
(* round.                                                                  *)
Change(n) ==
    \E storing \in SUBSET Node :
        /\ n \in leads /\ reading[n] = -1 /\ changes < MaxChanges
        /\ n \in storing /\ IsMajority(storing) /\ \A s \in storing : term[s] <= term[n]
        /\ Learn(storing, term[n], {})
        /\ changes' = changes + 1
        /\ applied' = [applied EXCEPT ![n] = changes + 1]
        /\ UNCHANGED <<round, requests, replies>>

(* A read arrives at n, which starts a round. *)
StartRead(n) ==
    /\ n \in leads /\ reading[n] = -1 /\ round[n] < MaxRounds
    /\ round' = [round EXCEPT ![n] = @ + 1]
    /\ reading' = [reading EXCEPT ![n] = changes]
    /\ requests' = requests \cup {[leader |-> n, term |-> term[n], round |-> round[n] + 1]}
    /\ UNCHANGED <<term, leads, changes, applied, replies>>

(* Node n accepts a heartbeat, which can be late or repeated. *)
Accept(n) ==
    \E request \in requests :
        /\ request.leader # n /\ request.term >= term[n]
        /\ Learn({n}, request.term, {})
        /\ replies' = replies \cup {[from |-> n, to |-> request]}
        /\ UNCHANGED <<changes, applied, round, requests>>

(* Whether the leader n may answer its read. Replies can arrive late. *)
IsConfirmed(n) ==
    LET counted == {r \in replies : /\ r.to.leader = n /\ r.to.term = term[n]
                                    /\ OnlyNewReplies => r.to.round = round[n]}
    IN reading[n] # -1 /\ IsMajority({n} \cup {r.from : r \in counted})

Answer(n) ==
    /\ IsConfirmed(n)
    /\ reading' = [reading EXCEPT ![n] = -1]
    /\ UNCHANGED <<term, leads, changes, applied, round, requests, replies>>

Next == \E n \in Node : Elect(n) \/ Change(n) \/ StartRead(n) \/ Accept(n) \/ Answer(n)

Spec == Init /\ [][Next]_vars

-----------------------------------------------------------------------------
(* A read shows each change that a client could know of when it arrived. *)
NoStaleRead == \A n \in Node : IsConfirmed(n) => applied[n] >= reading[n]

(* Nodes are interchangeable, which saves most of the work. *)
Symmetry == Permutations(Node)
=============================================================================
