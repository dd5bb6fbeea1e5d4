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

// Metrics answers scrapes.
type Metrics struct {
	sample   func() Sample
	families []family
	runtime  *prometheus.Registry
	pages    sync.Pool
	past     past[cts.WorkStats]
}

// New returns the metrics of a member that sample asks.
func New(sample func() Sample) (*Metrics, error) {
	runtime := prometheus.NewRegistry()
	for _, c := range []prometheus.Collector{collectors.NewGoCollector(), collectors.NewProcessCollector(collectors.ProcessCollectorOpts{})} {
		if err := runtime.Register(c); err != nil {
			return nil, fmt.Errorf("register process metrics: %w", err)
		}
	}
	m := &Metrics{sample: sample, families: families(), runtime: runtime}
	m.pages.New = func() any { return &page{} }
	return m, nil
}

// scrape writes the page of this moment. It goes back to m.pages once it was sent.
func (m *Metrics) scrape(sums bool) (*page, error) {
	p := m.pages.Get().(*page) //nolint:forcetypeassert // there is nothing else in it
	p.sums, p.text = sums, p.text[:0]
	now := m.sample()
	was := Sample{Work: m.past.since(time.Now(), now.Work)}
	for i := range m.families {
		p.write(&m.families[i], &now, &was)
	}
	return p, m.process(p)
}

// process adds what Go and the operating system know of this process.
func (m *Metrics) process(p *page) error {
	all, err := m.runtime.Gather()
	if err != nil {
		return fmt.Errorf("gather process metrics: %w", err)
	}
	text := bytes.NewBuffer(p.text)
	for _, one := range all {
		if _, err := expfmt.MetricFamilyToText(text, one); err != nil {
			return fmt.Errorf("write process metrics: %w", err)
		}
	}
	p.text = text.Bytes()
	return nil
}
