// Driver times locks from Go for "holdfast-bench features". Each line of input has a system, a feature, the callers and
// the seconds. The answer is the milliseconds for each lock. The build tag etcd chooses the client of etcd.
package main

import (
	"fmt"
	"log"
	"sync"
	"sync/atomic"
	"time"
)

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}

func main() {
	newCaller := connect()
	var system, feature string
	var callers int
	var seconds float64
	for {
		if _, err := fmt.Scanln(&system, &feature, &callers, &seconds); err != nil {
			return
		}
		steps := make([]func() error, callers)
		for i := range steps {
			name := fmt.Sprintf("go/%s/%d", feature, i)
			if feature != "lock" {
				name = "go/" + feature
			}
			steps[i] = newCaller(feature, name)
		}
		var count atomic.Int64
		var running sync.WaitGroup
		start := time.Now()
		for i := range steps {
			step := steps[i] // without modules, all turns of a loop share its variables
			running.Go(func() {
				for time.Since(start).Seconds() < seconds {
					must(count.Add(1), step())
				}
			})
		}
		running.Wait()
		fmt.Println(time.Since(start).Seconds() * 1000 / float64(count.Load()))
	}
}
