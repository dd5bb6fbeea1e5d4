package cli

import (
	"bytes"
	"errors"
	"log/slog"
	"math"
	"runtime/debug"
	"strings"
	"testing"

	"github.com/KimMachineGun/automemlimit/memlimit"

	"sojourn/cmd/internal/cli/command"
)

func TestMemoryIsLimited(t *testing.T) {
	before := debug.SetMemoryLimit(-1)
	t.Cleanup(func() { debug.SetMemoryLimit(before) })
	unknown := func() (uint64, error) { return 0, errors.New("no such file") }
	none := func() (uint64, error) { return 0, memlimit.ErrNoLimit }
	for _, tt := range []struct {
		name, variable string
		container      memlimit.Provider
		want           int64
		says           string
	}{
		{"large container", "", memlimit.Limit(4 << 30), 4<<30 - 4<<30/10, "limit=3865470567"},
		{"usual container", "", memlimit.Limit(512 << 20), 448 << 20, "container=536870912"},
		{"small container", "", memlimit.Limit(128 << 20), 96 << 20, "limit=100663296"},
		{"set by the operator", "1GiB", memlimit.Limit(512 << 20), math.MaxInt64, "limit=1GiB"},
		{"no container", "", none, math.MaxInt64, ""},
		{"not known", "", unknown, math.MaxInt64, "no such file"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			debug.SetMemoryLimit(math.MaxInt64)
			var log bytes.Buffer
			setMemoryLimit(command.Env{Environ: []string{"GOMEMLIMIT=" + tt.variable}}, tt.container, slog.New(slog.NewTextHandler(&log, nil)))
			if got := debug.SetMemoryLimit(-1); got != tt.want {
				t.Errorf("limit %d, want %d", got, tt.want)
			}
			if said := log.String(); !strings.Contains(said, tt.says) || (said == "") != (tt.says == "") {
				t.Errorf("the log has %q, want %q", said, tt.says)
			}
		})
	}
}
