// Package wire has the JSON messages of the HTTP API, with the fields that the client uses. See docs/openapi.json.
package wire

// The modes of a lock.
const (
	Exclusive = "EXCLUSIVE"
	Shared    = "SHARED"
	Semaphore = "SEMAPHORE"
)

// Request is the body of each change. A request for one lock has Name, and one for several has Wants or Names.
type Request struct {
	Owner      string    `json:"owner,omitempty"`
	OwnerLabel string    `json:"ownerLabel,omitempty"`
	Name       string    `json:"name,omitempty"`
	Terms      *Terms    `json:"terms,omitempty"`
	Wants      []Want    `json:"wants,omitempty"`
	Names      []string  `json:"names,omitempty"`
	Tag        *Tag      `json:"tag,omitempty"`
	Token      int64     `json:"token,string,omitempty"`
	TTLMillis  int64     `json:"ttlMs,omitempty"`
	WaitMillis int64     `json:"waitMs,omitempty"`  // -1 has no limit
	OpenMillis int64     `json:"blockMs,omitempty"` // how long the node may delay its answer
	Holds      []Renewal `json:"holds,omitempty"`

	Traceparent string `json:"-"` // is sent as a header, because a node of 0.8.0 refuses an unknown field
}

type Want struct {
	Name  string `json:"name"`
	Terms Terms  `json:"terms"`
}

type Terms struct {
	Mode     string `json:"mode"`
	Value    string `json:"value,omitempty"`
	Permits  int    `json:"permits,omitempty"`
	Capacity int    `json:"capacity,omitempty"`
}

// Tag identifies a request, so that all its copies have one effect.
type Tag struct {
	ID       string `json:"id"`
	IssuedAt int64  `json:"issuedAt,string,omitempty"` // a lease time
}

type Renewal struct {
	Owner     string `json:"ownerId"`
	Name      string `json:"name"`
	Token     int64  `json:"token,string"`
	TTLMillis int64  `json:"ttlMs"`
}

// Answer is the body of a success, or the details of a refusal.
type Answer struct {
	Header *Header `json:"header,omitempty"`
	Status

	Granted    *Hold      `json:"granted,omitempty"`
	Waiting    *Refusal   `json:"waiting,omitempty"`
	NotGranted *Refusal   `json:"notGranted,omitempty"`
	Ended      *Ended     `json:"ended,omitempty"`
	NotHeld    *struct{}  `json:"notHeld,omitempty"`
	GoneHolds  []int      `json:"goneHolds,omitempty"`
	Revoking   []Revoking `json:"revoking,omitempty"`
	Current    *Hold      `json:"current,omitempty"`
	Lock       *Lock      `json:"lock,omitempty"`

	HolderTraceparent string `json:"holderTraceparent,omitempty"`
}

// Status describes a node. Its answer must not be read as an Answer, because its field "waiting" has another type.
type Status struct {
	NodeID    string `json:"nodeId,omitempty"`
	ClusterID string `json:"clusterId,omitempty"`
	LeaseTime int64  `json:"leaseTime,string,omitempty"`
	Serving   bool   `json:"serving,omitempty"`
	Epoch     int64  `json:"epoch,string,omitempty"`

	LeaderID string                     `json:"leaderId,omitempty"`
	Members  []Member                   `json:"members,omitempty"`
	Troubles []struct{ Message string } `json:"troubles,omitempty"`
}

type Member struct {
	NodeID   string `json:"nodeId"`
	Endpoint string `json:"endpoint"` // of its client port
	HTTPPort int    `json:"httpPort"` // 0 if it is not known
}

type Header struct {
	AppliedIndex int64  `json:"appliedIndex,string"`
	LeaseTime    int64  `json:"leaseTime,string"`
	ClusterID    string `json:"clusterId"`
	LeaderID     string `json:"nodeId"`
}

// Hold is one grant. The grant of several locks has only Token and Holds.
type Hold struct {
	Name       string  `json:"name"`
	Token      int64   `json:"token,string"`
	OwnerLabel string  `json:"ownerLabel"`
	Terms      Terms   `json:"terms"`
	Notice     *Notice `json:"notice,omitempty"`
	Holds      []Hold  `json:"holds,omitempty"`
}

type Notice struct {
	RemainingMillis int64  `json:"remainingMs,string"`
	Reason          string `json:"reason"`
	By              string `json:"by"`
}

type Refusal struct {
	Reason   string `json:"reason"`
	Name     string `json:"name"`
	Capacity int    `json:"capacity"`
	Holder   Hold   `json:"holder"`
}

type Ended struct {
	How string `json:"how"`
}

type Revoking struct {
	Hold   int    `json:"hold"` // its position in the request
	Notice Notice `json:"notice"`
}

type Lock struct {
	Holders     []Hold `json:"holders"`
	WaiterCount int    `json:"waiterCount"`
}

// Problem is the body of an error. That of a proxy has no Reason.
type Problem struct {
	Reason          string `json:"reason"`
	Detail          string `json:"detail"`
	MayHaveHappened bool   `json:"mayHaveHappened"`

	// Answer is set for a refusal of the lock model.
	Answer *Answer `json:"answer"`
}
