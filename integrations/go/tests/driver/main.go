// Driver runs one command from each line of its input, and prints one line for each. ClientScenariosIT, ClientCrowdIT,
// ClientDeadlinesIT and GoClientIT list the commands.
package main

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"fmt"
	"log"
	"os"
	"os/signal"
	"strconv"
	"strings"
	"sync"
	"time"

	"holdfast"
	"holdfast/guard"
	"tests/database"
)

type driver struct {
	locks  *holdfast.Client
	held   map[string]*holdfast.Held
	waits  map[string]*wait
	rushes map[string]func() []*holdfast.Held
	blocks map[string]func() error
}

type wait struct {
	cancel context.CancelFunc
	result func() (*holdfast.Held, error)
}

var ctx = context.Background()

func main() {
	locks, err := holdfast.New(holdfast.Config{Timeout: seconds(cmp.Or(os.Getenv("TIMEOUT"), "60"))})
	if err != nil {
		log.Fatal(err)
	}
	defer locks.Close()
	interrupts := make(chan os.Signal, 1)
	signal.Notify(interrupts, os.Interrupt)
	go func() {
		<-interrupts
		locks.Close()
		os.Exit(130)
	}()
	d := &driver{locks, map[string]*holdfast.Held{}, map[string]*wait{}, map[string]func() []*holdfast.Held{},
		map[string]func() error{}}
	for lines := bufio.NewScanner(os.Stdin); lines.Scan(); {
		words := append(strings.Split(lines.Text(), " "), "", "", "")
		result, err := d.run(words[0], words[1], words[2:])
		if err != nil {
			result = describe(err)
		}
		fmt.Println(result)
	}
}

// describe gives errors the names that the other clients have.
func describe(err error) string {
	if errors.Is(err, guard.ErrStale) {
		return "StaleToken false: " + err.Error()
	}
	var details *holdfast.Error
	if !errors.As(err, &details) {
		return "failed: " + err.Error()
	}
	name := "HoldfastError"
	for kind, title := range map[error]string{holdfast.ErrNotAcquired: "NotAcquired", holdfast.ErrLost: "LockLost",
		holdfast.ErrUnavailable: "Unavailable", holdfast.ErrDenied: "Denied", holdfast.ErrInvalid: "InvalidArgument"} {
		if errors.Is(err, kind) {
			name = title
		}
	}
	return fmt.Sprintf("%s %t: %s", name, details.MayHaveHappened, details.Message)
}

func seconds(text string) time.Duration {
	duration, _ := time.ParseDuration(text + "s")
	return duration
}

func number(text string) int {
	value, _ := strconv.Atoi(text)
	return value
}

// options appends those of a command to its defaults.
func options(words []string, more ...holdfast.Option) []holdfast.Option {
	permits, capacity := 1, 0
	for _, word := range words {
		switch key, value, _ := strings.Cut(word, "="); key {
		case "ttl":
			more = append(more, holdfast.TTL(seconds(value)))
		case "wait":
			more = append(more, holdfast.MaxWait(seconds(value)))
		case "max_hold":
			more = append(more, holdfast.MaxHold(seconds(value)))
		case "progress_within":
			more = append(more, holdfast.ProgressWithin(seconds(value)))
		case "shared":
			more = append(more, holdfast.Shared())
		case "permits":
			permits = number(value)
		case "capacity":
			capacity = number(value)
		}
	}
	if capacity > 0 {
		more = append(more, holdfast.Semaphore(permits, capacity))
	}
	return more
}

// run has the commands that take or read a lock.
func (d *driver) run(verb, name string, words []string) (any, error) {
	keep := func(held *holdfast.Held, err error) (any, error) {
		if err != nil {
			return nil, err
		}
		d.held[name] = held
		return held.Token(), nil
	}
	switch verb {
	case "lock":
		return keep(d.locks.Lock(ctx, name, options(words)...))
	case "lock-all":
		return keep(d.locks.LockAll(ctx, []string{name, words[0]}, options(words)...))
	case "try":
		held, err := d.locks.Lock(ctx, name, options(words, holdfast.NoWait())...)
		if errors.Is(err, holdfast.ErrNotAcquired) {
			return "none", nil
		}
		return keep(held, err)
	case "within":
		limited, cancel := context.WithTimeout(ctx, time.Duration(number(words[0]))*time.Millisecond)
		defer cancel()
		err := d.locks.WithLock(limited, name, func(context.Context, *holdfast.Held) error { return nil }, options(words)...)
		if errors.Is(err, context.DeadlineExceeded) {
			return "Deadline: " + err.Error(), nil
		}
		return "ok", err
	case "elect":
		return keep(d.begin(name, func(work work) error { return d.locks.Lead(ctx, name, words[0], work) }))
	case "begin":
		_, err := keep(d.begin(name, func(work work) error {
			return d.locks.WithLock(ctx, name, work, options(words, holdfast.TTL(10*time.Minute))...)
		}))
		return "ok", err
	case "leader":
		leader, err := d.locks.Leader(ctx, name)
		if leader == (holdfast.Leader{}) {
			return "none", err
		}
		return fmt.Sprint(leader.Value, " ", leader.Token), err
	case "check":
		return d.locks.IsCurrent(ctx, name, int64(number(words[0])))
	case "queue":
		waiting, cancel := context.WithCancel(ctx)
		d.waits[name] = &wait{cancel, sync.OnceValues(func() (*holdfast.Held, error) {
			return d.locks.Lock(waiting, name, options(words)...)
		})}
		go d.waits[name].result()
		return "ok", nil
	case "granted":
		return keep(d.waits[name].result())
	case "cancel":
		d.waits[name].cancel()
		if held, err := d.waits[name].result(); !errors.Is(err, context.Canceled) {
			return keep(held, err)
		}
		return "ok", nil
	case "count":
		return "ok", d.count(name, words[0], number(words[1]))
	case "fail":
		return nil, d.locks.WithLock(ctx, name, func(context.Context, *holdfast.Held) error { return errors.New(name) },
			holdfast.TTL(10*time.Minute))
	case "close":
		return "ok", d.locks.Close()
	case "crowd", "burst", "rush", "rush-end", "many", "all-held":
		return d.runMany(verb, name, number(words[0]), words)
	}
	return d.runWithHeld(verb, name, words)
}

func (d *driver) runWithHeld(verb, name string, words []string) (any, error) {
	held := d.held[name]
	switch verb {
	case "held":
		return held.Context().Err() == nil, nil
	case "cause":
		return context.Cause(held.Context()), nil
	case "remaining":
		return held.Remaining().Milliseconds(), nil
	case "await-loss":
		<-held.Context().Done()
	case "await-notice":
		<-held.Revoking()
		reason, _ := held.Revocation()
		return reason, nil
	case "release", "end":
		if end := d.blocks[name]; end != nil {
			delete(d.blocks, name)
			return "ok", end()
		}
		return "ok", held.Release()
	case "work":
		for end := time.Now().Add(seconds(words[0])); time.Now().Before(end); time.Sleep(50 * time.Millisecond) {
			held.ReportProgress()
		}
		return held.Err() == nil, nil
	case "block":
		time.Sleep(seconds(words[0]))
		return held.Err() == nil, nil
	case "write":
		db, dialect, err := database.Open(words[0])
		if err != nil {
			return nil, err
		}
		defer db.Close()
		// With the bare token, the write reaches the database.
		orders := guard.Table{Dialect: dialect, Name: "orders"}
		return "ok", orders.Overwrite(ctx, db, guard.BareToken(held.Token()), guard.Where{"id": words[1]}, guard.Set{"state": "go"})
	case "on-loss":
		context.AfterFunc(held.Context(), func() { os.WriteFile(words[0], nil, 0o600) })
	case "hang-on-loss":
		context.AfterFunc(held.Context(), func() { select {} })
	default:
		return nil, errors.New("unknown command " + verb)
	}
	return "ok", nil
}

// runMany has the commands for many locks, whose names are a prefix and a number.
func (d *driver) runMany(verb, prefix string, count int, words []string) (any, error) {
	name := func(i int) string { return fmt.Sprint(prefix, "/", i) }
	switch verb {
	case "crowd":
		together(count, func(i int) (*holdfast.Held, error) { return d.locks.Lock(ctx, name(i), holdfast.TTL(time.Minute)) })
	case "burst":
		lease := func(i int) (int64, error) { return d.locks.TryLease(ctx, name(i), 10*time.Minute) }
		return len(together(count, lease)()), nil
	case "rush":
		d.rushes[prefix] = together(count, func(i int) (*holdfast.Held, error) {
			return d.locks.Lock(ctx, name(i), options(words, holdfast.NoWait())...)
		})
	case "rush-end":
		granted, lost := d.rushes[prefix](), 0
		for _, held := range granted {
			if held.Err() != nil {
				lost++
			}
		}
		return fmt.Sprint(len(granted), " ", lost), nil
	case "many":
		for i := range count {
			if _, err := d.run("lock", name(i), words); err != nil {
				return nil, err
			}
		}
	case "all-held":
		for name, held := range d.held {
			if strings.HasPrefix(name, prefix) && held.Err() == nil {
				count++
			}
		}
		return count, nil
	}
	return "ok", nil
}

// together starts a goroutine for each call. Its result waits for all, and returns the values of the successful ones.
func together[T any](count int, call func(int) (T, error)) func() []T {
	var calls sync.WaitGroup
	var mu sync.Mutex
	var results []T
	for i := range count {
		calls.Go(func() {
			if result, err := call(i); err == nil {
				mu.Lock()
				defer mu.Unlock()
				results = append(results, result)
			}
		})
	}
	return func() []T {
		calls.Wait()
		return results
	}
}

type work = func(context.Context, *holdfast.Held) error

// begin returns when the work of a call has begun. The work continues until the command "end".
func (d *driver) begin(name string, call func(work) error) (*holdfast.Held, error) {
	begun, end, result := make(chan *holdfast.Held, 1), make(chan struct{}), make(chan error, 1)
	go func() {
		result <- call(func(_ context.Context, held *holdfast.Held) error {
			begun <- held
			<-end
			return nil
		})
	}()
	select {
	case held := <-begun:
		d.blocks[name] = func() error {
			close(end)
			return <-result
		}
		return held, nil
	case err := <-result:
		return nil, err
	}
}

// count increments the number in a file, so that holders that overlap lose an increment.
func (d *driver) count(name, file string, times int) error {
	for range times {
		err := d.locks.WithLock(ctx, name, func(context.Context, *holdfast.Held) error {
			text, err := os.ReadFile(file)
			if err != nil {
				return err
			}
			time.Sleep(2 * time.Millisecond)
			return os.WriteFile(file, []byte(strconv.Itoa(number(string(text))+1)), 0o600)
		}, holdfast.TTL(time.Minute))
		if err != nil {
			return err
		}
	}
	return nil
}
