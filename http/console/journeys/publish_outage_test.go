package journeys_test

import (
	"context"
	"net/http"
	"net/url"
	"sync/atomic"
	"testing"

	"sojourn/http/api/admin"
	"sojourn/http/api/apitest"
	"sojourn/http/journeyhistory"
	"sojourn/internal/realm"
	"sojourn/internal/unavailable"
)

// failingTests is a store in which test files cannot be read while isDown is set.
type failingTests struct {
	admin.Attachments

	isDown atomic.Bool
}

func (f *failingTests) Document(ctx context.Context, kind realm.DocumentKind, r realm.Name, id string) (realm.Document, error) {
	if kind == journeyhistory.KindTests && f.isDown.Load() {
		return realm.Document{}, &unavailable.Error{Reason: "no leader"}
	}
	return f.Attachments.Document(ctx, kind, r, id)
}

func TestOutageDuringPublishingIsNoConflict(t *testing.T) {
	var store failingTests
	s, chief := newServerWith(t, func(cfg *apitest.Config) { store.Attachments, cfg.Admin.Attachments = cfg.Admin.Attachments, &store })
	s.storeJourney("Other", true, node{"Ask other", "UsernameCollectorNode", "", map[string]string{"outcome": "failure"}})
	chief.Get(editorPath("Other", "")).Submit("Apply", url.Values{"description": {"changed"}})
	review := chief.Get("/journeys/publish?draft=1&name=Other")
	store.isDown.Store(true)
	review.Submit("Publish", nil).Expect(http.StatusServiceUnavailable, "The draft was not published")
	store.isDown.Store(false)
	review.Submit("Publish", nil).Expect(http.StatusOK, "Version 2 was published")
}
