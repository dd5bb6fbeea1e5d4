package admin

import (
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"sojourn/actors/tree"
	"sojourn/http/api"
	"sojourn/http/journeyhistory"
	"sojourn/http/service/config"
	"sojourn/http/service/journeys"
	"sojourn/internal/realm"
)

// checkLockout returns a 422 error that explains how the change that tx makes in a realm's settings could
// lock administrators out. It checks only requests with the parameter keepAccess=true.
func (c Config) checkLockout(r *api.Request, tx *config.Tx, change *config.SettingsChange) error {
	if r.Query.Get("keepAccess") != "true" {
		return nil
	}
	check := lockoutCheck{Config: c, r: r, tx: tx, realm: change.Realm, before: &change.Before, after: &change.After}
	for _, find := range []func() (string, error){
		check.findPublicURLRisk, check.findCookieRisk, check.findJourneyRisk, check.findSecondFactorRisk, check.findDisabledJourneyRisk, check.findFirstFactorRisk,
		check.findCallerRisk, check.findOthersRisk,
	} {
		switch risk, err := find(); {
		case err != nil:
			return err
		case risk != "":
			return api.Error{Status: http.StatusUnprocessableEntity, Message: risk}
		}
	}
	return nil
}

// lockoutCheck compares the settings of one realm before and after a change. Each of its methods returns a
// sentence that describes a risk, or "".
type lockoutCheck struct {
	Config

	r             *api.Request
	tx            *config.Tx
	realm         realm.Name
	before, after *realm.Settings
}

// findCookieRisk checks that browsers at the request's URL would still send the session cookie.
func (c lockoutCheck) findCookieRisk() (string, error) {
	before, after := c.before.Deployment.Cookies, c.after.Deployment.Cookies
	host := strings.ToLower((&url.URL{Host: c.r.HTTP.Host}).Hostname())
	switch {
	case after.Name != before.Name:
		return "A new cookie name signs out every user, including you", nil
	case after.Secure && !before.Secure && c.r.HTTP.TLS == nil && !c.after.Deployment.HasHTTPSOrigin():
		return "Browsers send a Secure cookie only over HTTPS, so users could not sign in over plain HTTP", nil
	case len(after.Domains) > 0 && !slices.Equal(after.Domains, before.Domains) && !realm.CookieDomainsCover(after.Domains, host):
		return "None of the cookie domains covers " + host + ", so users could not sign in at this host", nil
	}
	return "", nil
}

// findJourneyRisk checks that the default journey and the administrators' journey can still be used.
func (c lockoutCheck) findJourneyRisk() (string, error) {
	allowed := c.after.LoginJourneys
	for _, journey := range []struct{ purpose, before, after string }{
		{"default journey", c.before.DefaultTree, c.after.DefaultTree},
		{"administrators' journey", c.before.Administrators.Journey, c.after.Administrators.Journey},
	} {
		if journey.after == "" || journey.after == journey.before && slices.Equal(allowed, c.before.LoginJourneys) {
			continue
		}
		if len(allowed) > 0 && !slices.Contains(allowed, journey.after) {
			return fmt.Sprintf("The %s of realm %s, %q, would not be in journeys.allowedForLogin, so users could not sign in with it", journey.purpose, c.realm, journey.after), nil
		}
		if journey.after == journey.before {
			continue
		}
		set, err := c.loadJourneys(journey.after)
		if err != nil {
			return "", err
		}
		if set.Trees[journey.after] == nil {
			return fmt.Sprintf("Realm %s has no journey %q, so users could not sign in with its %s", c.realm, journey.after, journey.purpose), nil
		}
		if obstacle := (journeys.LockoutRule{Settings: c.after, Types: c.NodeTypes}).FindObstacle(set, journey.after); obstacle != "" {
			return fmt.Sprintf("Users could not sign in with the %s of realm %s: %s", journey.purpose, c.realm, obstacle), nil
		}
	}
	return "", nil
}

// loadJourneys returns the named journeys with their inner journeys, as they would be after the change.
func (c lockoutCheck) loadJourneys(names ...string) (set *tree.Set, err error) {
	var writes []realm.DocumentWrite
	for _, w := range c.tx.Writes() {
		if w.Realm == c.realm {
			writes = append(writes, w.DocumentWrite())
		}
	}
	err = c.Service.ReadJourneys(c.r.Context(), c.realm, func(h *journeyhistory.History) error {
		_, set, _ = h.SimulateWrites(c.SignIn.Derived(c.after.SignIn), names, writes)
		return nil
	})
	return set, err
}

// callerBelongsTo reports whether the caller is a user of a realm. The operator is not.
func callerBelongsTo(r *api.Request, name realm.Name) bool {
	if r.CallerID == api.OperatorID {
		return false
	}
	caller, err := r.CallerSession()
	return err == nil && caller.Principal.Realm == name
}

// findCallerRisk checks that the caller's session would still be that of an administrator.
func (c lockoutCheck) findCallerRisk() (string, error) {
	if !callerBelongsTo(c.r, c.realm) {
		return "", nil
	}
	caller, err := c.r.CallerSession()
	if err != nil {
		return "", err
	}
	if keeps, err := c.r.KeepsAdministratorRole(caller, c.after); keeps || err != nil {
		return "", err
	}
	return "Your current session would lose the administrator role. To get it back, you would have to sign in again and meet the new requirement", nil
}

// findOthersRisk describes how the new settings could lock out the realm's other administrators, such as by a
// stricter sign-in requirement. A requirement that the caller's own session meets is known to be achievable.
func (c lockoutCheck) findOthersRisk() (string, error) {
	before, after := c.before.Administrators, c.after.Administrators
	for _, group := range c.before.Roles.Administrators {
		if c.after.Roles.HighestRole([]string{group}) < realm.Administrator {
			return fmt.Sprintf("The members of the group %q would lose the administrator role in realm %s", group, c.realm), nil
		}
	}
	switch {
	case callerBelongsTo(c.r, c.realm):
	case after.Level > before.Level:
		return fmt.Sprintf("The administrators of realm %s would lose their role, unless they sign in with a journey that reaches authentication level %d", c.realm, after.Level), nil
	case after.Journey != "" && after.Journey != before.Journey:
		return fmt.Sprintf("The administrators of realm %s would lose their role, unless they can sign in with the journey %q", c.realm, after.Journey), nil
	}
	return "", nil
}
