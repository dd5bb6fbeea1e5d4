package cts

import (
	"testing"

	"sojourn/cts/record"
	"sojourn/internal/users/identity"
)

// A write that may have been applied is retried only if it is idempotent.
func TestOnlyIdempotentWritesAreRetried(t *testing.T) {
	once := record.UpdateIdentity{Change: identity.CountLogin{}}
	for name, test := range map[string]struct {
		operation record.Operation
		err       error
		want      bool
	}{
		"done":                        {once, nil, false},
		"not done":                    {once, record.NotLeader("no leader"), true},
		"perhaps done, once":          {once, record.UnknownOutcome("lost"), false},
		"perhaps done, as often":      {record.DeleteSessions{}, record.UnknownOutcome("lost"), true},
		"perhaps done, of no journey": {record.Create{}, record.UnknownOutcome("lost"), false},
		"refused":                     {record.DeleteSessions{}, record.Unavailable("the disk is full: no writes"), false},
		"not there":                   {record.DeleteSessions{}, record.ErrNoMember, false},
	} {
		if got := isRetryable(test.operation, test.err); got != test.want {
			t.Errorf("%s: isRetryable = %v, want the opposite", name, got)
		}
	}
}
