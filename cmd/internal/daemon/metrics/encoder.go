package metrics

import (
	"math"
	"strconv"
	"strings"
	"time"

	"sojourn/internal/telemetry"
)

// kind is how the rows of a family are written.
type kind byte

const (
	counter kind = iota
	gauge
	// histogram is in seconds, with those bounds of package telemetry that clients can notice.
	histogram
	// amEvent is how often AM says that something happened: NAME_count.
	amEvent
	// amCount is a counter as AM has it: NAME_count and NAME_total are the same.
	amCount
	// amTimer is a timer as AM has it: NAME_count has no unit, the rest is in seconds.
	amTimer
)

// leastBound is the first bound of histograms that is written.
const leastBound = time.Millisecond

// family is the rows of one name.
type family struct {
	name, help string
	kind       kind
	labels     []string // their names
	// rows adds a row for each series that can occur, whether it has or not. was is the
	// work of the store some minutes ago.
	rows func(r *rows, now, was *Sample)
}

// rows are those of a family while it is written.
type rows struct {
	labels []string
	text   []byte // the labels of all rows, as they are written
	all    []row
}

type row struct {
	from, to int // in text
	value    float64
	count    uint64
	sum      time.Duration
	lately   telemetry.Snapshot // for quantiles or buckets
}

func (r *rows) add(labels []string) *row {
	from := len(r.text)
	for i, value := range labels {
		if i > 0 {
			r.text = append(r.text, ',')
		}
		r.text = append(append(r.text, r.labels[i]...), '=', '"')
		r.text = append(appendEscaped(r.text, value), '"')
	}
	r.all = append(r.all, row{from: from, to: len(r.text)})
	return &r.all[len(r.all)-1]
}

// appendEscaped writes a label's value.
func appendEscaped(b []byte, value string) []byte {
	if !strings.ContainsAny(value, "\\\"\n") {
		return append(b, strings.ToValidUTF8(value, "\uFFFD")...)
	}
	return append(b, strings.NewReplacer(`\`, `\\`, `"`, `\"`, "\n", `\n`).Replace(strings.ToValidUTF8(value, "\uFFFD"))...)
}

// number is a row of a counter or a gauge.
func (r *rows) number(value float64, labels ...string) { r.add(labels).value = value }

// total is a row of a counter, of AM's kind or ours.
func (r *rows) total(count uint64, labels ...string) {
	one := r.add(labels)
	one.count, one.value = count, float64(count)
}

// times is a row of a histogram or a timer, whose quantiles are those of what came after was.
func (r *rows) times(now, was *telemetry.Snapshot, labels ...string) {
	one := r.add(labels)
	one.count, one.sum, one.lately = now.Count(), now.Sum, now.Sub(was)
}

// spent is a row of a timer of which only the sum is known.
func (r *rows) spent(count uint64, sum time.Duration, labels ...string) {
	one := r.add(labels)
	one.count, one.sum = count, sum
}

// page is what a scrape gets. Its memory is used again.
type page struct {
	text []byte
	rows rows
	// sums writes AM's totals also as sums, as its newer path has them.
	sums bool
}

func (p *page) write(f *family, now, was *Sample) {
	p.rows = rows{labels: f.labels, text: p.rows.text[:0], all: p.rows.all[:0]}
	f.rows(&p.rows, now, was)
	if len(p.rows.all) == 0 {
		return
	}
	switch f.kind {
	case counter:
		p.plain(f, f.name, "counter")
	case gauge:
		p.plain(f, f.name, "gauge")
	case histogram:
		p.histogram(f)
	case amEvent:
		p.counts(f)
	case amCount:
		p.counts(f)
		if p.sums {
			p.each(f.name+"_sum", func(r *row) { p.integer(r.count) })
		}
		p.head(f.name+"_total", "counter", f.help)
		p.each(f.name+"_total", func(r *row) { p.integer(r.count) })
	case amTimer:
		p.counts(f)
		p.timer(f)
	}
}

func (p *page) head(name, kind, help string) {
	p.text = append(append(append(append(p.text, "# HELP "...), name...), ' '), help...)
	p.text = append(append(append(append(append(p.text, "\n# TYPE "...), name...), ' '), kind...), '\n')
}

func (p *page) plain(f *family, name, kind string) {
	p.head(name, kind, f.help)
	p.each(name, func(r *row) { p.number(r.value) })
}

// counts writes how often something of AM's happened.
func (p *page) counts(f *family) {
	p.head(f.name, "summary", f.help)
	p.each(f.name+"_count", func(r *row) { p.integer(r.count) })
}

// timer writes how long it took.
func (p *page) timer(f *family) {
	name := f.name + "_seconds"
	p.head(name, "summary", f.help)
	for i := range p.rows.all {
		r := &p.rows.all[i]
		if r.lately.Count() == 0 {
			continue
		}
		for _, share := range [...]struct {
			name string
			of   float64
		}{{"0.5", 0.5}, {"0.75", 0.75}, {"0.95", 0.95}, {"0.98", 0.98}, {"0.99", 0.99}, {"0.999", 0.999}} {
			p.series(name, r, "quantile", share.name)
			p.number(r.lately.Quantile(share.of).Seconds())
		}
	}
	if p.sums {
		p.each(name+"_sum", func(r *row) { p.number(r.sum.Seconds()) })
	}
	p.head(name+"_total", "counter", f.help)
	p.each(name+"_total", func(r *row) { p.number(r.sum.Seconds()) })
}

func (p *page) histogram(f *family) {
	p.head(f.name, "histogram", f.help)
	bucket, sum, count := f.name+"_bucket", f.name+"_sum", f.name+"_count"
	bounds := telemetry.BucketBounds()
	var names [len(bounds)]string
	for i, bound := range bounds {
		names[i] = strconv.FormatFloat(bound.Seconds(), 'g', -1, 64)
	}
	for i := range p.rows.all {
		r := &p.rows.all[i]
		var below uint64
		for i, bound := range bounds {
			if below += r.lately.Buckets[i]; bound >= leastBound {
				p.series(bucket, r, "le", names[i])
				p.integer(below)
			}
		}
		p.series(bucket, r, "le", "+Inf")
		p.integer(r.count)
		p.series(sum, r, "", "")
		p.number(r.sum.Seconds())
		p.series(count, r, "", "")
		p.integer(r.count)
	}
}

// each writes one series for each row.
func (p *page) each(name string, value func(*row)) {
	for i := range p.rows.all {
		p.series(name, &p.rows.all[i], "", "")
		value(&p.rows.all[i])
	}
}

// series writes a name, the labels of a row, and one more unless it has no name.
func (p *page) series(name string, r *row, label, value string) {
	p.text = append(p.text, name...)
	labels := p.rows.text[r.from:r.to]
	if len(labels) > 0 || label != "" {
		p.text = append(append(p.text, '{'), labels...)
		if label != "" {
			if len(labels) > 0 {
				p.text = append(p.text, ',')
			}
			p.text = append(append(append(append(p.text, label...), '=', '"'), value...), '"')
		}
		p.text = append(p.text, '}')
	}
	p.text = append(p.text, ' ')
}

func (p *page) integer(n uint64) { p.text = append(strconv.AppendUint(p.text, n, 10), '\n') }

func (p *page) number(v float64) {
	if v == math.Trunc(v) && math.Abs(v) < 1<<53 {
		p.text = append(strconv.AppendInt(p.text, int64(v), 10), '\n')
		return
	}
	p.text = append(strconv.AppendFloat(p.text, v, 'g', -1, 64), '\n')
}
