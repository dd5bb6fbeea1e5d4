// Package traces exports OpenTelemetry traces of requests and login steps to a collector, with OTLP
// over HTTP.
//
// A request with a W3C trace context joins that trace. The request's span then replaces the trace
// context in the request's headers, so that it propagates to the member that executes the login
// step.
package traces

import (
	"context"
	"crypto/tls"
	"log/slog"
	"net/http"
	"strings"
	"time"

	"go.opentelemetry.io/otel/attribute"
	"go.opentelemetry.io/otel/codes"
	"go.opentelemetry.io/otel/propagation"
	"go.opentelemetry.io/otel/sdk/resource"
	sdk "go.opentelemetry.io/otel/sdk/trace"
	"go.opentelemetry.io/otel/trace"

	"sojourn/actors"
	"sojourn/http/api"
)

// Config specifies the trace collector and the sampling.
type Config struct {
	// Collector is the collector's base URL, such as http://collector:4318. SampleRatio is the
	// fraction, from 0 to 1, of requests without a trace context that start a new trace.
	Collector   string
	SampleRatio float64
	// Member and Version are exported as the resource attributes service.instance.id and
	// service.version.
	Member, Version string
	// TLS configures HTTPS connections to the collector. If it is nil, the system's CA certificates
	// are trusted.
	TLS *tls.Config
	// Transport, if not nil, sends the spans. Otherwise the exporter uses TLS and the proxy
	// environment variables.
	Transport http.RoundTripper
	Log       *slog.Logger
}

// Tracer creates and exports spans for HTTP requests and login steps.
type Tracer struct {
	provider   *sdk.TracerProvider
	tracer     trace.Tracer
	propagator propagation.TraceContext
}

// Open returns a Tracer that exports spans in the background. If the collector is unreachable,
// spans are dropped and requests are not affected.
func Open(c Config) *Tracer {
	client := http.Client{Timeout: exportTimeout, Transport: &http.Transport{
		Proxy: http.ProxyFromEnvironment, TLSClientConfig: c.TLS, ForceAttemptHTTP2: true, TLSHandshakeTimeout: exportTimeout, IdleConnTimeout: time.Minute,
	}}
	if c.Transport != nil {
		client.Transport = c.Transport
	}
	exp := &exporter{url: strings.TrimSuffix(c.Collector, "/") + "/v1/traces", client: client, log: c.Log}
	res := resource.NewSchemaless(
		attribute.String("service.name", "sojourn"), attribute.String("service.version", c.Version), attribute.String("service.instance.id", c.Member),
	)
	provider := sdk.NewTracerProvider(
		sdk.WithBatcher(exp), sdk.WithResource(res),
		sdk.WithSampler(sdk.ParentBased(sdk.TraceIDRatioBased(c.SampleRatio))),
	)
	return &Tracer{provider: provider, tracer: provider.Tracer("sojourn")}
}

// exportTimeout limits the duration of one request to the collector.
const exportTimeout = 10 * time.Second

// shutdownTimeout limits the time that Close spends exporting the remaining spans.
const shutdownTimeout = 2 * time.Second

// Close exports the remaining spans and stops the tracer.
func (t *Tracer) Close() error {
	ctx, cancel := context.WithTimeout(context.Background(), shutdownTimeout)
	defer cancel()
	_ = t.provider.Shutdown(ctx) // the exporter has already logged any failure
	return nil
}

// OnRequest starts the server span of an HTTP request, and stores the span's trace context in the
// request's context and headers.
func (t *Tracer) OnRequest(r *api.Request) {
	header := propagation.HeaderCarrier(r.HTTP.Header)
	ctx := t.propagator.Extract(r.Context(), header)
	ctx, _ = t.tracer.Start(ctx, r.HTTP.Method+" "+r.Endpoint(), trace.WithSpanKind(trace.SpanKindServer), trace.WithTimestamp(r.Now), trace.WithAttributes(
		attribute.String("http.request.method", r.HTTP.Method), attribute.String("sojourn.realm", string(r.Realm)),
		attribute.String("sojourn.transaction", r.TransactionID()), attribute.String("client.address", r.ClientIP()),
	))
	t.propagator.Inject(ctx, header)
	r.HTTP = r.HTTP.WithContext(ctx)
}

// OnResponse records the response status in the request's span and ends the span.
func (*Tracer) OnResponse(r *api.Request, status int) {
	span := trace.SpanFromContext(r.Context())
	span.SetAttributes(attribute.Int("http.response.status_code", status))
	if status >= http.StatusInternalServerError {
		span.SetStatus(codes.Error, api.ReasonPhrase(status))
	}
	span.End()
}

// TraceStep records a span for a login step that this member has executed, with one event per
// completed node. It does nothing unless the request's trace is sampled.
func (t *Tracer) TraceStep(r actors.Report) {
	ctx := t.propagator.Extract(context.Background(), propagation.HeaderCarrier(r.Request.Headers))
	if !trace.SpanContextFromContext(ctx).IsSampled() {
		return
	}
	_, span := t.tracer.Start(ctx, "step "+r.Tree, trace.WithTimestamp(r.StepStarted), trace.WithAttributes(
		attribute.String("sojourn.journey", r.Journey.String()), attribute.String("sojourn.tree", r.Tree), attribute.String("sojourn.realm", string(r.Realm)),
	))
	for _, v := range r.Visits {
		span.AddEvent(v.Title(), trace.WithTimestamp(r.Started.Add(v.After)), trace.WithAttributes(
			attribute.String("sojourn.node.type", v.Type), attribute.String("sojourn.node.outcome", string(v.Outcome)),
		))
	}
	if r.FailureText != "" {
		span.SetStatus(codes.Error, r.FailureText)
	}
	span.End(trace.WithTimestamp(r.At))
}
