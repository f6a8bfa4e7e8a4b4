package holdfast

import (
	"net/http"

	"holdfast/internal/hook"
	"holdfast/internal/wire"
)

func init() {
	hook.NewClient = newClientInMemory
	hook.NewPlainClient = func(endpoint string) any { return newClient(plainSettings(endpoint), nil) }
	hook.IsShared = func(held any) bool {
		h, ok := held.(*Held)
		return ok && h.request.terms.Mode != wire.Exclusive
	}
}

func plainSettings(endpoint string) settings {
	token, _ := newTokenSource("", "")
	return settings{Config: Config{Endpoints: []string{endpoint}, Timeout: defaultTimeout}, token: token}
}

// newClientInMemory also checks each new lock, because a test can end it between its grant and its registration.
func newClientInMemory(cluster hook.Cluster) (client any, checkAll func()) {
	c := newClient(plainSettings("memory:"), func(int, int) http.RoundTripper { return cluster })
	c.afterGrant = func(h *Held) { h.updateFrom(cluster) }
	return c, func() {
		for h := range c.holds.snapshot() {
			h.updateFrom(cluster)
		}
	}
}

// updateFrom applies a loss or a revocation that a cluster in memory reports. It never lengthens the hold.
func (h *Held) updateFrom(cluster hook.Cluster) {
	asked := now()
	isHeld, notice := cluster.State(h.request.owner, h.token)
	if !isHeld {
		h.lose(h.lost("the cluster has ended it"))
	} else if notice != nil {
		notice.RemainingMillis = min(notice.RemainingMillis, h.Remaining().Milliseconds())
		h.extend(asked, notice)
	}
}
