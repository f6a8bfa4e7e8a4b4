package memory

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"path"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode"

	"holdfast/internal/wire"
)

// The limits of a real cluster.
const (
	maxNameBytes  = 512
	maxLabelBytes = 256
	maxValueBytes = 4096
	maxNames      = 128
)

// RoundTrip executes a request of the client. It always answers, also if the context of the request has ended.
func (t *Table) RoundTrip(request *http.Request) (*http.Response, error) {
	var body wire.Request
	if request.Body != nil {
		defer request.Body.Close()
		if err := json.NewDecoder(request.Body).Decode(&body); err != nil {
			return nil, err
		}
	}
	query := request.URL.Query()
	if query.Has("name") {
		body.Name = query.Get("name")
		body.Token, _ = strconv.ParseInt(query.Get("token"), 10, 64)
	}
	operation := path.Base(request.URL.Path)
	if problem := check(operation, &body); problem != "" {
		return respond(http.StatusBadRequest, wire.Problem{Reason: "INVALID_FIELD", Detail: problem})
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	t.advance()
	var answer wire.Answer
	switch operation {
	case "node":
		answer.NodeID, answer.ClusterID, answer.Serving = "memory", "memory", true
	case "members":
	case "acquire":
		answer = t.acquire(request.Context(), &body)
	case "give-up":
		answer = t.giveUp(body.Tag.ID)
	case "release":
		answer = t.release(&body)
	case "renew":
		answer = t.renew(body.Holds)
	case "lock", "check":
		answer = t.read(body.Name, body.Token)
	case "events":
		from, _ := strconv.ParseInt(query.Get("fromIndex"), 10, 64)
		for t.index < from && t.await(request.Context(), time.Hour) {
		}
		return respond(http.StatusOK, map[string]string{"kind": "CHANGED"})
	default:
		return respond(http.StatusNotFound, wire.Problem{Reason: "NO_SUCH_PAGE", Detail: request.URL.Path})
	}
	answer.Header = &wire.Header{AppliedIndex: t.index, ClusterID: "memory"}
	return respond(http.StatusOK, answer)
}

func respond(status int, body any) (*http.Response, error) {
	text, err := json.Marshal(body)
	return &http.Response{StatusCode: status, Body: io.NopCloser(bytes.NewReader(text))}, err
}

func wants(body *wire.Request) (names []string, terms wire.Terms) {
	if body.Terms != nil {
		terms = *body.Terms
	}
	for _, want := range body.Wants {
		names, terms = append(names, want.Name), want.Terms
	}
	if names == nil {
		names = []string{body.Name}
	}
	return names, terms
}

func check(operation string, body *wire.Request) (problem string) {
	if !slices.Contains([]string{"acquire", "lock", "check"}, operation) {
		return ""
	}
	names, terms := wants(body)
	for _, name := range names {
		if name == "" || len(name) > maxNameBytes || strings.ContainsFunc(name, unicode.IsControl) {
			return fmt.Sprintf("name is %q; it must have 1 to %d bytes without control characters", name, maxNameBytes)
		}
	}
	switch {
	case len(names) > maxNames:
		return fmt.Sprintf("the request has %d names; the limit is %d", len(names), maxNames)
	case len(body.OwnerLabel) > maxLabelBytes:
		return fmt.Sprintf("the label has %d bytes; the limit is %d", len(body.OwnerLabel), maxLabelBytes)
	case strings.ContainsFunc(body.OwnerLabel, unicode.IsControl):
		return fmt.Sprintf("the label is %q; it must have no control characters", body.OwnerLabel)
	case operation == "check" && body.Token < 1:
		return fmt.Sprintf("the token is %d; it must be 1 or greater", body.Token)
	case len(terms.Value) > maxValueBytes:
		return fmt.Sprintf("the value has %d bytes; the limit is %d", len(terms.Value), maxValueBytes)
	}
	return ""
}

// await gives up the mutex until the table changes or a time has passed. It reports whether the context is still alive.
func (t *Table) await(ctx context.Context, limit time.Duration) bool {
	for _, e := range t.entries {
		end, _ := e.deadline()
		limit = min(limit, time.Until(end))
	}
	changed := t.changed
	t.mu.Unlock()
	select {
	case <-changed:
	case <-time.After(limit):
	case <-ctx.Done():
	}
	t.mu.Lock()
	t.advance()
	return ctx.Err() == nil
}

func after(millis int64) time.Time { return time.Now().Add(time.Duration(millis) * time.Millisecond) }

func (t *Table) acquire(ctx context.Context, body *wire.Request) wire.Answer {
	e := t.byTag[body.Tag.ID]
	if e == nil {
		e = t.add(body)
	}
	e.expires = after(body.TTLMillis)
	t.advance()
	for end := after(body.OpenMillis); e.result == nil && e.token == 0; {
		if time.Until(end) <= 0 || !t.await(ctx, time.Until(end)) {
			break
		}
		if e.token != 0 {
			return wire.Answer{Granted: e.grant()} // as a node does, also if the hold has ended before this goroutine runs
		}
	}
	switch {
	case e.result != nil:
		return *e.result
	case e.token != 0:
		return wire.Answer{Granted: e.grant()}
	}
	return wire.Answer{Waiting: t.held(e)}
}

func (t *Table) add(body *wire.Request) *entry {
	e := &entry{owner: body.Owner, label: body.OwnerLabel}
	e.names, e.terms = wants(body)
	t.byTag[body.Tag.ID] = e
	if body.WaitMillis > 0 {
		e.waitEnds = after(body.WaitMillis)
	}
	if refusal := t.otherKind(e); refusal != nil {
		e.result = &wire.Answer{NotGranted: refusal}
	} else if body.WaitMillis == 0 && t.blocker(e) != nil {
		e.result = &wire.Answer{NotGranted: t.held(e)}
	} else {
		t.entries = append(t.entries, e)
	}
	return e
}

func (t *Table) held(e *entry) *wire.Refusal {
	refusal := &wire.Refusal{Reason: "HELD"}
	for _, name := range e.names {
		if holders := t.holders(name); len(holders) > 0 {
			refusal.Holder = holders[0].hold(name)
			break
		}
	}
	return refusal
}

func (t *Table) giveUp(tag string) wire.Answer {
	e := t.byTag[tag]
	if e == nil {
		e = &entry{} // refuses the acquire if it arrives later
		t.byTag[tag] = e
	}
	if e.result == nil && e.token != 0 {
		return wire.Answer{Granted: e.grant()}
	}
	t.end(e, "GAVE_UP")
	t.advance()
	return wire.Answer{Ended: &wire.Ended{How: "GAVE_UP"}}
}

func (t *Table) find(owner string, token int64) *entry {
	for _, e := range t.entries {
		if e.owner == owner && e.token == token && !e.isDoomed {
			return e
		}
	}
	return nil
}

func (t *Table) release(body *wire.Request) wire.Answer {
	if t.byTag[body.Tag.ID] != nil {
		return wire.Answer{}
	}
	e := t.find(body.Owner, body.Token)
	if e == nil {
		return wire.Answer{NotHeld: &struct{}{}}
	}
	t.byTag[body.Tag.ID] = e
	t.end(e, "RELEASED")
	t.advance()
	return wire.Answer{}
}

func (t *Table) renew(holds []wire.Renewal) (answer wire.Answer) {
	for i, hold := range holds {
		e := t.find(hold.Owner, hold.Token)
		if e == nil {
			answer.GoneHolds = append(answer.GoneHolds, i)
			continue
		}
		e.expires = after(hold.TTLMillis)
		if notice := e.hold(hold.Name).Notice; notice != nil {
			answer.Revoking = append(answer.Revoking, wire.Revoking{Hold: i, Notice: *notice})
		}
	}
	return answer
}

func (t *Table) read(name string, token int64) wire.Answer {
	_, waiters := t.count(name)
	answer := wire.Answer{Lock: &wire.Lock{WaiterCount: waiters}}
	for _, e := range t.holders(name) {
		hold := e.hold(name)
		answer.Lock.Holders = append(answer.Lock.Holders, hold)
		if e.token == token {
			answer.Current = &hold
		}
	}
	return answer
}
