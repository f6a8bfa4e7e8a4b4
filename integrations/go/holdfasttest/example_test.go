package holdfasttest_test

import (
	"context"
	"fmt"

	"holdfast"
	"holdfast/holdfasttest"
)

func ExampleCluster_Expire() {
	ctx := context.Background()
	// docs:begin expire
	cluster := holdfasttest.NewCluster()
	locks := cluster.NewClient()
	defer locks.Close()

	err := locks.WithLock(ctx, "orders/42", func(ctx context.Context, _ *holdfast.Held) error {
		cluster.Expire("orders/42")
		return context.Cause(ctx)
	})
	// docs:end

	fmt.Println(err)
	// Output: holdfast: orders/42 was lost: the cluster has ended it
}
