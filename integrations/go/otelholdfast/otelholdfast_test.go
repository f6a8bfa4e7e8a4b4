package otelholdfast_test

import (
	"errors"
	"maps"
	"strings"
	"testing"
	"time"

	"go.opentelemetry.io/otel/codes"
	"go.opentelemetry.io/otel/sdk/metric"
	"go.opentelemetry.io/otel/sdk/metric/metricdata"
	"go.opentelemetry.io/otel/sdk/trace"
	"go.opentelemetry.io/otel/sdk/trace/tracetest"

	"holdfast"
	"holdfast/holdfasttest"
	"holdfast/internal/hook"
	"holdfast/otelholdfast"
)

type telemetry struct {
	recorder *tracetest.SpanRecorder
	reader   *metric.ManualReader
}

func enable() telemetry {
	it := telemetry{tracetest.NewSpanRecorder(), metric.NewManualReader()}
	otelholdfast.EnableWith(trace.NewTracerProvider(trace.WithSpanProcessor(it.recorder)),
		metric.NewMeterProvider(metric.WithReader(it.reader)))
	return it
}

func (it telemetry) spans(name string) (found []trace.ReadOnlySpan) {
	for _, span := range it.recorder.Ended() {
		if span.Name() == "holdfast "+name {
			found = append(found, span)
		}
	}
	return found
}

// checkMetrics compares the count of each series, by its name and the values of its labels.
func (it telemetry) checkMetrics(t *testing.T, want map[string]int64) {
	var all metricdata.ResourceMetrics
	it.reader.Collect(t.Context(), &all)
	got := map[string]int64{}
	for _, m := range all.ScopeMetrics[0].Metrics {
		name := strings.TrimPrefix(m.Name, "holdfast.client.")
		switch data := m.Data.(type) {
		case metricdata.Sum[int64]:
			got[name] = data.DataPoints[0].Value
		case metricdata.Histogram[float64]:
			for _, point := range data.DataPoints {
				series := name
				for _, label := range point.Attributes.ToSlice() {
					series += " " + label.Value.Emit()
				}
				got[series] = int64(point.Count)
			}
		}
	}
	if !maps.Equal(got, want) {
		t.Errorf("got the metrics %v, want %v", got, want)
	}
}

func TestAWaiterLinksToItsHolder(t *testing.T) {
	seen, node, long := enable(), holdfasttest.StartNode(t), holdfast.TTL(time.Hour)
	locks := node.NewClient()
	held, err := locks.Lock(t.Context(), "orders", long)
	if err != nil {
		t.Fatal(err)
	}
	for _, wait := range []holdfast.Option{holdfast.NoWait(), holdfast.MaxWait(time.Second)} {
		_, err := node.NewClient().LockAll(t.Context(), []string{"free", "orders"}, long, wait)
		if !errors.Is(err, holdfast.ErrNotAcquired) {
			t.Fatal(err)
		}
	}
	held.Release()

	asked := seen.spans("acquire")
	for _, span := range asked[1:] {
		if links := span.Links(); len(links) != 1 || links[0].SpanContext.SpanID() != asked[0].SpanContext().SpanID() {
			t.Errorf("got the links %v", links)
		}
	}
	seen.checkMetrics(t, map[string]int64{
		"acquire granted": 1, "acquire held": 1, "acquire timed_out": 1, "held": 1, "holds": 0})
}

func TestALossAndARefusalAreErrors(t *testing.T) {
	seen, cluster := enable(), holdfasttest.NewCluster()
	locks := cluster.NewClient()
	held, _ := locks.Lock(t.Context(), "orders")
	cluster.Expire("orders")
	held.Release()
	locks.Close()
	(*hook.Observing.Load()).Refused(t.Context(), "orders", 5, 7)

	for _, name := range []string{"hold", "refusal"} {
		if spans := seen.spans(name); len(spans) != 1 || spans[0].Status().Code != codes.Error {
			t.Errorf("got the spans %v for the %s", spans, name)
		}
	}
	seen.checkMetrics(t, map[string]int64{"acquire granted": 1, "held": 1, "holds": 0, "lost": 1, "refused": 1})
}
