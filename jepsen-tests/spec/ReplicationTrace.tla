-------------------------- MODULE ReplicationTrace --------------------------
(***************************************************************************)
(* Follows the trace of a real cluster: each recorded event must be a step *)
(* that Replication.tla allows. TLC prints the number of each step that it *)
(* could follow. The fault harness writes the module RecordedTrace, with   *)
(*   Steps   the recorded steps                                            *)
(*   Start   the state before them, or <<>> for a new cluster              *)
(***************************************************************************)
EXTENDS Replication, RecordedTrace

VARIABLE done   \* how many steps were followed

Optional(isPossible, action) == IF isPossible THEN action ELSE UNCHANGED vars

Follow(s) ==
    LET n == s.node IN
    \* A node started again, and has only what was on its disk.
    CASE s.do = "start" -> Optional(log[n] # disk[n], Crash(n))
    \* A node was elected that has entries which it received without an answer in the trace.
      [] s.do = "has" -> Optional(log[n] # s.entry,
             Receive(n, Newer([term |-> term[n], index |-> 0], s.entry).term, Nothing, s.entry))
      [] s.do = "elect" -> log[n] = s.entry /\ Elect(n, s.voters, s.term) /\ NothingLost'
      [] s.do = "create" -> Create(n, s.entry) /\ UNCHANGED configs
      [] s.do = "change" -> ChangeMembers(n, s.members)
    \* A follower confirms entries, which must be on its disk.
      [] s.do = "receive" -> Contains(s.disk, s.entry) /\ Receive(n, s.term, Nothing, s.entry)
      [] s.do = "write" -> Optional(~Contains(disk[n], s.entry), Write(n, s.entry))
      [] s.do = "install" -> Install(n, s.term, s.entry)
    \* A node takes the members from a piece of a snapshot. What it has applied is committed.
      [] s.do = "take" -> /\ MayTakeMembers(n, s.term, s.entry, s.applied)
                          /\ TakeMembers(n, s.term, s.entry, s.members, s.origin)
    \* The leader commits an entry as soon as a majority has confirmed it.
      [] s.do = "commit" -> Optional(CanCommit(n, s.entry), Commit(n, s.entry))
    \* A node applies an entry, and the leader answers clients. It must be committed.
      [] s.do = "apply" -> IsCommitted(MaxTerm, s.entry) /\ UNCHANGED vars

TraceInit ==
    /\ done = 0
    /\ IF Start = <<>> THEN Init
       ELSE /\ term = Start[1]
            /\ leads = Start[2]
            /\ log = Start[3]
            /\ disk = Start[4]
            /\ storing = Start[5]
            /\ confirmed = Start[6]
            /\ commit = Start[7]
            /\ before = Start[8]
            /\ created = Start[9]
            /\ acked = Start[10]
            /\ configs = Start[11]
            /\ taken = Start[12]

TraceNext ==
    /\ done < Len(Steps)
    /\ Follow(Steps[done + 1])
    /\ done' = done + 1
    /\ PrintT(done')
    /\ done' < Len(Steps) \/ PrintT(<<"state", vars'>>)

TraceSpec == TraceInit /\ [][TraceNext]_<<vars, done>>
=============================================================================
