// A module of its own, so that the client has no dependencies.
module holdfast/otelholdfast

go 1.25

require (
	go.opentelemetry.io/otel v1.31.0
	go.opentelemetry.io/otel/metric v1.31.0
	go.opentelemetry.io/otel/sdk v1.31.0
	go.opentelemetry.io/otel/sdk/metric v1.31.0
	go.opentelemetry.io/otel/trace v1.31.0
	holdfast v0.0.0
)

replace holdfast => ../
