package admin_test

import (
	"encoding/json"
	"net/http"
	"net/url"
	"strings"
	"testing"
	"time"

	"sojourn/http/api/apitest"
	"sojourn/http/wire"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

func TestTrialStateIsBoundToCallerProviderAndTime(t *testing.T) {
	fixture := apitest.New(t)
	for _, settings := range fixture.Realms {
		settings.IdentityProviders = realm.IdentityProviders{{Name: "office", Disabled: true}, {Name: "other"}}
	}
	callers := map[string]apitest.Request{"operator": {Header: apitest.Bearer(apitest.OperatorToken)}}
	for _, name := range []string{"ann", "bob"} {
		fixture.Users.PutIdentity(t.Context(), identity.Identity{Realm: "/", Name: name}.WithAdmin(true), false)
		token, _ := fixture.Login("/", name)
		callers[name] = apitest.Request{Cookie: token}
	}
	const office = "/realm-config/services/SocialIdentityProviders/oidcConfig/office"
	start := func(caller string) string {
		request := callers[caller]
		request.Path = office + "?_action=startTrial"
		var trial wire.ProviderTrial
		json.Unmarshal(fixture.Do(request).Body.Bytes(), &trial)
		location, _ := url.Parse(trial.URL)
		return location.Query().Get("state")
	}
	finish := func(description, caller, path, state string, want int) {
		t.Helper()
		request := callers[caller]
		request.Path, request.Body = path+"?_action=finishTrial", `{"parameters":{"code":"1","state":"`+state+`"}}`
		if got := fixture.Do(request); got.Code != want {
			t.Errorf("%s: got %d %s, want %d", description, got.Code, got.Body, want)
		}
	}
	state := start("ann")
	if realmName, provider, ok := wire.ParseTrialState(state); !ok || realmName != "/" || provider != "office" {
		t.Errorf("the state %q names %q and %q", state, realmName, provider)
	}
	finish("the same administrator", "ann", office, state, http.StatusOK)
	finish("started by the operator", "bob", office, start("operator"), http.StatusOK)
	finish("another administrator", "bob", office, state, http.StatusBadRequest)
	finish("another identity provider", "ann", strings.Replace(office, "office", "other", 1), state, http.StatusBadRequest)
	finish("another realm", "ann", "/realms/alpha"+office, state, http.StatusBadRequest)
	finish("a later expiry", "ann", office, strings.Replace(state, ".1", ".2", 1), http.StatusBadRequest)
	finish("no state", "ann", office, "", http.StatusBadRequest)
	fixture.Now = fixture.Now.Add(10 * time.Minute)
	finish("expired", "ann", office, state, http.StatusBadRequest)
}
