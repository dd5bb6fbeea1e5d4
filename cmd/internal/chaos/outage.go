package chaos

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"text/tabwriter"
	"time"

	"sojourn/cmd/internal/chaos/history"
)

// Outage summarizes how long no request of one kind succeeded after a fault, over several
// occurrences of that fault.
type Outage struct {
	Binary  string        `json:"program,omitempty"`
	Members int           `json:"members"`
	Fault   string        `json:"fault"`
	Kind    string        `json:"kind"`
	Times   int           `json:"times"`
	P50     time.Duration `json:"p50"`
	P90     time.Duration `json:"p90"`
	P99     time.Duration `json:"p99"`
	Max     time.Duration `json:"max"`
}

// SummarizeOutages groups the gaps in service of all reports by binary, cluster size, fault and
// kind of request. It omits faults that occurred only once.
func SummarizeOutages(reports ...*Report) []Outage {
	var outages []Outage
	var gaps [][]time.Duration // gaps[i] holds the gaps that outages[i] summarizes
	for _, r := range reports {
		for _, row := range r.Rows {
			for _, f := range row.OpStats {
				key := Outage{Binary: r.Binary, Members: r.Members, Fault: row.Step, Kind: f.Name}
				i := slices.Index(outages, key)
				if i < 0 {
					i, outages, gaps = len(outages), append(outages, key), append(gaps, nil)
				}
				gaps[i] = append(gaps[i], f.Gap)
			}
		}
	}
	for i, g := range gaps {
		slices.Sort(g)
		outages[i].Times, outages[i].Max = len(g), g[len(g)-1]
		outages[i].P50, outages[i].P90, outages[i].P99 = history.Quantile(g, 0.5), history.Quantile(g, 0.9), history.Quantile(g, 0.99)
	}
	return slices.DeleteFunc(outages, func(o Outage) bool { return o.Times < 2 })
}

// WriteOutages writes the outages to w as a table. It writes nothing if there are none.
func WriteOutages(w io.Writer, outages []Outage) error {
	if len(outages) == 0 {
		return nil
	}
	t := tabwriter.NewWriter(w, 0, 0, 2, ' ', 0)
	fmt.Fprintln(t, "LONGEST TIME WITHOUT A\tAFTER\tTIMES\tP50\tP90\tP99\tMAX\tMEMBERS\tPROGRAM")
	for _, o := range outages {
		binary := o.Binary
		binary = cmp.Or(binary, "this one")
		fmt.Fprintf(t, "%s\t%s\t%d\t%v\t%v\t%v\t%v\t%d\t%s\n", o.Kind, o.Fault, o.Times, roundDuration(o.P50), roundDuration(o.P90), roundDuration(o.P99), roundDuration(o.Max), o.Members, binary)
	}
	if err := t.Flush(); err != nil {
		return fmt.Errorf("chaos: write the outages: %w", err)
	}
	return nil
}
