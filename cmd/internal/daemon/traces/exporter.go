package traces

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"strconv"
	"time"

	"go.opentelemetry.io/otel/attribute"
	"go.opentelemetry.io/otel/codes"
	sdk "go.opentelemetry.io/otel/sdk/trace"

	"sojourn/internal/telemetry"
)

// exporter sends spans to a collector as OTLP over HTTP with JSON encoding. OpenTelemetry's own
// exporters depend on gRPC, which would enlarge the binary by a tenth.
type exporter struct {
	url         string
	client      http.Client
	log         *slog.Logger
	logThrottle telemetry.LogMinutely
}

// The subset of the OTLP JSON schema that the exporter uses.
type (
	exportRequest struct {
		ResourceSpans []resourceSpans `json:"resourceSpans"`
	}
	resourceSpans struct {
		Resource   otlpResource `json:"resource"`
		ScopeSpans []scopeSpans `json:"scopeSpans"`
	}
	otlpResource struct {
		Attributes []keyValue `json:"attributes"`
	}
	scopeSpans struct {
		Spans []span `json:"spans"`
	}
	span struct {
		TraceID    string     `json:"traceId"`
		SpanID     string     `json:"spanId"`
		ParentID   string     `json:"parentSpanId,omitempty"`
		Name       string     `json:"name"`
		Kind       int        `json:"kind"`
		Start      string     `json:"startTimeUnixNano"`
		End        string     `json:"endTimeUnixNano"`
		Attributes []keyValue `json:"attributes"`
		Events     []event    `json:"events,omitempty"`
		Status     status     `json:"status"`
	}
	event struct {
		At         string     `json:"timeUnixNano"`
		Name       string     `json:"name"`
		Attributes []keyValue `json:"attributes"`
	}
	status struct {
		Code    int    `json:"code,omitempty"` // 2 is STATUS_CODE_ERROR
		Message string `json:"message,omitempty"`
	}
	keyValue struct {
		Key   string         `json:"key"`
		Value map[string]any `json:"value"`
	}
)

// convertAttributes converts OpenTelemetry attributes to their OTLP JSON form. Values other than
// integers are sent as strings.
func convertAttributes(attrs []attribute.KeyValue) []keyValue {
	out := make([]keyValue, len(attrs))
	for i, a := range attrs {
		kind, value := "stringValue", any(a.Value.String())
		if a.Value.Type() == attribute.INT64 {
			kind = "intValue"
		}
		out[i] = keyValue{string(a.Key), map[string]any{kind: value}}
	}
	return out
}

func formatUnixNano(t time.Time) string { return strconv.FormatInt(t.UnixNano(), 10) }

// ExportSpans sends a batch of spans to the collector. It logs a failure at most once a minute and
// never returns an error. The SDK does not call it concurrently.
func (e *exporter) ExportSpans(ctx context.Context, batch []sdk.ReadOnlySpan) error {
	if len(batch) == 0 {
		return nil
	}
	spans := make([]span, len(batch))
	for i, s := range batch {
		spans[i] = span{
			TraceID: s.SpanContext().TraceID().String(), SpanID: s.SpanContext().SpanID().String(), Name: s.Name(), Kind: int(s.SpanKind()),
			Start: formatUnixNano(s.StartTime()), End: formatUnixNano(s.EndTime()), Attributes: convertAttributes(s.Attributes()),
		}
		if s.Parent().HasSpanID() {
			spans[i].ParentID = s.Parent().SpanID().String()
		}
		for _, ev := range s.Events() {
			spans[i].Events = append(spans[i].Events, event{formatUnixNano(ev.Time), ev.Name, convertAttributes(ev.Attributes)})
		}
		if s.Status().Code == codes.Error {
			spans[i].Status = status{2, s.Status().Description}
		}
	}
	err := e.send(ctx, exportRequest{[]resourceSpans{{otlpResource{convertAttributes(batch[0].Resource().Attributes())}, []scopeSpans{{spans}}}}})
	if err != nil && e.logThrottle.ShouldLog("traces") {
		e.log.Warn("cannot export traces to the collector", "err", err)
	}
	return nil // the SDK would write a returned error to its own log
}

func (e *exporter) send(ctx context.Context, payload exportRequest) error {
	body, err := json.Marshal(payload)
	if err != nil {
		return fmt.Errorf("encode spans: %w", err)
	}
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, e.url, bytes.NewReader(body))
	if err != nil {
		return err
	}
	req.Header.Set("Content-Type", "application/json")
	resp, err := e.client.Do(req)
	if err != nil {
		return err
	}
	defer resp.Body.Close() //nolint:errcheck // a failed close of a response body loses no data
	_, _ = io.Copy(io.Discard, io.LimitReader(resp.Body, 64<<10))
	if resp.StatusCode/100 != 2 {
		return fmt.Errorf("the collector responded with %s", resp.Status)
	}
	return nil
}

// Shutdown closes the idle connections to the collector. The SDK calls it after the last export.
func (e *exporter) Shutdown(context.Context) error {
	e.client.CloseIdleConnections()
	return nil
}
