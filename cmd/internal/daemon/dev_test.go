package daemon

import (
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"testing"

	"sojourn/http/wire"
	"sojourn/internal/realm"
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

// Development mode stores copies of built-in journeys, because programs read and edit them by name.
func TestDevelopmentModeRunsTheJourneysOfProduction(t *testing.T) {
	t.Parallel()
	s := newTestServer(t)
	const switches = `{"signIn":{"passkey":"enabled","authenticatorApp":"enabled","providers":"enabled","registration":"enabled","passwordReset":"enabled"}}`
	s.requireOK(s.do(http.MethodPost, "/json/global-config/realms?_action=create&"+wire.ParamDefaultJourney+"=true", `{"name":"real"}`, s.operatorHeader()...))
	s.changeAs(http.MethodPatch, "/realms/root/realms/real/realm-config/services/sojourn", switches)
	describe := func(r realm.Name) map[string]any {
		catalog := s.changes.realms.Catalog
		signIn := must(catalog.Settings(t.Context(), r)).SignIn
		found := map[string]any{"switches": signIn}
		for _, name := range append(signIn.ProvidedJourneys(true), "Login") {
			found[name] = must(catalog.CurrentPlan(t.Context(), r, name)).Version
		}
		return found
	}
	want := describe("/real")
	for _, r := range []realm.Name{realm.Root, demoRealm} {
		if got := describe(r); !maps.Equal(got, want) {
			t.Errorf("realm %s:\ngot  %v\nwant %v", r, got, want)
		}
	}
}
