package forwardauth

import (
	"errors"
	"net/url"
	"slices"

	"sojourn/actors/account"
	"sojourn/actors/journey"
	"sojourn/cts/session"
	"sojourn/http/api"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

// stepUpParameters returns the parameters of the login that brings a session up to its realm's MFA
// policy, or nil if it meets the policy. It reads the user only if the realm has a policy and the session
// has less than two factors.
func (g *Guard) stepUpParameters(r *api.Request, x session.Session, settings *realm.Settings) (url.Values, error) {
	if !settings.MFA.IsRequiredForAnyUser() && settings.MFA.Mode != realm.MFAEnrolled {
		return nil, nil
	}
	proof := account.SessionProof(x)
	if slices.Contains(proof.Methods.AMR(), "mfa") {
		return nil, nil
	}
	who, err := g.User(r.Context(), x.Principal.Realm, x.Principal.Username)
	if err != nil && !errors.Is(err, identity.ErrNotFound) {
		return nil, err
	}
	mixed := g.Mixed()
	need := account.SessionRequirement(settings, who, mixed)
	if account.Check(who, proof, need) == account.Satisfied {
		return nil, nil
	}
	root, err := r.RealmSettings(realm.Root)
	if err != nil {
		return nil, err
	}
	parameters := url.Values{"realm": {string(x.Principal.Realm)}, journey.ParameterRequireMFA: {journey.RequireMFAValue(need)}}
	// A custom login page or a 0.3.0 member may ignore requireMfa, and would send the user straight back.
	if mixed || root.LoginPage != "" || settings.LoginPage != "" {
		parameters.Set("ForceAuth", "true")
	}
	return parameters, nil
}
