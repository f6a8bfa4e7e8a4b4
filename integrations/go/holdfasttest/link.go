package holdfasttest

import (
	"context"
	"errors"
	"net/http"
	"sync"

	"holdfast/internal/memory"
)

var errCutOff = errors.New("the test has cut off this client")

// link is the network between one client and the cluster.
type link struct {
	*memory.Table
	mu  sync.Mutex
	up  context.Context // ends when the link is cut
	end context.CancelFunc
}

func newLink(table *memory.Table) *link {
	l := &link{Table: table}
	l.up, l.end = context.WithCancel(context.Background())
	return l
}

func (l *link) cut() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.end()
}

func (l *link) repair() {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.up.Err() != nil {
		l.up, l.end = context.WithCancel(context.Background())
	}
}

func (l *link) RoundTrip(request *http.Request) (*http.Response, error) {
	l.mu.Lock()
	up := l.up
	l.mu.Unlock()
	if up.Err() != nil {
		return nil, errCutOff
	}
	ctx, cancel := context.WithCancel(request.Context())
	defer cancel()
	defer context.AfterFunc(up, cancel)()
	response, err := l.Table.RoundTrip(request.WithContext(ctx))
	if up.Err() != nil {
		return nil, errCutOff
	}
	return response, err
}
