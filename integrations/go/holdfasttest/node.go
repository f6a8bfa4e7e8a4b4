package holdfasttest

import (
	"fmt"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"holdfast"
	"holdfast/internal/hook"
)

const (
	maxStarts    = 5 // another process can take a port that was free
	maxStartTime = 2 * time.Minute

	nodeConfig = `cluster: test
node: n1
data: data
members:
  - { id: n1, client: '%s', raft: '%s' }
bind:
  http: '%s'
`
)

// Node is a real cluster of one node, in a process of its own.
type Node struct {
	// Endpoint is its HTTP port, for holdfast.Config.Endpoints or HOLDFAST_HTTP_ENDPOINTS.
	Endpoint string
	// ClientEndpoint is its client port, for HOLDFAST_ENDPOINTS.
	ClientEndpoint string

	t testing.TB
}

// StartNode starts the program "holdfast" from the PATH on free ports, and returns when it grants locks. The end of the
// test stops the node and deletes its data.
func StartNode(t testing.TB) *Node {
	t.Helper()
	for starts := 1; ; starts++ {
		node, err := startNode(t)
		if err == nil {
			return node
		}
		if starts == maxStarts || !strings.Contains(err.Error(), "in use") {
			t.Fatalf("holdfasttest: %v", err)
		}
	}
}

// NewClient returns a new client of this node, which ignores the environment. The end of the test closes it.
func (n *Node) NewClient() *holdfast.Client {
	client := hook.NewPlainClient(n.Endpoint).(*holdfast.Client)
	n.t.Cleanup(func() { client.Close() })
	return client
}

func startNode(t testing.TB) (*Node, error) {
	ports, err := freeAddresses(3)
	if err != nil {
		return nil, err
	}
	folder := t.TempDir()
	config, logFile := filepath.Join(folder, "n1.yaml"), filepath.Join(folder, "node.log")
	if err := os.WriteFile(config, fmt.Appendf(nil, nodeConfig, ports[0], ports[1], ports[2]), 0o600); err != nil {
		return nil, err
	}
	log, err := os.Create(logFile)
	if err != nil {
		return nil, err
	}
	defer log.Close()
	command := exec.Command("holdfast", "server", "--config", config)
	command.Stdout, command.Stderr = log, log
	if err := command.Start(); err != nil {
		return nil, fmt.Errorf("cannot start a node: %w; install the program holdfast", err)
	}
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		command.Wait()
	}()
	t.Cleanup(func() {
		command.Process.Kill() // its data is deleted anyway
		<-ended
	})
	node := &Node{Endpoint: "http://" + ports[2], ClientEndpoint: ports[0], t: t}
	if problem := node.awaitReady(ended); problem != "" {
		output, _ := os.ReadFile(logFile)
		return nil, fmt.Errorf("the node %s; its output is:\n%s", problem, output)
	}
	return node, nil
}

func (n *Node) awaitReady(ended <-chan struct{}) (problem string) {
	client := http.Client{Timeout: time.Second, Transport: &http.Transport{DisableKeepAlives: true}}
	for end := time.Now().Add(maxStartTime); time.Now().Before(end); {
		if response, err := client.Get(n.Endpoint + "/readyz"); err == nil {
			if response.Body.Close(); response.StatusCode == http.StatusOK {
				return ""
			}
		}
		select {
		case <-ended:
			return "has ended"
		case <-time.After(50 * time.Millisecond):
		}
	}
	return fmt.Sprint("is not ready after ", maxStartTime)
}

func freeAddresses(count int) (addresses []string, _ error) {
	for range count {
		listener, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			return nil, err
		}
		defer listener.Close()
		addresses = append(addresses, listener.Addr().String())
	}
	return addresses, nil
}
