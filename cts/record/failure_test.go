package record_test

import (
	"errors"
	"fmt"
	"reflect"
	"testing"
	"time"

	"sojourn/cts/record"
	"sojourn/cts/session"
	"sojourn/internal/realm"
	"sojourn/internal/unavailable"
	"sojourn/internal/users/identity"
)

// across encodes and decodes an error, as if it were sent to another member.
func across(t *testing.T, err error) error {
	t.Helper()
	b, encodeErr := record.AppendMessage(nil, record.ErrorToFailure(err))
	if encodeErr != nil {
		t.Fatal(encodeErr)
	}
	answer, err := record.DecodeMessage(b)
	if err != nil {
		t.Fatal(err)
	}
	return record.FailureToError(answer.(*record.Failure))
}

// An error keeps its meaning when it is sent to another member.
func TestErrorsAcrossMembers(t *testing.T) {
	for _, sentinel := range []error{
		session.ErrNotFound, identity.ErrNotFound, realm.ErrNoDocument, realm.ErrConflict, record.ErrExists, record.ErrTooLarge, record.ErrNoMember, record.ErrRefused,
	} {
		for _, err := range []error{sentinel, fmt.Errorf("more: %w", sentinel)} {
			if got := across(t, err); !errors.Is(got, sentinel) || got.Error() != err.Error() {
				t.Errorf("after encoding and decoding, %v became %v", err, got)
			}
		}
	}
	limit := record.NewTooLargeError("a document", 2, 1)
	if got := across(t, limit); !errors.Is(got, record.ErrTooLarge) || got.Error() != limit.Error() {
		t.Errorf("after encoding and decoding, %v became %v", limit, got)
	}
	for name, test := range map[string]struct {
		err                  error
		elsewhere, uncertain bool
	}{
		"full disk":  {record.Unavailable("the disk is full: no writes"), false, false},
		"no leader":  {record.NotLeader("no leader"), true, false},
		"not known":  {record.UnknownOutcome("closing"), false, true},
		"after 3 s":  {&unavailable.Error{Reason: "x", RetryAfter: 3 * time.Second}, false, false},
		"not listed": {errors.New("read key 0102: broken"), false, false},
	} {
		got := across(t, test.err)
		if record.IsNotLeader(got) != test.elsewhere || record.IsUnknownOutcome(got) != test.uncertain {
			t.Errorf("%s: the decoded error %v has the wrong classification", name, got)
		}
		var was, is *unavailable.Error
		if errors.As(test.err, &was) && (!errors.As(got, &is) || !reflect.DeepEqual(was, is)) {
			t.Errorf("%s: %+v becomes %+v", name, was, is)
		}
	}
}
