//go:build etcd

package main

import (
	"context"
	"os"
	"strings"

	"go.etcd.io/etcd/clientv3"
	"go.etcd.io/etcd/clientv3/concurrency"
)

// connect uses Debian's sources of etcd, which are built without modules. Each caller has a session.
func connect() func(feature, name string) func() error {
	client := must(clientv3.New(clientv3.Config{Endpoints: strings.Split(os.Getenv("ETCDCTL_ENDPOINTS"), ",")}))
	return func(_, name string) func() error {
		mutex := concurrency.NewMutex(must(concurrency.NewSession(client)), name)
		return func() error {
			if err := mutex.Lock(context.Background()); err != nil {
				return err
			}
			return mutex.Unlock(context.Background())
		}
	}
}
