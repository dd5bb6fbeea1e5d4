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

// stepUpParameters returns the login parameters that bring a session up to its realm's MFA policy,
// or nil if it already meets the policy. It loads the user only if the realm has a policy and the
// session has fewer than two factors.
func (g *Guard) stepUpParameters(r *api.Request, sess session.Session, settings *realm.Settings) (url.Values, error) {
	if !settings.MFA.IsRequiredForAnyUser() && settings.MFA.Mode != realm.MFAEnrolled {
		return nil, nil
	}
	proof := account.SessionProof(sess)
	if slices.Contains(proof.Methods.AMR(), "mfa") {
		return nil, nil
	}
	user, err := g.User(r.Context(), sess.Principal.Realm, sess.Principal.Username)
	if err != nil && !errors.Is(err, identity.ErrNotFound) {
		return nil, err
	}
	need := account.SessionRequirement(settings, user)
	if account.Check(user, proof, need) == account.Satisfied {
		return nil, nil
	}
	root, err := r.RealmSettings(realm.Root)
	if err != nil {
		return nil, err
	}
	parameters := url.Values{"realm": {string(sess.Principal.Realm)}, journey.ParameterRequireMFA: {journey.RequireMFAValue(need)}}
	// The session lacks a required second factor, and the requireMfa parameter tells the login page
	// to ask for it. A custom login page may ignore that parameter and send the user straight back,
	// so force a full login in that case.
	if root.LoginPage != "" || settings.LoginPage != "" {
		parameters.Set("ForceAuth", "true")
	}
	return parameters, nil
}
