package client_test

import (
	"net/http"
	"testing"

	"sojourn/http/client"
)

// A write that returns 503 may have succeeded, and its repetition would then report a conflict.
func TestDraftWriteIsNotRetried(t *testing.T) {
	replies := []reply{{status: http.StatusServiceUnavailable}, {status: http.StatusPreconditionFailed}}
	withScript(t, replies, func(t *testing.T, c *client.Client, _ *script) {
		t.Helper()
		if _, err := c.PutJourneyDraft(t.Context(), "/", "Login", "1", []byte("{}")); !client.IsStatus(err, http.StatusServiceUnavailable) {
			t.Errorf("got %v, want status 503", err)
		}
	})
}
