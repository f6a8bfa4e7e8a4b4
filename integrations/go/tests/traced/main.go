// A service for TelemetryIT, which describes its commands.
package main

import (
	"context"
	"fmt"
	"log"
	"os"
	"slices"
	"time"

	"go.opentelemetry.io/otel"
	"go.opentelemetry.io/otel/sdk/metric"
	"go.opentelemetry.io/otel/sdk/trace"

	"holdfast"
	"holdfast/otelholdfast"
)

type counter struct{ spans int }

func (c *counter) ExportSpans(_ context.Context, spans []trace.ReadOnlySpan) error {
	c.spans += len(spans)
	return nil
}

func (c *counter) Shutdown(context.Context) error { return nil }

func main() {
	ctx, exported := context.Background(), &counter{}
	traces := trace.NewTracerProvider(trace.WithBatcher(exported))
	if os.Getenv("TRACED") != "" {
		otel.SetTracerProvider(traces)
		otel.SetMeterProvider(metric.NewMeterProvider(metric.WithReader(metric.NewManualReader())))
		otelholdfast.Enable()
	}
	locks, err := holdfast.New(holdfast.Config{Timeout: time.Minute})
	if err != nil {
		log.Fatal(err)
	}
	for count := 0; ; {
		if _, err := fmt.Scanf("time %d\n", &count); err != nil {
			return
		}
		times := make([]time.Duration, count)
		for i := range times {
			start := time.Now()
			if err := locks.WithLock(ctx, "shop/timed", func(context.Context, *holdfast.Held) error { return nil }); err != nil {
				log.Fatal(err)
			}
			times[i] = time.Since(start)
		}
		slices.Sort(times)
		traces.ForceFlush(ctx)
		fmt.Println(times[count/2].Microseconds(), exported.spans)
		exported.spans = 0
	}
}
