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

// exporter sends spans by OTLP in JSON. The library's own exporters bring gRPC along, as much code
// again as a tenth of the program.
type exporter struct {
	url    string
	client http.Client
	log    *slog.Logger
	seldom telemetry.LogMinutely
}

// What OTLP sends, as far as there is something to say.
type (
	export struct {
		ResourceSpans []resourceSpans `json:"resourceSpans"`
	}
	resourceSpans struct {
		Resource   described    `json:"resource"`
		ScopeSpans []scopeSpans `json:"scopeSpans"`
	}
	described struct {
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
		Code    int    `json:"code,omitempty"` // 2 is an error
		Message string `json:"message,omitempty"`
	}
	keyValue struct {
		Key   string         `json:"key"`
		Value map[string]any `json:"value"`
	}
)

func values(all []attribute.KeyValue) []keyValue {
	out := make([]keyValue, len(all))
	for i, a := range all {
		kind, value := "stringValue", any(a.Value.String())
		if a.Value.Type() == attribute.INT64 {
			kind = "intValue"
		}
		out[i] = keyValue{string(a.Key), map[string]any{kind: value}}
	}
	return out
}

func nanos(t time.Time) string { return strconv.FormatInt(t.UnixNano(), 10) }

// ExportSpans is called by one goroutine at a time.
func (e *exporter) ExportSpans(ctx context.Context, all []sdk.ReadOnlySpan) error {
	if len(all) == 0 {
		return nil
	}
	spans := make([]span, len(all))
	for i, s := range all {
		spans[i] = span{
			TraceID: s.SpanContext().TraceID().String(), SpanID: s.SpanContext().SpanID().String(), Name: s.Name(), Kind: int(s.SpanKind()),
			Start: nanos(s.StartTime()), End: nanos(s.EndTime()), Attributes: values(s.Attributes()),
		}
		if s.Parent().HasSpanID() {
			spans[i].ParentID = s.Parent().SpanID().String()
		}
		for _, at := range s.Events() {
			spans[i].Events = append(spans[i].Events, event{nanos(at.Time), at.Name, values(at.Attributes)})
		}
		if s.Status().Code == codes.Error {
			spans[i].Status = status{2, s.Status().Description}
		}
	}
	err := e.send(ctx, export{[]resourceSpans{{described{values(all[0].Resource().Attributes())}, []scopeSpans{{spans}}}}})
	if err != nil && e.seldom.ShouldLog("traces") {
		e.log.Warn("cannot export traces to the collector", "err", err)
	}
	return nil // the library would tell its own log
}

func (e *exporter) send(ctx context.Context, all export) error {
	body, err := json.Marshal(all)
	if err != nil {
		return fmt.Errorf("encode spans: %w", err)
	}
	r, err := http.NewRequestWithContext(ctx, http.MethodPost, e.url, bytes.NewReader(body))
	if err != nil {
		return err
	}
	r.Header.Set("Content-Type", "application/json")
	answer, err := e.client.Do(r)
	if err != nil {
		return err
	}
	defer answer.Body.Close() //nolint:errcheck // it is only read
	_, _ = io.Copy(io.Discard, io.LimitReader(answer.Body, 64<<10))
	if answer.StatusCode/100 != 2 {
		return fmt.Errorf("the collector responded with %s", answer.Status)
	}
	return nil
}

// Shutdown is called once nothing is exported any more.
func (e *exporter) Shutdown(context.Context) error {
	e.client.CloseIdleConnections()
	return nil
}
