package forwardauth

import (
	"cmp"
	"log/slog"
	"net/http"
	"strconv"
	"strings"

	"sojourn/actors/access"
	"sojourn/actors/account"
	"sojourn/actors/journey"
	"sojourn/http/api"
	"sojourn/internal/realm"
)

// rule is what a proxy requires of a session, in the parameters of its forward auth URL.
type rule struct {
	// acr is an authentication level or the name of a journey.
	realm, acr string
	groups     realm.AllowedGroups
	mfa        account.Requirement
	// application is the ID of a stored application, whose requirements addApplication adds.
	application string
	app         realm.ForwardAuthApp
	// policySet must allow the request.
	policySet            string
	allowsAmbiguousPaths bool

	// invalid is a parameter that is no requirement. Ignoring it could admit users whom the operator wants
	// to keep out. hasRequirement is true if another parameter is valid.
	invalid        string
	hasRequirement bool
}

const (
	parameterApplication = "application"
	parameterPolicySet   = "policySet"
)

// parseRule reads a rule. If it has groups but no realm, they are those of the top-level realm, because
// any realm can have a group of the same name.
func parseRule(q api.Query) (r rule) {
	for parameter := range strings.SplitSeq(string(q), "&") {
		name, value := api.ParseParameter(parameter)
		switch {
		case parameter == "":
			continue
		case strings.Contains(parameter, ";"): // Envoy's separator
			r.invalid = parameter
			continue
		case name == "realm" && value != "" && (r.realm == "" || r.realm == value):
			r.realm = value
		case name == "acr" && value != "" && (r.acr == "" || r.acr == value):
			r.acr = value
		case name == parameterApplication && value != "" && (r.application == "" || r.application == value):
			r.application = value
			continue // it counts only together with a realm, because visitors' queries often have this name
		case name == parameterPolicySet && value != "" && (r.policySet == "" || r.policySet == value):
			r.policySet = value
		case name == "allowAmbiguousPaths" && value == "true":
			r.allowsAmbiguousPaths = true
		case name == "group":
			r.groups = append(r.groups, value)
		case name == journey.ParameterRequireMFA && (value == journey.RequireMFA || value == journey.RequireEnrolled || value == "false"):
			r.mfa.MFA = r.mfa.MFA || value == journey.RequireMFA
			r.mfa.Enrolled = r.mfa.Enrolled || value == journey.RequireEnrolled
		default:
			r.invalid = parameter
			continue
		}
		r.hasRequirement = true
	}
	if r.application != "" && (r.realm == "" || len(r.groups) > 0) {
		r.application = ""
		r.invalid = parameterApplication
	}
	if r.policySet != "" && r.realm == "" {
		r.invalid = parameterPolicySet
	}
	if len(r.groups) > 0 {
		r.realm = cmp.Or(r.realm, string(realm.Root))
	}
	return r
}

// addApplication adds the requirements of the stored application that the rule names, if any. Nobody may use one that
// does not exist.
func (r *rule) addApplication(req *api.Request) error {
	if r.application == "" {
		return nil
	}
	name, err := realm.Parse(r.realm)
	if err != nil {
		return api.BadRequest("The forward auth URL has an invalid parameter: realm")
	}
	settings, err := req.RealmSettings(name)
	if err != nil {
		return err
	}
	app, exists := settings.ForwardAuthApps.Find(r.application)
	if !exists {
		const message = "forward auth denied a request, because the proxy names an application that does not exist: add it, or correct the proxy's configuration"
		req.Logger().LogAttrs(req.Context(), req.WarnLevel(), message, slog.String("application", api.Shorten(r.application)))
		return api.Error{Status: http.StatusForbidden, Message: "The forward auth application does not exist"}
	}
	r.app = app
	r.groups = app.AllowedGroups
	r.mfa.MFA = r.mfa.MFA || app.RequireMFA
	return nil
}

// acceptsRealm reports whether the rule accepts sessions of a realm.
func (r rule) acceptsRealm(name realm.Name) bool {
	if r.realm == "" || r.realm == string(name) {
		return true
	}
	wanted, err := realm.Parse(r.realm)
	return err == nil && wanted.Key() == name.Key()
}

// accessRule returns the rule in the form of the access decision.
func (r rule) accessRule() access.Rule {
	converted := access.Rule{Groups: r.groups, MFA: r.mfa}
	if r.acr == "" {
		return converted
	}
	if level, err := strconv.Atoi(r.acr); err == nil {
		converted.Level = level
		converted.HasLevel = true
	} else {
		converted.Journey = r.acr
	}
	return converted
}

// parameterName returns the name in "name=value", for a message. The value could be a visitor's secret.
func parameterName(parameter string) string {
	name, _, _ := strings.Cut(parameter, "=")
	return api.Shorten(name)
}
