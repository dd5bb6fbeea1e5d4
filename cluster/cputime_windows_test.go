package cluster_test

import (
	"testing"
	"time"
)

func cpuTime(tb testing.TB) time.Duration {
	tb.Helper()
	tb.Skip("measuring CPU time needs getrusage, which Windows lacks")
	return 0
}
