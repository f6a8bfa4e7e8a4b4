package holdfast

import "sync"

// tasks counts the calls and goroutines of a client, so that Close can wait for them. Unlike with a sync.WaitGroup, a
// task may begin at any time.
type tasks struct {
	mu      sync.Mutex
	running int
	idle    chan struct{} // is closed when the last one ends
}

func (t *tasks) begin() {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.running++; t.running == 1 {
		t.idle = make(chan struct{})
	}
}

func (t *tasks) end() {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.running--; t.running == 0 {
		close(t.idle)
	}
}

func (t *tasks) start(task func()) {
	t.begin()
	go func() {
		defer t.end()
		task()
	}()
}

func (t *tasks) wait() {
	t.mu.Lock()
	idle := t.idle
	t.mu.Unlock()
	if idle != nil {
		<-idle
	}
}
