package cts

import (
	"testing"
	"time"
)

// The target batch size follows from earlier log entries: how many writes ran concurrently, and how often commands
// arrived.
func TestGroupCommitBatchSize(t *testing.T) {
	const near, far = maxCommandGap / 4, 2 * maxCommandGap
	type entries struct {
		n              int // the number of entries
		apart          time.Duration
		commands, most int
	}
	tests := []struct {
		name string
		were []entries
		want int
	}{
		{"none", nil, 1},
		{"one writer", []entries{{50, near, 1, 1}}, 1},
		{"two writers", []entries{{50, near, 1, 2}}, 1},
		{"three writers", []entries{{50, near, 2, 3}}, 3},
		{"sixteen writers", []entries{{50, near, 8, 16}}, 16},
		{"more than enough", []entries{{50, near, 256, 1000}}, maxBatchTarget},
		{"many, far apart", []entries{{50, 16 * far, 16, 16}}, 1},
		{"a burst after a pause", []entries{{50, far, 1, 1}, {1, near, 8, 16}}, 1},
		{"a burst that goes on", []entries{{50, far, 1, 1}, {8, near, 8, 16}}, 16},
		{"one missed the others", []entries{{50, near, 8, 16}, {1, near, 1, 1}}, 12},
		{"the others are gone", []entries{{50, near, 8, 16}, {8, near, 1, 1}}, 1},
	}
	for _, tt := range tests {
		var p groupCommitPacer
		now := time.Date(2026, 11, 22, 0, 0, 0, 0, time.UTC)
		for _, e := range tt.were {
			for range e.n {
				now = now.Add(e.apart)
				p.recordBatch(now, e.commands, e.most)
			}
		}
		if got := p.targetBatchSize(); got != tt.want {
			t.Errorf("%s: an entry waits for %d commands, want %d (%+v)", tt.name, got, tt.want, p)
		}
	}
}
