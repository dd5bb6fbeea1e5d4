package metrics

import (
	"bytes"
	"fmt"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"
	"github.com/prometheus/common/expfmt"

	"sojourn/cts"
)

// Metrics serves a member's metrics to Prometheus.
type Metrics struct {
	sample   func() Sample
	families []family
	runtime  *prometheus.Registry
	encoders sync.Pool
	window   slidingWindow[cts.WorkStats]
}

// New returns a metrics exporter that calls sample on every scrape. It also exports the Go runtime
// and process metrics.
func New(sample func() Sample) (*Metrics, error) {
	runtime := prometheus.NewRegistry()
	for _, c := range []prometheus.Collector{collectors.NewGoCollector(), collectors.NewProcessCollector(collectors.ProcessCollectorOpts{})} {
		if err := runtime.Register(c); err != nil {
			return nil, fmt.Errorf("register process metrics: %w", err)
		}
	}
	m := &Metrics{sample: sample, families: allFamilies(), runtime: runtime}
	m.encoders.New = func() any { return &encoder{} }
	return m, nil
}

// scrape samples all metrics and returns an encoder that holds the response body. withSums adds
// _sum series to the PingAM-style metrics. The caller must return the encoder to the pool
// m.encoders after sending the body.
func (m *Metrics) scrape(withSums bool) (*encoder, error) {
	e := m.encoders.Get().(*encoder) //nolint:forcetypeassert // the pool holds only encoders
	e.withSums, e.buf = withSums, e.buf[:0]
	cur := m.sample()
	prev := Sample{StoreWork: m.window.advance(time.Now(), cur.StoreWork)}
	for i := range m.families {
		e.writeFamily(&m.families[i], &cur, &prev)
	}
	return e, m.writeRuntimeMetrics(e)
}

// writeRuntimeMetrics appends the Go runtime and process metrics to the scrape response.
func (m *Metrics) writeRuntimeMetrics(e *encoder) error {
	gathered, err := m.runtime.Gather()
	if err != nil {
		return fmt.Errorf("gather process metrics: %w", err)
	}
	buf := bytes.NewBuffer(e.buf)
	for _, mf := range gathered {
		if _, err := expfmt.MetricFamilyToText(buf, mf); err != nil {
			return fmt.Errorf("write process metrics: %w", err)
		}
	}
	e.buf = buf.Bytes()
	return nil
}
