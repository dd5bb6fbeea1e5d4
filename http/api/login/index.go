package login

import (
	"net/http"
	"strconv"
	"strings"

	"sojourn/actors/journey"
	"sojourn/http/api"
	"sojourn/internal/realm"
)

type index struct {
	// kind and value are authIndexType and authIndexValue as the client asked.
	kind, value string
	// tree is empty for the realm's default; wanted, when not nil, stands in its
	// place. realm is set when an advice names one.
	tree   string
	wanted *journey.Goal
	realm  realm.Name
	// transaction is the id of the one to authorise, empty for none.
	transaction string
	// force runs the tree though a session would satisfy it.
	force bool
}

// maxIndexValue bounds authIndexValue in bytes. It travels inside authId.
const maxIndexValue = 1 << 10

// AM's words for an index type that it knows but does not serve here.
var (
	errIndexUnknown = api.BadRequest("Unknown Authentication Index Type")
	errIndexDenied  = api.BadRequest("Authentication Type Denied")
	errModuleDenied = api.Error{Status: http.StatusUnauthorized, Message: "Module Based Authentication is not allowed."}
	errLevelDenied  = api.BadRequest(journey.ErrLevel.Error())
	errIndexValue   = api.BadRequest("The authIndexValue is too long")
)

// readIndex reads authIndexType and authIndexValue. Types are compared without
// case, as in AM.
func readIndex(r *api.Request) (index, error) {
	kind, value := r.Query.Get("authIndexType"), r.Query.Get("authIndexValue")
	if len(value) > maxIndexValue {
		return index{}, errIndexValue
	}
	switch lower := strings.ToLower(kind); lower {
	case "":
		return index{}, nil
	case "service":
		return index{kind: lower, value: value, tree: value}, nil
	case "composite_advice":
		wanted, err := parseAdvice(value)
		wanted.kind, wanted.value, wanted.force = lower, value, true
		return wanted, err
	case "module":
		return index{}, errModuleDenied
	case "level":
		level, err := parseLevel(value)
		if err != nil {
			return index{}, err
		}
		return index{kind: lower, value: value, wanted: &journey.Goal{Level: level, ByLevel: true}}, nil
	case "transaction":
		return index{kind: lower, value: value, transaction: value, force: true}, nil
	case "resource", "user", "role":
		return index{}, errIndexDenied
	}
	return index{}, errIndexUnknown
}

// parseLevel reads the level that a session is to reach. Below 1 every tree would do,
// and the question which one is a list of them all.
func parseLevel(text string) (int, error) {
	level, err := strconv.Atoi(text)
	if err != nil || level < 1 {
		return 0, errLevelDenied
	}
	return level, nil
}

// want is what the advice wants of a tree.
func (i *index) want() *journey.Goal {
	if i.wanted == nil {
		i.wanted = &journey.Goal{}
	}
	return i.wanted
}
