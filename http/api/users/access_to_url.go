package users

import (
	"cmp"
	"errors"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"sojourn/actors/access"
	"sojourn/http/api"
	"sojourn/http/wire"
	"sojourn/internal/policy"
	"sojourn/internal/realm"
	"sojourn/internal/urlmatch"
	"sojourn/internal/users/identity"
)

// page is the URL and method of the request that an access check is about.
type page struct{ origin, host, target, method string }

// parsePage returns the zero value unless text is a web URL. The target stays as it was typed.
func parsePage(text, method string) page {
	scheme, rest, _ := strings.Cut(text, "://")
	rest, _, _ = strings.Cut(rest, "#") // browsers do not send it
	end := strings.IndexAny(rest+"/", "/?")
	p := page{origin: realm.WebOrigin(scheme + "://" + rest[:end]), target: "/" + strings.TrimPrefix(rest[end:], "/"), method: cmp.Or(method, http.MethodGet)}
	u, err := url.Parse(p.origin)
	if err != nil || p.origin == "" {
		return page{}
	}
	p.host = strings.ToLower(u.Hostname())
	return p
}

// findApplications returns the forward auth applications on the page's host. If the request names a policy set, it
// instead returns an application that has only that set.
func (p page) findApplications(r *api.Request) []realm.ForwardAuthApp {
	if set := r.Query.Get("policySet"); set != "" {
		return []realm.ForwardAuthApp{{ID: set, PolicySet: set}}
	}
	return slices.DeleteFunc(r.Settings.ForwardAuthApps.Sorted(), func(app realm.ForwardAuthApp) bool { return app.Host() != p.host })
}

// checkPage predicts the response of forward auth to a user's request for a page of an application.
func (c Config) checkPage(r *api.Request, user identity.Identity, app realm.ForwardAuthApp, p page) (a wire.Access, needsMFA bool, err error) {
	a = wire.Access{ID: app.ID, Name: app.DisplayName()}
	rule := access.ClientRule(app.AsClient())
	var visit urlmatch.Visit
	if app.DependsOnPath() {
		if visit, err = urlmatch.ParseVisit(cmp.Or(app.Origin(), p.origin), p.target, []string{p.method}, app.AllowAmbiguousPaths); err != nil {
			a.Reason = err.Error()
			return a, false, nil
		}
		rule.Paths = app.RulesFor(visit)
	}
	d, needsMFA := access.Predict(&user, r.Settings, rule, r.Now)
	a.Allowed = d.Outcome == access.Allowed
	a.Reason = explainAccess(rule, d, needsMFA)
	if !a.Allowed {
		return a, needsMFA, nil
	}
	reasons := []string{a.Reason}
	for _, path := range rule.Paths {
		reasons = append(reasons, "the rule for "+path.String()+" admits the user")
	}
	if app.PolicySet != "" {
		verdict, followed, err := access.PredictPolicies(r.Context(), c.Policies, app.PolicySet, visit, user, r.Settings, r.Now)
		if errors.Is(err, policy.ErrNoSet) {
			return a, false, api.Error{Status: http.StatusBadRequest, Message: "The policy set " + api.Shorten(app.PolicySet) + " does not exist"}
		} else if err != nil {
			return a, false, err
		}
		if a.Allowed = verdict.IsAllowed; !a.Allowed {
			reasons = nil
		}
		for _, advice := range followed {
			reasons = append(reasons, "requires "+advice.Describe())
		}
		reasons = append(reasons, verdict.Explain())
	}
	a.Reason = strings.TrimPrefix(strings.Join(reasons, "; "), "; ")
	return a, needsMFA, nil
}
