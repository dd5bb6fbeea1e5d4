// Package traces answers how long each part of a request took, to whoever collects that for
// all services of a company: OpenTelemetry, by OTLP over HTTP.
//
// A request that brings a W3C trace context belongs to that trace. Its own context replaces the
// one in its header, so that it goes with the request to the member that does a journey's step.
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

// Config says where traces go.
type Config struct {
	// Collector is a URL such as http://collector:4318. Share is how many of the requests that
	// belong to no trace begin one, from 0 to 1.
	Collector string
	Share     float64
	// Member and Version name this process.
	Member, Version string
	// TLS says whom to trust; nil trusts the system's authorities.
	TLS *tls.Config
	Log *slog.Logger
}

// Tracer tells a collector of requests and steps.
type Tracer struct {
	provider *sdk.TracerProvider
	tracer   trace.Tracer
	context  propagation.TraceContext
}

// Open returns a Tracer. A collector that does not answer costs its spans and nothing else.
func Open(c Config) *Tracer {
	client := http.Client{Timeout: patience, Transport: &http.Transport{
		Proxy: http.ProxyFromEnvironment, TLSClientConfig: c.TLS, ForceAttemptHTTP2: true, TLSHandshakeTimeout: patience, IdleConnTimeout: time.Minute,
	}}
	to := &exporter{url: strings.TrimSuffix(c.Collector, "/") + "/v1/traces", client: client, log: c.Log}
	about := resource.NewSchemaless(
		attribute.String("service.name", "sojourn"), attribute.String("service.version", c.Version), attribute.String("service.instance.id", c.Member),
	)
	provider := sdk.NewTracerProvider(
		sdk.WithBatcher(to), sdk.WithResource(about),
		sdk.WithSampler(sdk.ParentBased(sdk.TraceIDRatioBased(c.Share))),
	)
	return &Tracer{provider: provider, tracer: provider.Tracer("sojourn")}
}

// patience bounds one message to the collector.
const patience = 10 * time.Second

// farewell bounds how long the last spans may take.
const farewell = 2 * time.Second

// Close sends what is left.
func (t *Tracer) Close() error {
	ctx, cancel := context.WithTimeout(context.Background(), farewell)
	defer cancel()
	_ = t.provider.Shutdown(ctx) // the exporter has told
	return nil
}

// Asked begins the span of a request.
func (t *Tracer) OnRequest(r *api.Request) {
	header := propagation.HeaderCarrier(r.HTTP.Header)
	ctx := t.context.Extract(r.Context(), header)
	ctx, _ = t.tracer.Start(ctx, r.HTTP.Method+" "+r.Endpoint(), trace.WithSpanKind(trace.SpanKindServer), trace.WithTimestamp(r.Now), trace.WithAttributes(
		attribute.String("http.request.method", r.HTTP.Method), attribute.String("sojourn.realm", string(r.Realm)),
		attribute.String("sojourn.transaction", r.TransactionID()), attribute.String("client.address", r.ClientIP()),
	))
	t.context.Inject(ctx, header)
	r.HTTP = r.HTTP.WithContext(ctx)
}

// Answered ends it.
func (*Tracer) OnResponse(r *api.Request, status int) {
	span := trace.SpanFromContext(r.Context())
	span.SetAttributes(attribute.Int("http.response.status_code", status))
	if status >= http.StatusInternalServerError {
		span.SetStatus(codes.Error, api.ReasonPhrase(status))
	}
	span.End()
}

// Moved tells of a journey's step, at the member that did it, with the nodes that it left.
func (t *Tracer) Moved(r actors.Report) {
	ctx := t.context.Extract(context.Background(), propagation.HeaderCarrier(r.Request.Headers))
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
