package metrics

import (
	"bytes"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/common/expfmt"
	"github.com/prometheus/common/model"

	"sojourn/internal/telemetry"
)

func TestTextExpositionFormat(t *testing.T) {
	var h telemetry.Histogram
	h.Observe(2 * time.Millisecond)
	before := h.Snapshot()
	h.Observe(30 * time.Second)
	all := h.Snapshot()
	for name, tc := range map[string]struct {
		kind metricKind
		sums bool
		row  func(*rowSet)
		want string
	}{
		"a counter": {counter, true, func(r *rowSet) { r.addCount(1<<40, "x") }, `
# HELP n What.
# TYPE n counter
n{l="x"} 1099511627776`},
		"a label with everything": {gauge, true, func(r *rowSet) { r.addValue(0.25, "a\"b\\c\nd\xff") }, `
# HELP n What.
# TYPE n gauge
n{l="a\"b\\c\nd�"} 0.25`},
		"nothing to tell": {gauge, true, func(*rowSet) {}, ""},
		"AM's event": {amEvent, true, func(r *rowSet) { r.addCount(3, "x") }, `
# HELP n What.
# TYPE n summary
n_count{l="x"} 3`},
		"AM's counter at its older paths": {amCount, false, func(r *rowSet) { r.addCount(3, "x") }, `
# HELP n What.
# TYPE n summary
n_count{l="x"} 3
# HELP n_total What.
# TYPE n_total counter
n_total{l="x"} 3`},
		"AM's counter": {amCount, true, func(r *rowSet) { r.addCount(3, "x") }, `
# HELP n What.
# TYPE n summary
n_count{l="x"} 3
n_sum{l="x"} 3
# HELP n_total What.
# TYPE n_total counter
n_total{l="x"} 3`},
		"AM's timer, of late": {amTimer, true, func(r *rowSet) { r.addDistribution(&all, &before, "x") }, `
# HELP n What.
# TYPE n summary
n_count{l="x"} 2
# HELP n_seconds What.
# TYPE n_seconds summary
n_seconds{l="x",quantile="0.5"} 10
n_seconds{l="x",quantile="0.75"} 10
n_seconds{l="x",quantile="0.95"} 10
n_seconds{l="x",quantile="0.98"} 10
n_seconds{l="x",quantile="0.99"} 10
n_seconds{l="x",quantile="0.999"} 10
n_seconds_sum{l="x"} 30.002
# HELP n_seconds_total What.
# TYPE n_seconds_total counter
n_seconds_total{l="x"} 30.002`},
		"AM's timer at its older paths, with nothing new": {amTimer, false, func(r *rowSet) { r.addDistribution(&all, &all, "x") }, `
# HELP n What.
# TYPE n summary
n_count{l="x"} 2
# HELP n_seconds What.
# TYPE n_seconds summary
# HELP n_seconds_total What.
# TYPE n_seconds_total counter
n_seconds_total{l="x"} 30.002`},
		"a histogram": {histogram, true, func(r *rowSet) { r.addDistribution(&all, &telemetry.Snapshot{}, "x") }, `
# HELP n What.
# TYPE n histogram
n_bucket{l="x",le="0.001"} 0
n_bucket{l="x",le="0.0025"} 1
n_bucket{l="x",le="0.005"} 1
n_bucket{l="x",le="0.01"} 1
n_bucket{l="x",le="0.025"} 1
n_bucket{l="x",le="0.05"} 1
n_bucket{l="x",le="0.1"} 1
n_bucket{l="x",le="0.25"} 1
n_bucket{l="x",le="0.5"} 1
n_bucket{l="x",le="1"} 1
n_bucket{l="x",le="2.5"} 1
n_bucket{l="x",le="5"} 1
n_bucket{l="x",le="10"} 1
n_bucket{l="x",le="+Inf"} 2
n_sum{l="x"} 30.002
n_count{l="x"} 2`},
	} {
		t.Run(name, func(t *testing.T) {
			p := encoder{withSums: tc.sums}
			f := family{"n", "What.", tc.kind, []string{"l"}, func(r *rowSet, _, _ *Sample) { tc.row(r) }}
			p.writeFamily(&f, nil, nil)
			if got := strings.TrimSpace(string(p.buf)); got != strings.TrimSpace(tc.want) {
				t.Errorf("got\n%s", got)
			}
		})
	}
}

// Prometheus's parser accepts a member's metrics, which requires each family to appear once, with series of one
// type.
func TestPrometheusParsesMetrics(t *testing.T) {
	m, err := New(func() Sample { return fullSample("sessions") })
	if err != nil {
		t.Fatal(err)
	}
	for _, sums := range []bool{false, true} {
		p, err := m.scrape(sums)
		if err != nil {
			t.Fatal(err)
		}
		parser := expfmt.NewTextParser(model.LegacyValidation)
		read, err := parser.TextToMetricFamilies(bytes.NewReader(p.buf))
		if err != nil {
			t.Fatal(err)
		}
		for _, f := range m.families {
			if read[f.name] == nil {
				t.Errorf("the family %s is missing", f.name)
			}
		}
		for _, name := range []string{"go_goroutines", "process_start_time_seconds", "am_cts_task_seconds_total"} {
			if read[name] == nil {
				t.Errorf("the metric %s is missing", name)
			}
		}
		if there := bytes.Contains(p.buf, []byte("am_authentication_sum{")); there != sums {
			t.Errorf("PingAM's _sum series are present: %v, want the opposite", there)
		}
	}
}

// Quantiles cover only the last few minutes, however long the member has run.
func TestQuantilesUseSlidingWindow(t *testing.T) {
	var p slidingWindow[int]
	begun := time.Unix(1000, 0)
	for second := 0; second < 1200; second += 15 {
		was := p.advance(begun.Add(time.Duration(second)*time.Second), second)
		if age := second - was; second > 300 && (age < 240 || age > 300) {
			t.Errorf("after %d s, the quantiles cover %d s, want 240 to 300", second, age)
		}
	}
	if n := len(p.times); n > 6 {
		t.Errorf("%d snapshots are retained, want at most 6", n)
	}
}

// BenchmarkScrape measures a scrape with 10,000 series.
func BenchmarkScrape(b *testing.B) {
	sample := fullSample(manyRoutes(10_000)...)
	m, err := New(func() Sample { return sample })
	if err != nil {
		b.Fatal(err)
	}
	var series int
	for b.Loop() {
		p, err := m.scrape(true)
		if err != nil {
			b.Fatal(err)
		}
		series = bytes.Count(p.buf, []byte("\n")) - bytes.Count(p.buf, []byte("\n# ")) - 1
		m.encoders.Put(p)
	}
	b.ReportMetric(float64(series), "series")
}
