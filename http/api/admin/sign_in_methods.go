package admin

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"slices"

	"sojourn/actors/catalog"
	"sojourn/http/api"
	"sojourn/http/service/config"
	"sojourn/http/wire"
	"sojourn/internal/realm"
	"sojourn/internal/realm/settings"
)

// SignInEnvironment is what a realm's sign-in methods depend on, apart from its settings.
type SignInEnvironment interface {
	// TreeLinks returns the links on the realm's login and account pages, or nil if they are unknown.
	TreeLinks(context.Context, realm.Name) *realm.TreeLinks
	CanSendEmail() bool
	// Derived returns the journeys that a realm with the given sign-in methods has without storing them.
	Derived(realm.SignIn) catalog.Derived
	// SupportsSwitches reports whether all members enforce the sign-in methods.
	SupportsSwitches() bool
}

// listSignInMethods responds with the state of each sign-in method of the realm.
func (c Config) listSignInMethods(r *api.Request) error {
	var links []realm.TreeLink
	if all := c.SignIn.TreeLinks(r.Context(), r.Realm); all != nil {
		links = slices.Concat(all.Login, all.Account)
	}
	var bodies [][]byte
	for m := range r.Settings.SignIn {
		body, err := json.Marshal(describeSignInMethod(realm.SignInMethod(m), r.Settings, links, c.SignIn.CanSendEmail()))
		if err != nil {
			return err
		}
		bodies = append(bodies, body)
	}
	return api.WriteResults(r, bodies)
}

func describeSignInMethod(m realm.SignInMethod, s *realm.Settings, links []realm.TreeLink, canSendEmail bool) wire.SignInMethod {
	info := realm.SignInMethods()[m]
	isOffered := info.Journey == "" || slices.ContainsFunc(links, func(l realm.TreeLink) bool { return l.Tree == info.Journey })
	method := wire.SignInMethod{Name: info.Name, Enabled: s.SignIn[m] == realm.Enabled || s.SignIn[m] == realm.ByJourneys && isOffered}
	switch {
	case !method.Enabled:
	case !isOffered && s.SignIn.Blocks(info.Journey):
		method.Obstacle = "it needs passwords, which are disabled"
	case info.NeedsEmail && !canSendEmail:
		method.Obstacle = "the server cannot send email yet"
	case m == realm.MethodProviders && !slices.ContainsFunc(s.IdentityProviders, func(p *realm.IdentityProvider) bool { return !p.Disabled }):
		method.Obstacle = "the realm has no enabled identity provider"
	case !isOffered:
		method.Obstacle = fmt.Sprintf("the realm's journey %s is disabled or has no link", info.Journey)
	case info.Journey != "" && m != realm.MethodAuthenticatorApp && len(s.LoginJourneys) > 0 && !slices.Contains(s.LoginJourneys, info.Journey):
		method.Obstacle = fmt.Sprintf("journeys.allowedForLogin lacks the journey %s, so it signs nobody in", info.Journey)
	}
	return method
}

// checkSwitchesSupported refuses a change that a member of release 0.4.0 would ignore.
func (c Config) checkSwitchesSupported(before, after *realm.Settings) error {
	if before.SignIn == after.SignIn && before.MFA.RequirePasskey == after.MFA.RequirePasskey || c.SignIn.SupportsSwitches() {
		return nil
	}
	return api.Error{Status: http.StatusConflict, Message: "Members of release 0.4.0 would ignore the sign-in methods and mfa.requirePasskey: finish the upgrade first"}
}

// addInitialSignIn enables the sign-in methods that a new realm starts with.
func (c Config) addInitialSignIn(ctx context.Context, tx *config.Tx, name realm.Name) error {
	layers, err := c.Service.Layers(ctx, tx, name)
	if err != nil || !c.SignIn.SupportsSwitches() {
		return err
	}
	inherited, _ := layers.Settings() // an invalid value does not affect the others
	body := settings.InitialSignIn(inherited.SignIn)
	if body == nil {
		return nil
	}
	return tx.Write(ctx, realm.DocumentWrite{Document: realm.Document{Kind: realm.KindSettings, Realm: name, ID: realm.DocumentSojourn, Body: body}})
}
