package unavailable_test

import (
	"strings"
	"testing"

	"sojourn/internal/unavailable"
)

func TestErrorText(t *testing.T) {
	known := (&unavailable.Error{Reason: "disk full"}).Error()
	unknown := (&unavailable.Error{Reason: "disk full", Unknown: true}).Error()
	if known == unknown || !strings.Contains(known, "disk full") || !strings.Contains(unknown, "may have been done") {
		t.Errorf("texts are %q and %q", known, unknown)
	}
}
