package ui

import (
	"cmp"
	"errors"
	"net/http"
	"net/url"
	"time"

	"sojourn/http/api"
	"sojourn/http/client"
	"sojourn/internal/realm"
)

// refreshHeader marks the requests with which the script refreshes a page. The value refreshIdle
// means that there was no user activity since the previous refresh.
const (
	refreshHeader = "X-Refresh"
	refreshIdle   = "idle"
)

// homeRealmCookie remembers the realm in which the browser's user last signed in to the console.
// Without it, an administrator of the top-level realm whose session expires on a page of a
// sub-realm would be sent to that sub-realm's login page.
const (
	homeRealmCookie   = "sojourn-console-realm"
	homeRealmLifetime = 365 * 24 * time.Hour
)

func (r *Request) isRefresh() bool { return !r.IsPost() && r.Raw.HTTP.Header.Get(refreshHeader) != "" }

// authenticate loads the viewer's session and role, and creates r.Client. It resets the session's
// idle time only if the user is active, so that automatic refreshes do not keep the session alive.
func (r *Request) authenticate() error {
	viewer, err := r.Raw.CallerSession()
	if err != nil {
		return err
	}
	role, err := r.Raw.AdministrativeRole(viewer)
	if api.LacksSecondFactor(err) {
		return stepUpError{realm: viewer.Principal.Realm}
	}
	if err != nil {
		return explainMissingRole(err)
	}
	trigger := api.UserAction
	switch {
	case r.isRefresh() && r.route.ShowsUsers:
		trigger = api.AutoRefresh
	case r.isRefresh():
		trigger = api.UnauditedRefresh
	}
	if r.Client, err = r.newClient(trigger); err != nil {
		return err
	}
	r.Viewer, r.role, r.Realm = viewer, role, viewer.Principal.Realm
	r.Raw.CallerID = viewer.Principal.UniversalID
	if r.Raw.HTTP.Header.Get(refreshHeader) != refreshIdle {
		r.Raw.Touch(viewer)
	}
	if r.readCookie(homeRealmCookie) != string(r.HomeRealm()) {
		r.setCookie(homeRealmCookie, string(r.HomeRealm()), homeRealmLifetime)
	}
	return nil
}

// stepUpError means that the viewer must add a second factor to a session of the realm.
type stepUpError struct{ realm realm.Name }

func (stepUpError) Error() string { return "the session lacks a second factor" }

// redirectToStepUp sends the browser to the login page, which asks only for the missing factor. The
// login applies the realm's MFA policy by itself.
func (r *Request) redirectToStepUp(realmName realm.Name) {
	r.Raw.Writer.Header().Set("Location", r.signInURL(string(realmName))+"&requireMfa=enrolled")
	r.Raw.Writer.WriteHeader(http.StatusFound)
}

func (r *Request) newClient(trigger api.Trigger) (*client.Client, error) {
	// The transport replaces the scheme and host with those of the browser's request.
	return client.New(client.Config{Base: "http://localhost" + r.Raw.Base, Transport: r.Raw.APITransport(r.handler.cfg.API, trigger)})
}

// explainMissingRole converts the API's refusal of a user who has no role, or whose login does not
// meet the requirements for administrators, to the console's error page.
func explainMissingRole(err error) error {
	refusal, ok := errors.AsType[api.Error](err)
	switch {
	case !ok || refusal.Status != http.StatusForbidden:
		return err
	case !api.IsWeakLogin(refusal):
		return &Error{Status: refusal.Status, Title: "The admin console requires an administrative role", Message: "Ask an administrator to assign you a role."}
	}
	return &Error{Status: refusal.Status, Title: "Your sign-in is not strong enough for the console", Message: toSentence(refusal.Message)}
}

// selectRealm sets r.Realm from the realm parameter, and checks the route's role. It checks the
// role first, so that viewers cannot find out which realms exist outside their own.
func (r *Request) selectRealm() error {
	noRealm := NotFound("The realm does not exist", "It may have been deleted. Choose another realm.")
	selected, err := realm.Parse(cmp.Or(r.Query("realm"), string(r.HomeRealm())))
	switch {
	case err != nil:
		return noRealm
	case !selected.IsWithin(r.HomeRealm()):
		return Forbidden("Your role applies only to the realm " + string(r.HomeRealm()) + " and its sub-realms.")
	}
	if _, err := r.Raw.RealmSettings(selected); err != nil {
		if apiErr, _ := r.Raw.ToAPIError(err); apiErr.Status == http.StatusBadRequest { // PingAM's status for an unknown realm
			return noRealm
		}
		return err
	}
	r.Realm = selected
	switch {
	case r.mayUse(r.route):
		return nil
	case r.route.Global:
		return Forbidden("This page requires the role " + r.route.Role.String() + " in the top-level realm.")
	}
	return Forbidden("This page requires the role " + r.route.Role.String() + ".")
}

func (r *Request) mayUse(route Route) bool {
	return r.Has(route.Role) && (!route.Global || r.SeesCluster())
}

// redirectToSignIn sends the browser to the login page of the realm that its user most likely
// belongs to.
func (r *Request) redirectToSignIn() {
	realmName := r.readCookie(homeRealmCookie)
	selected, err := realm.Parse(r.Query("realm"))
	isElsewhere := realmName == "" || err == nil && r.Query("realm") != "" && !selected.IsWithin(realm.Name(realmName))
	if isElsewhere && r.Query("user") == "" { // on a user's page, the realm is that of the displayed user
		realmName = r.Query("realm")
	}
	r.Raw.Writer.Header().Set("Location", r.signInURL(realmName))
	r.Raw.Writer.WriteHeader(http.StatusFound)
}

// signInURL returns the URL of a realm's login page that leads back to the current page.
func (r *Request) signInURL(realmName string) string {
	returnURL := r.Raw.Base + Path
	if r.route.Get != nil {
		returnURL += r.route.Path
		if query := r.Raw.HTTP.URL.RawQuery; query != "" {
			returnURL += "?" + query
		}
	}
	query := url.Values{"goto": {returnURL}}
	if realmName != "" {
		query.Set("realm", realmName)
	}
	return r.Raw.Base + "/XUI/?" + query.Encode()
}
