package login

import (
	"errors"
	"net/http"
	"strconv"
	"strings"

	"sojourn/actors/chain"
	"sojourn/actors/journey"
	"sojourn/http/api"
	"sojourn/internal/realm"
)

// authIndex is the parsed form of the authIndexType and authIndexValue parameters, which select the
// journey for a login.
type authIndex struct {
	// kind and value hold the query parameters authIndexType (in lowercase) and authIndexValue,
	// with which the client selects the journey to run.
	kind, value string
	// tree names the journey that the request asks for; empty means the realm's default. criteria,
	// if not nil, instead selects the journey from a list of acceptable journeys or by
	// authentication level. realm is set if the request's composite advice (PingAM's XML login
	// conditions) names a realm.
	tree     string
	criteria *journey.Goal
	realm    realm.Name
	// hasModule is true if criteria accepts the login with an authentication module.
	hasModule bool
	// transactionID identifies the pending operation that the user approves by completing this
	// login (PingAM's transactional authorization). It is empty for an ordinary login.
	transactionID string
	// force runs the journey even if the caller's existing session would be sufficient.
	force bool
}

// maxIndexValueBytes limits the length of authIndexValue, because every authId includes the value.
const maxIndexValueBytes = 1 << 10

// Errors for unsupported or invalid authIndex parameters. The messages follow PingAM where it has
// one.
var (
	errIndexUnknown      = api.BadRequest("Unknown Authentication Index Type")
	errIndexDenied       = api.BadRequest("Authentication Type Denied")
	errModuleDenied      = api.Error{Status: http.StatusUnauthorized, Message: "Module Based Authentication is not allowed."}
	errNoModule          = api.Error{Status: http.StatusNotFound, Message: "Authentication Module Not Found"}
	errLevelDenied       = api.BadRequest(journey.ErrLevel.Error())
	errIndexValueTooLong = api.BadRequest("The authIndexValue is too long")
)

// parseAuthIndex parses the authIndexType and authIndexValue parameters, which select the journey
// to run. The type is case-insensitive, as in PingAM.
func parseAuthIndex(r *api.Request) (authIndex, error) {
	kind, value := r.Query.Get("authIndexType"), r.Query.Get("authIndexValue")
	if len(value) > maxIndexValueBytes {
		return authIndex{}, errIndexValueTooLong
	}
	switch lower := strings.ToLower(kind); lower {
	case "":
		return authIndex{}, nil
	case "service":
		return authIndex{kind: lower, value: value, tree: value}, nil
	case "composite_advice":
		idx, err := parseAdvice(value)
		idx.kind, idx.value, idx.force = lower, value, true
		return idx, err
	case "module":
		idx := authIndex{kind: lower, value: value}
		idx.addModule(value)
		return idx, nil
	case "level":
		level, err := parseLevel(value)
		if err != nil {
			return authIndex{}, err
		}
		return authIndex{kind: lower, value: value, criteria: &journey.Goal{Level: level, ByLevel: true}}, nil
	case "transaction":
		return authIndex{kind: lower, value: value, transactionID: value, force: true}, nil
	case "resource", "user", "role":
		return authIndex{}, errIndexDenied
	}
	return authIndex{}, errIndexUnknown
}

// parseLevel parses a required authentication level. It rejects levels below 1, because they match
// every journey and the list of choices would reveal all journey names.
func parseLevel(s string) (int, error) {
	level, err := strconv.Atoi(s)
	if err != nil || level < 1 {
		return 0, errLevelDenied
	}
	return level, nil
}

// addModule makes the login with the named authentication module acceptable.
func (idx *authIndex) addModule(name string) {
	idx.hasModule = true
	idx.ensureCriteria().Trees = append(idx.ensureCriteria().Trees, chain.ModuleJourney(name))
}

// explainStartError replaces the error for a missing journey with PingAM's, if the request has asked for a module.
func (idx *authIndex) explainStartError(err error, settings *realm.Settings) error {
	switch {
	case !idx.hasModule || !errors.Is(err, journey.ErrNoTree):
		return err
	case !settings.AllowsModuleLogin:
		return errModuleDenied
	}
	return errNoModule
}

// ensureCriteria returns the criteria for selecting a journey, and allocates them on first use.
func (idx *authIndex) ensureCriteria() *journey.Goal {
	if idx.criteria == nil {
		idx.criteria = &journey.Goal{}
	}
	return idx.criteria
}
