package tests

import (
	"errors"
	"net/http"
	"testing"
	"time"

	"holdfast"
	"holdfast/holdfasttest"
)

func TestNodeGrantsLocksAndEndsWithItsTest(t *testing.T) {
	t.Setenv("HOLDFAST_TLS_CA", "/of/production.pem")
	var endpoint string
	t.Run("with a node", func(t *testing.T) {
		node := holdfasttest.StartNode(t)
		endpoint = node.Endpoint
		if _, err := node.NewClient().Lock(t.Context(), "orders", holdfast.TTL(time.Hour)); err != nil {
			t.Fatal(err)
		}
		if _, err := node.NewClient().Lock(t.Context(), "orders", holdfast.NoWait()); !errors.Is(err, holdfast.ErrNotAcquired) {
			t.Errorf("the second client got %v", err)
		}
	})
	if response, err := http.Get(endpoint + "/readyz"); err == nil {
		response.Body.Close()
		t.Error("the node still runs")
	}
}
