-------------------------------- MODULE Lease --------------------------------
(***************************************************************************)
(* One lock, clients that acquire and renew it, the lease clock of the     *)
(* leader, and a resource that the lock protects. README.md in this folder *)
(* explains the notation.                                                  *)
(*                                                                         *)
(* Replication.tla shows that committed log entries are never lost. So     *)
(* here the log entries in flight are committed in their order, or lost    *)
(* together with their leader.                                             *)
(***************************************************************************)
EXTENDS Integers, Sequences, FiniteSets, TLC

CONSTANTS
    Client,
    TTL,             \* in units of time; one commit takes at most one unit
    Drift,           \* how much longer a TTL can last on the clock of a client
    MaxTime,         \* limits of the model
    MaxLeaders,
    MaxInFlight,
    Margin,          \* how much earlier than the TTL a client stops relying on the lock: at least Drift
    CountsFromAnswer,\* TRUE: a mistake. The client counts from the answer, not from when it sent the request
    ClockJump,       \* more than 0: a mistake. The lease clock of a new leader is ahead by this much
    SharesTime,      \* TRUE: a mistake. An entry gets the lease time of the one that is in flight before it
    HasGuard         \* FALSE: a mistake. The resource ignores the fencing token

VARIABLES
    now,       \* real time
    clock,     \* the lease time in the replicated state: that of the last applied entry
    leader,    \* number of the leader, and where its lease clock started: lease time and real time
    entries,   \* the log entries in flight, the oldest first
    hold,      \* the present holder in the replicated state, or None
    lastToken, \* the fencing token of the last grant
    request,   \* request[c]: when client c sent its request that is under way, or None
    answer,    \* answer[c]: the answer that is on its way to c, or None
    lease,     \* lease[c]: what c knows: its token, and until when it relies on the lock
    endedEarly,\* whether a hold has ended too early
    newest     \* the greatest and the last token with which the resource was written

vars == <<now, clock, leader, entries, hold, lastToken, request, answer, lease, endedEarly, newest>>

None == [none |-> TRUE]
Max(a, b) == IF a > b THEN a ELSE b
LeaseTime == leader.stamp + Max(0, now - leader.since)
Relies(c) == now < lease[c].until

Init ==
    /\ now = 0 /\ clock = 0
    /\ leader = [number |-> 1, stamp |-> 0, since |-> 0]
    /\ entries = <<>> /\ hold = None /\ lastToken = 0
    /\ request = [c \in Client |-> None]
    /\ answer = [c \in Client |-> None]
    /\ lease = [c \in Client |-> [token |-> 0, until |-> 0]]
    /\ endedEarly = FALSE
    /\ newest = [greatest |-> 0, last |-> 0]

-----------------------------------------------------------------------------
(* Clients *)

(* Client c asks for the lock, or renews it. *)
Send(c) ==
    /\ request[c] = None /\ answer[c] = None
    /\ request' = [request EXCEPT ![c] = [sent |-> now]]
    /\ UNCHANGED <<now, clock, leader, entries, hold, lastToken, answer, lease, endedEarly, newest>>

(* The answer arrives, possibly late. The clock of c can be slow. *)
Learn(c) ==
    /\ answer[c] # None
    /\ \E error \in 0..Drift :
           LET start == IF CountsFromAnswer THEN now ELSE answer[c].sent
           IN lease' = [lease EXCEPT ![c] =
                  [token |-> answer[c].token, until |-> start + TTL - Margin + error]]
    /\ answer' = [answer EXCEPT ![c] = None]
    /\ UNCHANGED <<now, clock, leader, entries, hold, lastToken, request, endedEarly, newest>>

(* A write of c reaches the resource. It can arrive long after the lease   *)
(* has ended, for example because c was frozen.                            *)
Write(c) ==
    /\ lease[c].token > 0
    /\ HasGuard => lease[c].token >= newest.greatest
    /\ newest' = [greatest |-> Max(newest.greatest, lease[c].token), last |-> lease[c].token]
    /\ UNCHANGED <<now, clock, leader, entries, hold, lastToken, request, answer, lease, endedEarly>>

-----------------------------------------------------------------------------
(* The store *)

(* The leader creates an entry with the present lease time, for the        *)
(* request of a client or, without one, because the lease is due: a tick.  *)
Create(client) ==
    /\ Len(entries) < MaxInFlight
    /\ \A i \in DOMAIN entries : entries[i].client # client
    /\ LET time == IF SharesTime /\ entries # <<>> THEN entries[Len(entries)].time ELSE LeaseTime
       IN entries' = Append(entries, [client |-> client, time |-> time, since |-> now])
    /\ UNCHANGED <<now, clock, leader, hold, lastToken, request, answer, lease, endedEarly, newest>>
IsDue == hold # None /\ LeaseTime >= hold.until

(* The oldest entry is committed. It first sets the clock, then ends the   *)
(* lease if it is due, and then executes the request.                      *)
Apply ==
    /\ entries # <<>>
    /\ LET entry == Head(entries)
           time == Max(clock, entry.time)
           kept == IF hold # None /\ hold.until <= time THEN None ELSE hold
           c == CHOOSE c \in entry.client : TRUE
           isGranted == entry.client # {} /\ (kept = None \/ kept.client = c)
           token == IF kept = None THEN lastToken + 1 ELSE kept.token
       IN /\ clock' = time
          /\ endedEarly' = (endedEarly \/ (hold # None /\ kept = None /\ now < hold.sent + TTL))
          /\ IF isGranted
             THEN /\ hold' = [client |-> c, token |-> token, until |-> time + TTL, sent |-> request[c].sent]
                  /\ lastToken' = token
                  /\ answer' = [answer EXCEPT ![c] = [sent |-> request[c].sent, token |-> token]]
             ELSE /\ hold' = kept
                  /\ UNCHANGED <<lastToken, answer>>
          /\ request' = [d \in Client |-> IF d \in entry.client THEN None ELSE request[d]]
    /\ entries' = Tail(entries)
    /\ UNCHANGED <<now, leader, lease, newest>>

(* Another node becomes the leader, and the entries in flight are lost.    *)
(* Lease time continues from the value in the state, after a grace period. *)
ChangeLeader ==
    /\ leader.number < MaxLeaders
    /\ \E grace \in 0..1 :
           leader' = [number |-> leader.number + 1, stamp |-> clock + ClockJump, since |-> now + grace]
    /\ entries' = <<>>
    /\ UNCHANGED <<now, clock, hold, lastToken, request, answer, lease, endedEarly, newest>>

(* Time passes. A leader creates an entry as soon as the lease is due, and *)
(* a commit takes at most one unit of time.                                *)
Pass ==
    /\ now < MaxTime
    /\ IF entries = <<>> THEN ~IsDue ELSE now = Head(entries).since
    /\ now' = now + 1
    /\ UNCHANGED <<clock, leader, entries, hold, lastToken, request, answer, lease, endedEarly, newest>>

Next ==
    \/ \E c \in Client : Send(c) \/ Learn(c) \/ Write(c) \/ (request[c] # None /\ Create({c}))
    \/ IsDue /\ (\A i \in DOMAIN entries : entries[i].time < hold.until) /\ Create({})
    \/ Apply
    \/ ChangeLeader
    \/ Pass

Spec == Init /\ [][Next]_vars

-----------------------------------------------------------------------------
(* Properties, with the numbers of the invariants in docs/contributors/architecture.md *)

(* I1: at most one client relies on the lock at a time. *)
MutualExclusion == \A c, d \in Client : Relies(c) /\ Relies(d) => c = d

(* I2: a client that relies on the lock has the greatest token. So the     *)
(* resource never refuses its writes.                                      *)
Fencing == \A c \in Client : Relies(c) => lease[c].token = lastToken

(* I2: the resource has no write with an older token after one with a      *)
(* newer token.                                                            *)
NoOldWrite == newest.last = newest.greatest

(* I3: no lease ends before its TTL has passed since the client sent the   *)
(* request that granted or renewed it.                                     *)
NoEarlyExpiry == ~endedEarly

(* I4: a lease that is not renewed ends within one commit after it is due. *)
NoStuckLock == hold # None => LeaseTime <= hold.until + 1

Symmetry == Permutations(Client)
=============================================================================
