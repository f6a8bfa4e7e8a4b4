---------------------------- MODULE Replication ----------------------------
(***************************************************************************)
(* How log entries reach the disks of the nodes, and when the leader may   *)
(* answer a client. README.md in this folder explains the notation.        *)
(*                                                                         *)
(* In Raft, the term and index of a log entry identify the entry and all   *)
(* entries before it. So this specification represents a log by its last   *)
(* entry.                                                                  *)
(***************************************************************************)
EXTENDS Integers, Sequences, FiniteSets, TLC

CONSTANTS
    Node,        \* all nodes
    Members,     \* the nodes that are members at the start
    MaxTerm,     \* limits of the model: the protocol has none of them
    MaxIndex,
    MaxConfigs,  \* 1: the members never change; a change needs 2 more
    HasSnapshots,
    Pieces,      \* what a follower does with the members in a piece of a snapshot.
                 \* "checked": it takes them unless the piece is late.
                 \* "unchecked": a mistake. It always takes them.
                 \* "none": the model has no pieces.
    OneAtATime   \* TRUE: a follower stores one request after the other.
                 \* FALSE: a mistake. While a follower writes the entries of a
                 \* request, it confirms any other request that
                 \* begins at the same index, but does not store its entries.

VARIABLES
    term,       \* term[n]: the latest term that node n knows
    leads,      \* the nodes that consider themselves leader of their term
    log,        \* log[n]: the last entry that n has in memory
    disk,       \* disk[n]: the last entry that n has on its disk
    storing,    \* storing[n]: the requests that n confirms after its next disk write
    confirmed,  \* confirmed[n]: the last entry that n confirmed, and the term of that leader
    commit,     \* commit[n]: the last entry that is committed, as far as the follower n knows
    before,     \* before[t]: the entry before the first one of term t
    created,    \* created[t]: the last entry that the leader of term t created
    acked,      \* acked[t]: the last entry for which the leader of term t answered a client
    configs,    \* the entries that changed the members, each with the members after it
    taken       \* taken[n]: the members that n has from a snapshot instead of its log

vars == <<term, leads, log, disk, storing, confirmed, commit, before, created, acked, configs, taken>>

Terms == 1..MaxTerm
Nothing == [term |-> 0, index |-> -1]   \* an empty log; the first entry has index 0
After(e, t) == [term |-> t, index |-> e.index + 1]
Newer(a, b) == IF a.term > b.term \/ (a.term = b.term /\ a.index > b.index) THEN a ELSE b

(* Whether the log that ends with the entry "end" contains the entry e. *)
RECURSIVE Contains(_, _)
Contains(end, e) ==
    IF e.term = end.term THEN e.index <= end.index
    ELSE e.term < end.term /\ Contains(before[end.term], e)

(* All entries of the log that ends with "end". *)
RECURSIVE Entries(_)
Entries(end) ==
    IF end = Nothing THEN {}
    ELSE [term : {end.term}, index : (before[end.term].index + 1)..end.index]
         \cup Entries(before[end.term])

(* The members according to the log that ends with "end": one set, or two  *)
(* sets while a change is under way. Then a majority of both is needed.    *)
Config(end) ==
    LET known == {c \in configs : Contains(end, c.entry)}
    IN CHOOSE c \in known : \A d \in known : d.entry.index <= c.entry.index
IsMajorityOf(nodes, members) ==
    \A i \in DOMAIN members : 2 * Cardinality(nodes \cap members[i]) > Cardinality(members[i])
IsMajority(nodes, end) == IsMajorityOf(nodes, Config(end).members)

(* The members that node n uses. Those from a snapshot have the index of   *)
(* the entry that set them, and the index at which n has stored them.      *)
NoneTaken == [members |-> <<>>, origin |-> -1, index |-> -1]
MembersOf(n) == IF taken[n] = NoneTaken THEN Config(log[n]).members ELSE taken[n].members

Init ==
    /\ term = [n \in Node |-> 0]
    /\ leads = {}
    /\ log = [n \in Node |-> Nothing]
    /\ disk = [n \in Node |-> Nothing]
    /\ storing = [n \in Node |-> {}]
    /\ confirmed = [n \in Node |-> [term |-> 0, entry |-> Nothing]]
    /\ commit = [n \in Node |-> Nothing]
    /\ before = [t \in Terms |-> Nothing]
    /\ created = [t \in Terms |-> Nothing]
    /\ acked = [t \in Terms |-> Nothing]
    /\ configs = {[entry |-> Nothing, members |-> <<Members>>]}
    /\ taken = [n \in Node |-> NoneTaken]

-----------------------------------------------------------------------------
(* What a leader does *)

(* The voters elect n. A node votes only for a log that is at least as new *)
(* as its own. The new leader creates an entry with its members at once.   *)
Elect(n, voters, t) ==
    /\ n \in voters
    /\ \A v \in voters : term[v] < t /\ Newer(log[v], log[n]) = log[n]
    /\ IsMajorityOf(voters, MembersOf(n))
    /\ term' = [v \in Node |-> IF v \in voters THEN t ELSE term[v]]
    /\ leads' = (leads \ voters) \cup {n}
    /\ before' = [before EXCEPT ![t] = log[n]]
    /\ created' = [created EXCEPT ![t] = After(log[n], t)]
    /\ log' = [log EXCEPT ![n] = After(@, t)]
    /\ configs' = IF MembersOf(n) = Config(log[n]).members THEN configs
                  ELSE configs \cup {[entry |-> After(log[n], t), members |-> MembersOf(n)]}
    /\ taken' = [taken EXCEPT ![n] = NoneTaken]
    /\ UNCHANGED <<disk, storing, confirmed, commit, acked>>

(* The leader n appends entries to its log; e is the last of them. *)
Create(n, e) ==
    /\ n \in leads
    /\ e.term = term[n] /\ e.index > log[n].index
    /\ log' = [log EXCEPT ![n] = e]
    /\ created' = [created EXCEPT ![term[n]] = e]
    /\ UNCHANGED <<term, leads, disk, storing, confirmed, commit, before, acked, taken>>

(* Whether m has confirmed e to the leader of term t. The leader can       *)
(* receive the reply late, because it can commit late.                     *)
HasConfirmed(m, t, e) == confirmed[m].term = t /\ Contains(confirmed[m].entry, e)

(* Whether the leader of term t, or an earlier one, has committed e. *)
IsCommitted(t, e) == \E u \in 1..t : Contains(acked[u], e)

(* A majority has the entry e on disk, and the leader n itself, too. As in *)
(* the Raft paper, e is an entry of the leader's own term.                 *)
CanCommit(n, e) ==
    /\ n \in leads
    /\ e.term = term[n] /\ Contains(disk[n], e)
    /\ IsMajority({n} \cup {m \in Node : HasConfirmed(m, term[n], e)}, log[n])

(* The leader n commits the entry e and all entries before it, and answers *)
(* the clients that wait for them.                                         *)
Commit(n, e) ==
    /\ CanCommit(n, e)
    /\ acked' = [acked EXCEPT ![term[n]] = Newer(@, e)]
    /\ UNCHANGED <<term, leads, log, disk, storing, confirmed, commit, before, created, configs, taken>>

(* A change of the members takes two entries: the first one contains the   *)
(* old and the new members. After it is committed, the second one contains *)
(* only the new members.                                                   *)
ChangeMembers(n, members) ==
    LET last == Config(log[n])
        entry == After(log[n], term[n])
    IN /\ Create(n, entry)
       /\ acked[term[n]].term = term[n] /\ Contains(acked[term[n]], last.entry)
       /\ IF Len(last.members) = 2
          THEN members = <<last.members[2]>>
          ELSE Len(members) = 2 /\ members[1] = last.members[1] /\ members[1] # members[2]
       /\ configs' = configs \cup {[entry |-> entry, members |-> members]}

-----------------------------------------------------------------------------
(* What a follower does *)

(* Node n confirms the entry e to the leader of term t. *)
Confirmation(n, t, e) ==
    IF HasConfirmed(n, t, e) THEN confirmed[n] ELSE [term |-> t, entry |-> e]

(* Where a request begins only matters with the mistake OneAtATime = FALSE. *)
Request(t, from, to) ==
    [term |-> t, first |-> IF OneAtATime THEN 0 ELSE from.index + 1, to |-> to]

(* The follower n receives the entries after "from" up to "to" from the    *)
(* leader of term t. A request can arrive late, more than once, and in any *)
(* order, and the leader may send any part of its log at any time.         *)
Receive(n, t, from, to) ==
    /\ t >= term[n] /\ ~(n \in leads /\ t = term[n])
    /\ Contains(created[t], to) /\ Contains(to, from) /\ from # to
    /\ Contains(log[n], from)            \* otherwise it refuses the request
    /\ OneAtATime => storing[n] = {}     \* otherwise the request waits
    /\ term' = [term EXCEPT ![n] = t]
    /\ leads' = leads \ {n}
    /\ IF Contains(disk[n], to)          \* a repeated request
       THEN /\ confirmed' = [confirmed EXCEPT ![n] = Confirmation(n, t, to)]
            /\ UNCHANGED <<log, storing>>
       ELSE /\ storing' = [storing EXCEPT ![n] = @ \cup {Request(t, from, to)}]
            /\ log' = [log EXCEPT ![n] =
                   IF Contains(@, to) \/ \E r \in storing[n] : r.first = from.index + 1
                   THEN @ ELSE to]
            /\ UNCHANGED confirmed
    \* Entries replace the members from a snapshot if they begin no later, or
    \* contain members, as the first entry of each term does.
    /\ taken' = IF /\ ~Contains(log[n], to) \/ to.index >= taken[n].index
                   /\ \/ from.index < taken[n].index \/ from.term # to.term
                      \/ Config(to).entry.index > from.index
                THEN [taken EXCEPT ![n] = NoneTaken] ELSE taken
    /\ UNCHANGED <<disk, commit, before, created, acked, configs>>

(* Node n has written its log to the disk up to the entry e, possibly      *)
(* after a long stall. After the last entry, a follower confirms the       *)
(* requests that waited for the write.                                     *)
Write(n, e) ==
    /\ Contains(log[n], e) /\ disk[n] # e
    /\ disk' = [disk EXCEPT ![n] = e]
    /\ IF e # log[n] \/ storing[n] = {} THEN UNCHANGED <<storing, confirmed>>
       ELSE LET last == CHOOSE r \in storing[n] : \A other \in storing[n] :
                            Newer(other.to, r.to) = r.to
            IN /\ confirmed' = [confirmed EXCEPT ![n] = Confirmation(n, last.term, last.to)]
               /\ storing' = [storing EXCEPT ![n] = {}]
    /\ UNCHANGED <<term, leads, log, commit, before, created, acked, configs, taken>>

(* The follower n learns from a heartbeat of the leader of term t that e   *)
(* is committed. It relies on that only up to what it has on its disk.     *)
LearnCommit(n, t, e) ==
    /\ t = term[n] /\ n \notin leads
    /\ IsCommitted(t, e) /\ Contains(disk[n], e) /\ Contains(log[n], e)
    /\ e.index > commit[n].index
    /\ commit' = [commit EXCEPT ![n] = e]
    /\ UNCHANGED <<term, leads, log, disk, storing, confirmed, before, created, acked, configs, taken>>

(* Each piece of a snapshot contains the newest members of the leader.     *)
(* Node n may take them if the leader of term t is not a former one, and   *)
(* the entry e of the snapshot is after the last one known as committed.   *)
MayTakeMembers(n, t, e, committed) == t >= term[n] /\ ~Contains(committed, e)

(* Node n takes members from a piece. It stores them at the index of the   *)
(* snapshot if they are newer, so that the entries after it keep them.     *)
TakeMembers(n, t, e, members, origin) ==
    /\ taken' = [taken EXCEPT ![n] = [members |-> members, origin |-> origin,
                                      index |-> IF origin < e.index THEN origin ELSE e.index]]
    /\ term' = [term EXCEPT ![n] = IF t > @ THEN t ELSE @]
    /\ leads' = IF t > term[n] THEN leads \ {n} ELSE leads
    /\ UNCHANGED <<log, disk, storing, confirmed, commit, before, created, acked, configs>>

(* Node n receives a piece of the snapshot after the entry e. The leader   *)
(* of term t sent it when its log ended with "end", any time ago. The rest *)
(* of the snapshot need not follow.                                        *)
Piece(n, t, e, end) ==
    LET sent == Config(end)
        origin == IF sent.entry.term = t THEN sent.entry.index ELSE before[t].index + 1
        hasNewer == log[n].term = t /\ Config(log[n]).entry.index > origin
    IN /\ end.term = t /\ Contains(end, e) /\ IsCommitted(t, e)
       /\ ~(n \in leads /\ t = term[n]) /\ storing[n] = {}
       /\ Pieces = "checked" => MayTakeMembers(n, t, e, commit[n]) /\ ~hasNewer
       /\ sent.members # MembersOf(n)   \* otherwise nothing of interest changes
       /\ TakeMembers(n, t, e, sent.members, origin)

(* The follower n receives a snapshot of the state after the entry e. It   *)
(* replies when the snapshot is on its disk. If it knows that e is         *)
(* committed, it replies at once that it does not need the snapshot.       *)
Install(n, t, e) ==
    /\ t >= term[n] /\ ~(n \in leads /\ t = term[n])
    /\ e # Nothing /\ IsCommitted(t, e) /\ Contains(created[t], e)
    /\ OneAtATime => storing[n] = {}
    /\ IF Contains(commit[n], e)
       THEN UNCHANGED <<log, disk, commit>>
       ELSE /\ log' = [log EXCEPT ![n] = IF Contains(@, e) THEN @ ELSE e]
            /\ disk' = [disk EXCEPT ![n] = IF Contains(@, e) THEN @ ELSE e]
            /\ commit' = [commit EXCEPT ![n] = e]
    \* The last piece has the members of the snapshot, or newer ones.
    /\ taken' = IF taken[n].origin < Config(e).entry.index THEN [taken EXCEPT ![n] = NoneTaken] ELSE taken
    /\ confirmed' = [confirmed EXCEPT ![n] = Confirmation(n, t, e)]
    /\ term' = [term EXCEPT ![n] = t]
    /\ leads' = leads \ {n}
    /\ UNCHANGED <<storing, before, created, acked, configs>>

(* Node n crashes and starts again with what is on its disk. *)
Crash(n) ==
    /\ log[n] # disk[n]
    /\ log' = [log EXCEPT ![n] = disk[n]]
    /\ storing' = [storing EXCEPT ![n] = {}]
    /\ leads' = leads \ {n}
    /\ UNCHANGED <<term, disk, confirmed, commit, before, created, acked, configs, taken>>

-----------------------------------------------------------------------------
(* All steps that are possible within the limits of the model. *)

ElectLeader(n) ==
    \E voters \in SUBSET Node : \E t \in Terms :
        (\E v \in voters : term[v] = t - 1) /\ Elect(n, voters, t)

CreateEntry(n) ==
    /\ log[n].index < MaxIndex
    /\ Create(n, After(log[n], term[n]))
    /\ UNCHANGED configs

CommitEntry(n) ==
    n \in leads /\ \E e \in Entries(log[n]) : ~IsCommitted(term[n], e) /\ Commit(n, e)

ChangeConfig(n) ==
    /\ log[n].index < MaxIndex /\ Cardinality(configs) < MaxConfigs
    /\ LET members == Config(log[n]).members
       IN \/ ChangeMembers(n, <<members[Len(members)]>>)
          \/ \E m \in Node : \/ ChangeMembers(n, <<members[1], members[1] \cup {m}>>)
                           \/ ChangeMembers(n, <<members[1], members[1] \ {m}>>)

ReceiveEntries(n) ==
    \E t \in Terms : \E to \in Entries(created[t]) : \E from \in Entries(to) \cup {Nothing} :
        Receive(n, t, from, to)

ReceiveCommit(n) ==
    HasSnapshots /\ \E t \in Terms : \E e \in Entries(created[t]) : LearnCommit(n, t, e)

ReceiveSnapshot(n) ==
    HasSnapshots /\ \E t \in Terms : \E e \in Entries(created[t]) : Install(n, t, e)

ReceivePiece(n) ==
    Pieces # "none" /\ \E t \in Terms : \E end \in Entries(created[t]) : \E e \in Entries(end) :
        Piece(n, t, e, end)

Next ==
    \E n \in Node : \/ ElectLeader(n) \/ CreateEntry(n) \/ CommitEntry(n) \/ ChangeConfig(n)
                   \/ ReceiveEntries(n) \/ ReceiveCommit(n) \/ ReceiveSnapshot(n)
                   \/ ReceivePiece(n) \/ Write(n, log[n]) \/ Crash(n)

Spec == Init /\ [][Next]_vars

-----------------------------------------------------------------------------
(* Properties *)

(* Invariant I6: each leader has all entries for which an earlier leader,  *)
(* or the same one, answered a client. So no acknowledged grant is lost.   *)
NothingLost ==
    \A n \in leads : \A t \in Terms : t <= term[n] => Contains(log[n], acked[t])

(* An acknowledged entry is on the disks of a majority. *)
OnMajorityOfDisks ==
    \A t \in Terms : IsMajority({n \in Node : Contains(disk[n], acked[t])}, acked[t])

(* A follower has on its disk what it confirmed to the present leader. *)
ConfirmsWhatItHas ==
    \A n \in Node : confirmed[n].term = term[n] => Contains(disk[n], confirmed[n].entry)

(* What a node considers committed is part of its log on the disk. *)
CommittedIsStored ==
    \A n \in Node : Contains(disk[n], commit[n])

(* A node never returns to members that a committed entry of its log has   *)
(* replaced. With them it could be elected by nodes that were removed.     *)
KeepsCommittedMembers ==
    \A n \in Node : taken[n] # NoneTaken => taken[n].origin >= Config(commit[n]).entry.index

(* Nodes are interchangeable, which saves most of the work. *)
Symmetry == Permutations(Members)
=============================================================================
