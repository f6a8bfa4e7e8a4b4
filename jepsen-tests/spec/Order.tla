------------------------------- MODULE Order -------------------------------
(***************************************************************************)
(* The commands of one connection on their way through a follower and the  *)
(* leader's log, with several calls and several entries in flight.         *)
(* README.md in this folder explains the notation.                         *)
(***************************************************************************)
EXTENDS Integers, Sequences

CONSTANTS
    Count,             \* the commands are 1 to Count
    MaxWaiting,        \* limit of the model: the commands that the leader has at a time
    IsReliable,        \* FALSE: calls are lost, late or repeated, and leaders change
    NamesPredecessor,  \* FALSE: a mistake. A command does not say that it needs the one before it
    TakesBackLater     \* FALSE: a mistake. The leader takes back a deferred command, but not those behind it

VARIABLES
    answered,  \* the commands whose execution the follower knows of
    calls,     \* the commands that the follower has sent
    received,  \* the last command that the leader has received
    queue,     \* the commands that wait at the leader
    flight,    \* the commands in entries that are not applied yet
    returned,  \* the commands that have not run, and wait for the entries in flight
    executed,  \* the commands that have had an effect, in their order
    refused    \* whether the follower was told that a command came before its predecessor

vars == <<answered, calls, received, queue, flight, returned, executed, refused>>

Init ==
    /\ answered = {} /\ calls = {} /\ received = 0
    /\ queue = <<>> /\ flight = <<>> /\ returned = <<>>
    /\ executed = <<>> /\ refused = FALSE

HasRun(number) == \E i \in DOMAIN executed : executed[i] = number

(* The follower sends or repeats a command without waiting for answers. *)
Send(number) ==
    /\ number \notin answered
    /\ number > 1 => \E call \in calls : call.number = number - 1
    /\ calls' = calls \cup {[number |-> number,
                             follows |-> NamesPredecessor /\ number > 1 /\ number - 1 \notin answered]}
    /\ UNCHANGED <<answered, received, queue, flight, returned, executed, refused>>

(* The follower learns that a command has run, from the leader or from its *)
(* own log.                                                                *)
Learn(number) ==
    /\ HasRun(number)
    /\ answered' = answered \cup {number}
    /\ UNCHANGED <<calls, received, queue, flight, returned, executed, refused>>

Receive(call) ==
    /\ Len(queue) + Len(flight) + Len(returned) < MaxWaiting
    /\ IsReliable => call.number = received + 1
    /\ received' = IF IsReliable THEN call.number ELSE 0
    /\ queue' = Append(queue, call)
    /\ UNCHANGED <<answered, calls, flight, returned, executed, refused>>

(* The leader puts the next command into an entry, unless some have        *)
(* returned.                                                               *)
Take ==
    /\ queue # <<>> /\ returned = <<>>
    /\ flight' = Append(flight, Head(queue))
    /\ queue' = Tail(queue)
    /\ UNCHANGED <<answered, calls, received, returned, executed, refused>>

(* The entry of the oldest command has used its budget. *)
Defer ==
    /\ flight # <<>>
    /\ returned' = Append(returned, Head(flight))
    /\ flight' = Tail(flight)
    /\ UNCHANGED <<answered, calls, received, queue, executed, refused>>

(* The lock table executes a command once, and only after its predecessor. *)
Apply ==
    /\ flight # <<>>
    /\ LET command == Head(flight)
           isEarly == ~HasRun(command.number) /\ command.follows /\ ~HasRun(command.number - 1)
           comesBack == isEarly /\ TakesBackLater /\ returned # <<>>
       IN /\ executed' = IF isEarly \/ HasRun(command.number) THEN executed ELSE Append(executed, command.number)
          /\ returned' = IF comesBack THEN Append(returned, command) ELSE returned
          /\ refused' = (refused \/ (isEarly /\ ~comesBack))
    /\ flight' = Tail(flight)
    /\ UNCHANGED <<answered, calls, received, queue>>

(* The returned commands get their places again. *)
Resume ==
    /\ flight = <<>>
    /\ queue' = returned \o queue
    /\ returned' = <<>>
    /\ UNCHANGED <<answered, calls, received, flight, executed, refused>>

(* A new leader has only some of the entries in flight. *)
ChangeLeader ==
    /\ ~IsReliable
    /\ queue' = <<>> /\ returned' = <<>>
    /\ \E kept \in 0..Len(flight) : flight' = SubSeq(flight, 1, kept)
    /\ UNCHANGED <<answered, calls, received, executed, refused>>

Next ==
    \/ \E number \in 1..Count : Send(number) \/ Learn(number)
    \/ \E call \in calls : Receive(call)
    \/ Take \/ Defer \/ Apply \/ Resume \/ ChangeLeader

Spec == Init /\ [][Next]_vars

-----------------------------------------------------------------------------
(* Invariant I6: the commands have one effect each, in their order. *)
InOrder == \A i \in DOMAIN executed : executed[i] = i

(* Without faults, the follower never has to repeat a command. *)
NothingRefused == IsReliable => ~refused
=============================================================================
