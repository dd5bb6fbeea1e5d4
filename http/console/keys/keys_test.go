package keys

import (
	"context"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"testing"
	"time"

	"sojourn/cts/clientside"
	"sojourn/http/api/apitest"
	"sojourn/http/console/consoletest"
	"sojourn/http/console/ui"
	"sojourn/http/wire"
)

// rotations is an admin.Keys that records each rotation, and has one more generation after it.
type rotations []string

func (r *rotations) Keys(context.Context) ([]wire.KeyRing, error) {
	active := wire.KeyGeneration{Number: uint32(len(*r) + 1), State: wire.KeyActive, Since: new(time.Now().Add(-73 * time.Hour))}
	return []wire.KeyRing{{Purpose: "authid", Generations: []wire.KeyGeneration{active}}}, nil
}

func (r *rotations) Rotate(ctx context.Context, purposes []string, keep *time.Duration) ([]wire.KeyRing, error) {
	*r = append(*r, fmt.Sprint(purposes, keep))
	return r.Keys(ctx)
}

func TestEachFormRotatesOnce(t *testing.T) {
	var done rotations
	s := consoletest.New(t, consoletest.Config{Screens: []ui.Screen{Screen()}, API: func(c *apitest.Config) { c.Ops.Keys = &done }})
	chief := s.SignIn("/", "chief")
	form := chief.Get("/keys/rotate").Expect(http.StatusOK, "Nobody is signed out")
	form.Submit("Rotate keys", nil).Expect(http.StatusOK, "The keys were rotated", "2 active created 3 days ago")
	form.Submit("Rotate keys", nil).Expect(http.StatusOK, "rotated and revoked nothing")
	refused := chief.Get("/keys/revoke").Submit("Revoke keys", url.Values{"purpose": {"authid"}}).Expect(http.StatusBadRequest, "Check this box")
	refused.Submit("Revoke keys", url.Values{"acknowledged": {"true"}}).Expect(http.StatusOK, "were revoked")
	if want := []string{"[] <nil>", "[authid] 0s"}; !slices.Equal(done, want) {
		t.Errorf("rotated %q, want %q", done, want)
	}
}

func TestEachPurposeIsDescribed(t *testing.T) {
	for _, purpose := range clientside.RingIDs() {
		if describePurpose(string(purpose)) == "" {
			t.Errorf("%s has no description", purpose)
		}
	}
}
