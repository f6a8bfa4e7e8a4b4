// Package otelholdfast traces and measures the clients and guards of Holdfast with OpenTelemetry.
//
// See docs/developers/telemetry.md for the spans and metrics.
package otelholdfast

import (
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"go.opentelemetry.io/otel"
	"go.opentelemetry.io/otel/attribute"
	"go.opentelemetry.io/otel/codes"
	"go.opentelemetry.io/otel/metric"
	"go.opentelemetry.io/otel/propagation"
	"go.opentelemetry.io/otel/trace"

	"holdfast/internal/hook"
)

const (
	scope    = "io.holdfast.client"
	maxLinks = 32

	lockKey   = attribute.Key("holdfast.lock")
	tokenKey  = attribute.Key("holdfast.token")
	resultKey = attribute.Key("holdfast.result")
)

// Enable traces and measures all clients and guards of this process with the global providers.
func Enable() { EnableWith(otel.GetTracerProvider(), otel.GetMeterProvider()) }

// EnableWith is like [Enable], but uses the given providers.
func EnableWith(traces trace.TracerProvider, metrics metric.MeterProvider) {
	meter := metrics.Meter(scope)
	seconds := func(name, description string) (metric.Float64Histogram, error) {
		return meter.Float64Histogram(name, metric.WithUnit("s"), metric.WithDescription(description),
			metric.WithExplicitBucketBoundaries(0.001, 0.005, 0.01, 0.05, 0.1, 0.5, 1, 5, 10, 60, 300, 3600))
	}
	o := &observer{tracer: traces.Tracer(scope)}
	var errs [5]error
	o.waits, errs[0] = seconds("holdfast.client.acquire", "Requests for locks, including the wait")
	o.holdTimes, errs[1] = seconds("holdfast.client.held", "How long locks were held")
	o.holds, errs[2] = meter.Int64UpDownCounter("holdfast.client.holds", metric.WithDescription("Locks that are held now"))
	o.losses, errs[3] = meter.Int64Counter("holdfast.client.lost", metric.WithDescription("Locks that were lost"))
	o.refusals, errs[4] = meter.Int64Counter("holdfast.client.refused",
		metric.WithDescription("Writes that a guard has refused"))
	if err := errors.Join(errs[:]...); err != nil {
		otel.Handle(err)
		return
	}
	var installed hook.Observer = o
	hook.Observing.Store(&installed)
}

type observer struct {
	tracer           trace.Tracer
	waits, holdTimes metric.Float64Histogram
	holds            metric.Int64UpDownCounter
	losses, refusals metric.Int64Counter
}

func (o *observer) BeginWait(ctx context.Context, names []string) hook.Wait {
	ctx, span := o.tracer.Start(ctx, "holdfast acquire", trace.WithSpanKind(trace.SpanKindClient),
		trace.WithAttributes(lockKey.StringSlice(names)))
	return &wait{observer: o, ctx: context.WithoutCancel(ctx), span: span, start: time.Now()}
}

func (o *observer) BeginHold(ctx context.Context, names []string, token int64) func(error) {
	ctx, span := o.tracer.Start(context.WithoutCancel(ctx), "holdfast hold",
		trace.WithAttributes(lockKey.StringSlice(names), tokenKey.Int64(token)))
	start := time.Now()
	o.holds.Add(ctx, 1)
	return func(loss error) {
		result := "released"
		if loss != nil {
			result = "lost"
			span.SetStatus(codes.Error, loss.Error())
			o.losses.Add(ctx, 1)
		}
		o.holds.Add(ctx, -1)
		o.holdTimes.Record(ctx, time.Since(start).Seconds())
		span.SetAttributes(resultKey.String(result))
		span.End()
	}
}

func (o *observer) Refused(ctx context.Context, resource string, token, newest int64) {
	ctx, span := o.tracer.Start(context.WithoutCancel(ctx), "holdfast refusal", trace.WithAttributes(
		attribute.String("holdfast.resource", resource), tokenKey.Int64(token),
		attribute.Int64("holdfast.newest_token", newest)))
	span.SetStatus(codes.Error, "stale token")
	span.End()
	o.refusals.Add(ctx, 1)
}

// wait is the span of one request for a lock.
type wait struct {
	*observer
	ctx    context.Context
	span   trace.Span
	start  time.Time
	linked []string
}

func (w *wait) Traceparent() string {
	own := w.span.SpanContext()
	if !w.span.IsRecording() || !own.IsSampled() {
		return ""
	}
	return "00-" + own.TraceID().String() + "-" + own.SpanID().String() + "-01"
}

func (w *wait) MetHolder(traceparent string) {
	if len(w.linked) < maxLinks && !slices.Contains(w.linked, traceparent) {
		w.linked = append(w.linked, traceparent)
		holder := propagation.TraceContext{}.Extract(context.Background(), propagation.MapCarrier{"traceparent": traceparent})
		w.span.AddLink(trace.LinkFromContext(holder))
	}
}

func (w *wait) Granted(token int64) {
	w.span.SetAttributes(tokenKey.Int64(token))
	w.end("granted")
}

func (w *wait) Failed(reason string, err error) {
	switch reason {
	case "HELD", "TIMED_OUT", "DEADLOCK", "OTHER_KIND":
		w.end(strings.ToLower(reason))
	default:
		w.span.RecordError(err)
		w.span.SetStatus(codes.Error, "")
		w.end("failed")
	}
}

func (w *wait) end(result string) {
	w.span.SetAttributes(resultKey.String(result))
	w.span.End()
	w.waits.Record(w.ctx, time.Since(w.start).Seconds(), metric.WithAttributes(attribute.String("result", result)))
}
