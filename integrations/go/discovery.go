package holdfast

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"io"
	"maps"
	"net"
	"net/http"
	"sync"
	"time"

	"holdfast/internal/wire"
)

const (
	maxProof      = time.Second
	maxProofBytes = 1 << 20
)

// followCluster moves a route to the leader, and learns the members in the background.
func (n *nodes) followCluster(c call, node int, received wire.Answer) {
	leader := ""
	if received.Header != nil {
		leader = received.Header.LeaderID
	} else if c.path == statusPath {
		if named := n.members.namedIn(node, received.Status); named != nil {
			n.client.tasks.start(func() { n.learn(named) })
		}
	}
	c.route.node.CompareAndSwap(int32(node), int32(n.members.afterAnswer(node, leader)))
	if n.members.takesRefresh() {
		n.client.tasks.start(func() { n.refreshMembers(node) })
	}
}

func (n *nodes) refreshMembers(node int) {
	received, err := n.exchange(n.client.life, call{path: statusPath, route: &n.calls, attempt: maxAttempt}, node)
	if err != nil {
		return // the next call finds out whether that node has failed
	}
	status := received.answer.Status
	if status.Serving != nil && *status.Serving && status.ClusterID == n.cluster.id() {
		if named := n.members.namedIn(node, status); named != nil {
			n.learn(named)
		}
	}
}

func (n *nodes) learn(named map[string]string) {
	var mu sync.Mutex
	var asking sync.WaitGroup
	for id, address := range maps.Clone(named) {
		if address != "" && !n.members.trusts(id, address) {
			asking.Go(func() {
				if !n.isMember(id, address) {
					mu.Lock()
					defer mu.Unlock()
					named[id] = ""
				}
			})
		}
	}
	asking.Wait()
	n.members.use(named)
}

// isMember reports whether an address leads to a member of the own cluster. It asks without the access token.
func (n *nodes) isMember(id, address string) bool {
	if n.config.needsTLS && isExposed(address) {
		return false
	}
	ctx, cancel := context.WithTimeout(n.client.life, n.allowForDistance(maxProof))
	defer cancel()
	request, err := newRequest(ctx, address+"/livez", nil)
	if err != nil {
		return false
	}
	request.Close = true
	received, err := n.events.transport.RoundTrip(request)
	if err != nil {
		return false
	}
	node, cluster := readProof(received)
	return cluster != "" && cluster == n.cluster.id() && node == id
}

// foreignServer is the id of another cluster, which the server on a new connection has shown.
type foreignServer string

func (id foreignServer) Error() string {
	return "it belongs to another cluster, with the id " + string(id)
}

// checkServer fails unless the server on a new connection shows the id of the cluster. Without TLS, nothing else tells
// whether another server has taken the learned address of a member.
func (n *nodes) checkServer(ctx context.Context, connection net.Conn, address string) error {
	if !n.members.isLearned("http://"+address) || n.config.token.get() == "" {
		return nil
	}
	request, err := newRequest(ctx, "http://"+address+"/livez", nil)
	if err != nil {
		return err
	}
	if err := errors.Join(connection.SetDeadline(time.Now().Add(maxAttempt)), request.Write(connection)); err != nil {
		return err
	}
	received, err := http.ReadResponse(bufio.NewReader(connection), request)
	if err != nil {
		return err
	}
	if _, cluster := readProof(received); cluster == "" {
		return errors.New("the server there has not shown the id of the cluster")
	} else if cluster != n.cluster.id() {
		return foreignServer(cluster)
	}
	return connection.SetDeadline(time.Time{})
}

// readProof reads the page /livez to its end, and returns the ids that it shows.
func readProof(received *http.Response) (node, cluster string) {
	defer received.Body.Close()
	var page struct{ Node, ClusterID string }
	text, err := io.ReadAll(io.LimitReader(received.Body, maxProofBytes))
	if err != nil || received.StatusCode != http.StatusOK || json.Unmarshal(text, &page) != nil {
		return "", ""
	}
	return page.Node, page.ClusterID
}
