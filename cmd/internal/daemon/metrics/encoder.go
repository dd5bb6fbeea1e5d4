package metrics

import (
	"math"
	"strconv"
	"strings"
	"time"

	"sojourn/internal/telemetry"
)

// metricKind determines which series are written for each row of a metric family.
type metricKind byte

const (
	counter metricKind = iota
	gauge
	// histogram marks a metric that is written as a Prometheus histogram of durations in seconds.
	// It uses the buckets of telemetry.BucketBounds, but omits the smallest ones (below
	// minBucketBound).
	histogram
	// amEvent marks a metric that counts events and is written in PingAM's format, as the single
	// series NAME_count.
	amEvent
	// amCount is a PingAM-style counter, written with the same value as NAME_count and NAME_total.
	amCount
	// amTimer is a PingAM-style timer, written as NAME_count and as quantiles and a total under
	// NAME_seconds.
	amTimer
)

// minBucketBound is the smallest histogram bucket that is exported. Clients cannot notice smaller
// latencies.
const minBucketBound = time.Millisecond

// family defines a Prometheus metric family: its name, help text, type and labels, and how to
// collect its values.
type family struct {
	name, help string
	kind       metricKind
	labels     []string // label names
	// collect adds this metric's values to r, one row for each possible combination of labels, even
	// if its count is still zero. cur holds the current measurements. prev holds only the store's
	// statistics from a few minutes ago, so that quantiles can be computed for the time in between.
	collect func(r *rowSet, cur, prev *Sample)
}

// rowSet collects the rows of one metric family during a scrape. A row is one combination of label
// values with its measurements.
type rowSet struct {
	labelNames []string
	labelText  []byte // the formatted labels of all rows, concatenated
	rows       []row
}

type row struct {
	labelStart, labelEnd int // range of this row's labels in rowSet.labelText
	value                float64
	count                uint64
	sum                  time.Duration
	distribution         telemetry.Snapshot // bucket counts for a histogram, or for a timer's quantiles
}

// addRow appends a row, which holds a metric's values for one combination of labels, and returns
// it. The pointer is valid only until the next row is added.
func (r *rowSet) addRow(labels []string) *row {
	start := len(r.labelText)
	for i, value := range labels {
		if i > 0 {
			r.labelText = append(r.labelText, ',')
		}
		r.labelText = append(append(r.labelText, r.labelNames[i]...), '=', '"')
		r.labelText = append(appendEscaped(r.labelText, value), '"')
	}
	r.rows = append(r.rows, row{labelStart: start, labelEnd: len(r.labelText)})
	return &r.rows[len(r.rows)-1]
}

// appendEscaped appends a label value to b, escaped for the Prometheus text format. It replaces
// invalid UTF-8.
func appendEscaped(b []byte, value string) []byte {
	if !strings.ContainsAny(value, "\\\"\n") {
		return append(b, strings.ToValidUTF8(value, "\uFFFD")...)
	}
	return append(b, strings.NewReplacer(`\`, `\\`, `"`, `\"`, "\n", `\n`).Replace(strings.ToValidUTF8(value, "\uFFFD"))...)
}

// addValue adds a row with the value of a counter or gauge.
func (r *rowSet) addValue(value float64, labels ...string) { r.addRow(labels).value = value }

// addCount adds a row with an integer count, for a Prometheus counter or a PingAM-style counter.
func (r *rowSet) addCount(count uint64, labels ...string) {
	added := r.addRow(labels)
	added.count, added.value = count, float64(count)
}

// addDistribution adds a row for a histogram or timer. The count and sum come from cur, and the
// buckets or quantiles cover the observations between prev and cur.
func (r *rowSet) addDistribution(cur, prev *telemetry.Snapshot, labels ...string) {
	added := r.addRow(labels)
	added.count, added.sum, added.distribution = cur.Count(), cur.Sum, cur.Sub(prev)
}

// addSum adds a row for a timer that has only a count and a total duration, and no quantiles.
func (r *rowSet) addSum(count uint64, sum time.Duration, labels ...string) {
	added := r.addRow(labels)
	added.count, added.sum = count, sum
}

// encoder builds the response to a scrape in the Prometheus text format. Encoders are pooled to
// reuse their buffers.
type encoder struct {
	buf []byte
	set rowSet
	// withSums also writes the totals of PingAM-style metrics as _sum series, as PingAM's newer
	// metrics endpoint does.
	withSums bool
}

// writeFamily collects the rows of a metric family and writes its series. It writes nothing for a
// family without rows.
func (e *encoder) writeFamily(f *family, cur, prev *Sample) {
	e.set = rowSet{labelNames: f.labels, labelText: e.set.labelText[:0], rows: e.set.rows[:0]}
	f.collect(&e.set, cur, prev)
	if len(e.set.rows) == 0 {
		return
	}
	switch f.kind {
	case counter:
		e.writeScalar(f, f.name, "counter")
	case gauge:
		e.writeScalar(f, f.name, "gauge")
	case histogram:
		e.writeHistogram(f)
	case amEvent:
		e.writeAMCounts(f)
	case amCount:
		e.writeAMCounts(f)
		if e.withSums {
			e.writeRows(f.name+"_sum", func(r *row) { e.writeUint(r.count) })
		}
		e.writeHeader(f.name+"_total", "counter", f.help)
		e.writeRows(f.name+"_total", func(r *row) { e.writeUint(r.count) })
	case amTimer:
		e.writeAMCounts(f)
		e.writeAMTimer(f)
	}
}

func (e *encoder) writeHeader(name, metricType, help string) {
	e.buf = append(append(append(append(e.buf, "# HELP "...), name...), ' '), help...)
	e.buf = append(append(append(append(append(e.buf, "\n# TYPE "...), name...), ' '), metricType...), '\n')
}

func (e *encoder) writeScalar(f *family, name, metricType string) {
	e.writeHeader(name, metricType, f.help)
	e.writeRows(name, func(r *row) { e.writeFloat(r.value) })
}

// writeAMCounts writes the NAME_count series of a PingAM-style metric, typed as a summary.
func (e *encoder) writeAMCounts(f *family) {
	e.writeHeader(f.name, "summary", f.help)
	e.writeRows(f.name+"_count", func(r *row) { e.writeUint(r.count) })
}

// writeAMTimer writes the durations of a PingAM-style timer: recent quantiles as NAME_seconds, and
// the total as NAME_seconds_total.
func (e *encoder) writeAMTimer(f *family) {
	name := f.name + "_seconds"
	e.writeHeader(name, "summary", f.help)
	for i := range e.set.rows {
		r := &e.set.rows[i]
		if r.distribution.Count() == 0 {
			continue
		}
		for _, quantile := range [...]struct {
			name string
			of   float64
		}{{"0.5", 0.5}, {"0.75", 0.75}, {"0.95", 0.95}, {"0.98", 0.98}, {"0.99", 0.99}, {"0.999", 0.999}} {
			e.writeSeriesName(name, r, "quantile", quantile.name)
			e.writeFloat(r.distribution.Quantile(quantile.of).Seconds())
		}
	}
	if e.withSums {
		e.writeRows(name+"_sum", func(r *row) { e.writeFloat(r.sum.Seconds()) })
	}
	e.writeHeader(name+"_total", "counter", f.help)
	e.writeRows(name+"_total", func(r *row) { e.writeFloat(r.sum.Seconds()) })
}

func (e *encoder) writeHistogram(f *family) {
	e.writeHeader(f.name, "histogram", f.help)
	bucket, sum, count := f.name+"_bucket", f.name+"_sum", f.name+"_count"
	bounds := telemetry.BucketBounds()
	var names [len(bounds)]string
	for i, bound := range bounds {
		names[i] = strconv.FormatFloat(bound.Seconds(), 'g', -1, 64)
	}
	for i := range e.set.rows {
		r := &e.set.rows[i]
		var cumulative uint64
		for i, bound := range bounds {
			if cumulative += r.distribution.Buckets[i]; bound >= minBucketBound {
				e.writeSeriesName(bucket, r, "le", names[i])
				e.writeUint(cumulative)
			}
		}
		e.writeSeriesName(bucket, r, "le", "+Inf")
		e.writeUint(r.count)
		e.writeSeriesName(sum, r, "", "")
		e.writeFloat(r.sum.Seconds())
		e.writeSeriesName(count, r, "", "")
		e.writeUint(r.count)
	}
}

// writeRows writes one series with the given name for each row of the current family, and calls
// writeValue to write the row's value.
func (e *encoder) writeRows(name string, writeValue func(*row)) {
	for i := range e.set.rows {
		e.writeSeriesName(name, &e.set.rows[i], "", "")
		writeValue(&e.set.rows[i])
	}
}

// writeSeriesName writes a sample line up to its value: the metric name, the row's labels and, if
// extraLabel is not empty, one more label.
func (e *encoder) writeSeriesName(name string, r *row, extraLabel, extraValue string) {
	e.buf = append(e.buf, name...)
	labels := e.set.labelText[r.labelStart:r.labelEnd]
	if len(labels) > 0 || extraLabel != "" {
		e.buf = append(append(e.buf, '{'), labels...)
		if extraLabel != "" {
			if len(labels) > 0 {
				e.buf = append(e.buf, ',')
			}
			e.buf = append(append(append(append(e.buf, extraLabel...), '=', '"'), extraValue...), '"')
		}
		e.buf = append(e.buf, '}')
	}
	e.buf = append(e.buf, ' ')
}

func (e *encoder) writeUint(n uint64) { e.buf = append(strconv.AppendUint(e.buf, n, 10), '\n') }

// writeFloat writes a sample value and ends the line. Whole numbers are written without an
// exponent.
func (e *encoder) writeFloat(v float64) {
	if v == math.Trunc(v) && math.Abs(v) < 1<<53 {
		e.buf = append(strconv.AppendInt(e.buf, int64(v), 10), '\n')
		return
	}
	e.buf = append(strconv.AppendFloat(e.buf, v, 'g', -1, 64), '\n')
}
