package daemon

import (
	"errors"
	"fmt"
	"io"
	"testing"

	"sojourn/internal/unavailable"
)

func TestRetryUnavailable(t *testing.T) {
	outage := fmt.Errorf("store: %w", &unavailable.Error{Reason: "the leader changed"})
	for name, tc := range map[string]struct {
		results []error
		calls   int
	}{
		"leader change": {[]error{outage, nil, nil}, 2},
		"other error":   {[]error{io.EOF, nil}, 1},
		"lasting":       {[]error{outage, outage, outage, nil}, seedAttempts},
	} {
		calls := 0
		err := retryUnavailable(t.Context(), func() error {
			calls++
			return tc.results[calls-1]
		})
		if calls != tc.calls || !errors.Is(err, tc.results[tc.calls-1]) {
			t.Errorf("%s: %v after %d calls, want %v after %d", name, err, calls, tc.results[tc.calls-1], tc.calls)
		}
	}
}
