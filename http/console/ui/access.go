package ui

import (
	"cmp"
	"errors"
	"net/http"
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
	r.Viewer = viewer
	role, err := r.Raw.AdministrativeRole(viewer)
	if api.LacksSecondFactor(err) {
		return errMissingFactor
	}
	if err != nil {
		r.needsNewLogin = api.IsWeakLogin(err)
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
	r.role = role
	r.Realm = viewer.Principal.Realm
	r.Raw.CallerID = viewer.Principal.UniversalID
	if r.Raw.HTTP.Header.Get(refreshHeader) != refreshIdle {
		r.Raw.Touch(viewer)
	}
	if r.readCookie(homeRealmCookie) != string(r.HomeRealm()) {
		r.setCookie(homeRealmCookie, string(r.HomeRealm()), homeRealmLifetime)
	}
	return nil
}

var errMissingFactor = errors.New("the session lacks a second factor")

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
