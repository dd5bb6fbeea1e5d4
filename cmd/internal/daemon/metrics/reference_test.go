package metrics

import (
	"flag"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
)

var rewrite = flag.Bool("rewrite", false, "write the table of docs/reference/metrics.md anew")

// routesOf returns a member's route labels. The daemon's tests compare the real labels with the reference page.
func routesOf() []string {
	return []string{
		"applications", "authenticate", "forward-auth", "global-config", "groups", "health", "metrics", "oauth2", "operate", "pages", "policies", "push", "realm-config", "resourcetypes", "scripts", "serverinfo", "sessions", "users", "other",
	}
}

// The table in docs/reference/metrics.md matches the metric families.
func TestReferenceIsUpToDate(t *testing.T) {
	const path, begin, end = "../../../../docs/reference/metrics.md", "<!-- made by go test ./cmd/internal/daemon/metrics -run Reference -rewrite -->\n", "<!-- end -->\n"
	raw, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	before, rest, begun := strings.Cut(string(raw), begin)
	_, after, ended := strings.Cut(rest, end)
	if !begun || !ended {
		t.Fatal("docs/reference/metrics.md lacks the markers around the table")
	}
	text := before + begin + reference() + end + after
	switch {
	case text == string(raw):
	case !*rewrite:
		t.Error("docs/reference/metrics.md is out of date: go test ./cmd/internal/daemon/metrics -run Reference -rewrite")
	default:
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
}

func reference() string {
	var b strings.Builder
	b.WriteString("| Metric | Type | Labels | Description |\n| --- | --- | --- | --- |\n")
	sample := fullSample(routesOf()...)
	for _, f := range allFamilies() {
		r := rowSet{labelNames: f.labels}
		f.collect(&r, &sample, &Sample{})
		fmt.Fprintf(&b, "| %s | %s | %s | %s |\n", seriesOf(&f), typeOf(f.kind), valuesOf(&r), f.help)
	}
	return b.String()
}

func seriesOf(f *family) string {
	switch f.kind {
	case amEvent:
		return "`" + f.name + "_count`"
	case amCount:
		return "`" + f.name + "_count`, `_total`"
	case amTimer:
		return "`" + f.name + "_count`, `_seconds`, `_seconds_total`"
	case counter, gauge, histogram:
	}
	return "`" + f.name + "`"
}

func typeOf(k metricKind) string {
	return map[metricKind]string{
		counter: "counter", gauge: "gauge", histogram: "histogram", amEvent: "counter", amCount: "counter", amTimer: "timer",
	}[k]
}

// valuesOf lists the labels of the rows with their values, in order of appearance.
func valuesOf(r *rowSet) string {
	var all []string
	for i, label := range r.labelNames {
		var values []string
		for _, one := range r.rows {
			_, value, _ := strings.Cut(strings.Split(string(r.labelText[one.labelStart:one.labelEnd]), ",")[i], "=")
			if value = "`" + strings.Trim(value, `"`) + "`"; !slices.Contains(values, value) {
				values = append(values, value)
			}
		}
		if examples := label == "realm" || label == "tree" || label == "metric" || label == "version" || label == "level"; examples {
			values = nil
		}
		all = append(all, strings.TrimSuffix(label+": "+strings.Join(values, ", "), ": "))
	}
	return strings.Join(all, "; ")
}
