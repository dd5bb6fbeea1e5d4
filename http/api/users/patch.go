package users

import (
	"errors"
	"slices"
	"strconv"
	"strings"

	"sojourn/http/api"
	"sojourn/http/wire"
	"sojourn/internal/amjson"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

// patch changes what a list of operations names. When somebody was faster it is done again, on
// what is stored then.
func (c Config) patch(r *api.Request) error {
	p, err := api.ParsePrecondition(r)
	if err != nil {
		return err
	}
	body, err := r.Body()
	if err != nil {
		return err
	}
	operations, err := wire.DecodePatch(body)
	if err != nil {
		return err
	}
	name, as, err := subject(r, realm.Administrator)
	if err != nil {
		return err
	}
	if as == realm.User {
		return c.changeOwn(r, func(now identity.Identity) (wire.User, error) { return patchedUser(operations, now) })
	}
	for range maxTries {
		found, err := c.Store.Identity(r.Context(), r.Realm, name)
		if err != nil {
			return err
		}
		if !api.MatchesRevision(p, showUser(r, found).Rev) {
			return realm.ErrConflict
		}
		u, err := patchedUser(operations, found)
		if err != nil {
			return err
		}
		if found, err = c.change(r, found, u, true); err == nil {
			return answerUser(r, found, false, "")
		}
		if !errors.Is(err, realm.ErrConflict) {
			return err
		}
	}
	return realm.ErrConflict
}

// patchedUser is what a patch changes of a user, as a client would send it.
func patchedUser(patch []wire.PatchOperation, now identity.Identity) (u wire.User, err error) {
	changed, err := patched(patch, func(attribute string) []string { return filterable(now).Values(attribute) })
	if err != nil {
		return u, err
	}
	text, err := amjson.Marshal(changed)
	if err != nil {
		return u, err
	}
	if err := u.UnmarshalJSON(text); err != nil {
		return u, err
	}
	return u, checkUser(u)
}

// patched is what a patch makes of the attributes that it names; now are the values that one has.
// Nested attributes stand under their path.
func patched(patch []wire.PatchOperation, now func(attribute string) []string) (map[string][]string, error) {
	if len(patch) > maxAttributes {
		return nil, api.BadRequest("Too many operations: split the patch into several requests")
	}
	changed := map[string][]string{}
	for _, p := range patch {
		attribute, at := pointed(p.Field)
		values, known := changed[attribute]
		if !known {
			values = now(attribute)
		}
		values, ok := applied(p, at, slices.Clone(values))
		if attribute == "" || !ok {
			return nil, api.BadRequest("The operation " + api.Shorten(p.Operation) + " is not supported for " + api.Shorten(p.Field))
		}
		changed[attribute] = values
	}
	return changed, nil
}

// pointed reads a JSON pointer: the attribute, and which of its values is meant, "" for all
// and "-" for a new one.
func pointed(pointer string) (attribute, at string) {
	attribute = strings.TrimPrefix(pointer, "/")
	if i := strings.LastIndexByte(attribute, '/'); i >= 0 {
		if last := attribute[i+1:]; last == "-" || last != "" && strings.Trim(last, "0123456789") == "" {
			attribute, at = attribute[:i], last
		}
	}
	return strings.NewReplacer("~1", "/", "~0", "~").Replace(attribute), at
}

// applied are the values of an attribute after an operation; false where that cannot be.
func applied(p wire.PatchOperation, at string, values []string) (after []string, ok bool) {
	n, err := strconv.Atoi(at)
	one := err == nil && n < len(values)
	added := slices.DeleteFunc(slices.Clone(p.Values), func(value string) bool { return slices.Contains(values, value) })
	switch {
	case p.Operation == "add" && (at == "-" || at == "" && !p.OneText):
		return append(values, added...), true
	case at == "" && (p.Operation == "add" || p.Operation == "replace"):
		return p.Values, true
	case p.Operation == "replace" && one:
		return slices.Replace(values, n, n+1, p.Values...), true
	case p.Operation == "remove" && one:
		return slices.Delete(values, n, n+1), true
	case p.Operation == "remove" && at == "" && len(p.Values) > 0:
		return slices.DeleteFunc(values, func(value string) bool { return slices.Contains(p.Values, value) }), true
	case p.Operation == "remove" && at == "":
		return nil, true
	}
	return nil, false
}
