package holdfast

import (
	"bytes"
	"context"
	"errors"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptrace"
	"path"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"holdfast/internal/memory"
)

// bed is the nodes a, b and c of one cluster in memory, with faults that a test can inject. Its time is that of
// testing/synctest, which also fails a test if a goroutine remains after its clients are closed.
type bed struct {
	*testing.T
	table *memory.Table
	locks *Client

	mu    sync.Mutex
	fault fault
	sent  []sent
	log   strings.Builder
}

// sent is a request that has left a client.
type sent struct {
	*http.Request
	node, operation, body string
}

// fault answers a request. It can call pass to let the cluster execute it.
type fault func(request sent, pass func() (*http.Response, error)) (*http.Response, error)

func inBed(t *testing.T, test func(*bed)) {
	synctest.Test(t, func(t *testing.T) {
		b := &bed{T: t, table: memory.NewTable()}
		b.locks = b.newClient()
		test(b)
	})
}

func (b *bed) newClient() *Client {
	config := Config{Endpoints: []string{"http://a", "http://b", "http://c"}, Timeout: defaultTimeout,
		Logger: slog.New(slog.NewTextHandler(b, nil))}
	token, _ := newTokenSource("", "")
	c := newClient(settings{Config: config, token: token}, func(int, int) http.RoundTripper { return b })
	b.Cleanup(func() { c.Close() })
	return c
}

func (b *bed) RoundTrip(request *http.Request) (*http.Response, error) {
	var body []byte
	if request.Body != nil {
		body, _ = io.ReadAll(request.Body)
		request.Body = io.NopCloser(bytes.NewReader(body))
	}
	if trace := httptrace.ContextClientTrace(request.Context()); trace != nil {
		trace.GotConn(httptrace.GotConnInfo{})
	}
	s := sent{request, request.Host, path.Base(request.URL.Path), string(body)}
	b.mu.Lock()
	b.sent = append(b.sent, s)
	fault := b.fault
	b.mu.Unlock()
	if fault == nil {
		return b.table.RoundTrip(request)
	}
	return fault(s, func() (*http.Response, error) { return b.table.RoundTrip(request) })
}

func (b *bed) Write(line []byte) (int, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.log.Write(line)
}

func (b *bed) inject(f fault) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.fault = f
}

// injectIf applies a fault to some requests.
func (b *bed) injectIf(applies func(sent) bool, f fault) {
	b.inject(func(s sent, pass func() (*http.Response, error)) (*http.Response, error) {
		if applies(s) {
			return f(s, pass)
		}
		return pass()
	})
}

func is(operation string) func(sent) bool {
	return func(s sent) bool { return s.operation == operation }
}

func first(operation string) func(sent) bool {
	var once sync.Once
	return func(s sent) (isFirst bool) {
		if s.operation == operation {
			once.Do(func() { isFirst = true })
		}
		return isFirst
	}
}

func hang(s sent, _ func() (*http.Response, error)) (*http.Response, error) {
	<-s.Context().Done()
	return nil, s.Context().Err()
}

func dropReply(_ sent, pass func() (*http.Response, error)) (*http.Response, error) {
	pass()
	return nil, io.ErrUnexpectedEOF
}

func delayReply(delay time.Duration) fault {
	return func(_ sent, pass func() (*http.Response, error)) (*http.Response, error) {
		defer time.Sleep(delay)
		return pass()
	}
}

func reply(status int, body string) fault {
	return func(sent, func() (*http.Response, error)) (*http.Response, error) {
		return &http.Response{StatusCode: status, Body: io.NopCloser(strings.NewReader(body))}, nil
	}
}

func (b *bed) requests(operation string) (found []sent) {
	b.mu.Lock()
	defer b.mu.Unlock()
	for _, s := range b.sent {
		if s.operation == operation {
			found = append(found, s)
		}
	}
	return found
}

func (b *bed) lock(name string, opts ...Option) *Held {
	b.Helper()
	held, err := b.locks.Lock(b.Context(), name, opts...)
	expect(b, err, nil, "")
	return held
}

// wantCount checks the holders and waiters when all goroutines are blocked.
func (b *bed) wantCount(name string, holders, waiters int) {
	b.Helper()
	synctest.Wait()
	if h, w := b.table.Count(name); h != holders || w != waiters {
		b.Fatalf("%s has %d holders and %d waiters, want %d and %d", name, h, w, holders, waiters)
	}
}

func (b *bed) wantLog(text string, times int) {
	b.Helper()
	synctest.Wait()
	b.mu.Lock()
	defer b.mu.Unlock()
	if strings.Count(b.log.String(), text) != times {
		b.Fatalf("want %q %d times in the log:\n%s", text, times, &b.log)
	}
}

// wantLoss waits for the timer of a lock, without asking the lock for its state.
func (b *bed) wantLoss(ctx context.Context, after time.Duration, cause string) {
	b.Helper()
	start := time.Now()
	select {
	case <-ctx.Done():
	case <-time.After(time.Hour):
	}
	equal(b, time.Since(start), after)
	expect(b, context.Cause(ctx), ErrLost, cause)
}

func expect(t testing.TB, err, kind error, text string) {
	t.Helper()
	if !errors.Is(err, kind) || err != nil && !strings.Contains(err.Error(), text) {
		t.Fatalf("got %v, want %v with %q", err, kind, text)
	}
}

func equal[T comparable](t testing.TB, got, want T) {
	t.Helper()
	if got != want {
		t.Fatalf("got %v, want %v", got, want)
	}
}

func details(t testing.TB, err error) (e *Error) {
	t.Helper()
	if !errors.As(err, &e) {
		t.Fatalf("%v is no *Error", err)
	}
	return e
}

func failure[T any](_ T, err error) error { return err }

// inBackground starts a call, and returns a function that waits for its result.
func inBackground(call func() error) func() error {
	var result error
	done := make(chan struct{}) // the time of synctest passes during a wait for a channel, but not for a mutex
	go func() {
		defer close(done)
		result = call()
	}()
	return func() error {
		<-done
		return result
	}
}

func untilDone(ctx context.Context, _ *Held) error {
	<-ctx.Done()
	return ctx.Err()
}

type blockedWriter chan struct{}

func (w blockedWriter) Write(line []byte) (int, error) {
	<-w
	return len(line), nil
}

func blockedLogger(until chan struct{}) *slog.Logger {
	return slog.New(slog.NewTextHandler(blockedWriter(until), nil))
}
