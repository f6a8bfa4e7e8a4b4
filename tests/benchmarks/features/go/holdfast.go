//go:build !etcd

package main

import (
	"context"
	"fmt"

	"holdfast"
)

func connect() func(feature, name string) func() error {
	locks := must(holdfast.New(holdfast.Config{}))
	work := func(context.Context, *holdfast.Held) error { return nil }
	return func(feature, name string) func() error {
		switch feature {
		case "shared":
			return func() error { return locks.WithLock(context.Background(), name, work, holdfast.Shared()) }
		case "set":
			names := make([]string, 50)
			for i := range names {
				names[i] = fmt.Sprintf("%s/%d", name, i)
			}
			return func() error { return locks.WithLockAll(context.Background(), names, work) }
		}
		return func() error { return locks.WithLock(context.Background(), name, work) }
	}
}
