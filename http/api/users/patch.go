package users

import (
	"errors"
	"slices"
	"strconv"
	"strings"

	"sojourn/http/api"
	"sojourn/http/service/users"
	"sojourn/http/wire"
	"sojourn/internal/amjson"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

// patchUser handles PATCH of a user. After a concurrent change, it applies the operations again to
// the newly stored user.
func (c Config) patchUser(r *api.Request) error {
	precondition, err := api.ParsePrecondition(r)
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
	name, role, err := authorizeTargetUser(r, realm.Administrator)
	if err != nil {
		return err
	}
	if role == realm.User {
		return c.updateOwnProfile(r, func(current identity.Identity) (wire.User, error) { return patchToUpdate(operations, current) })
	}
	for range maxUpdateAttempts {
		stored, err := c.Service.Identity(r.Context(), r.Realm, name)
		if err != nil {
			return err
		}
		if !api.MatchesRevision(precondition, toWireUser(r, stored).Rev) {
			return realm.ErrConflict
		}
		u, err := patchToUpdate(operations, stored)
		if err != nil {
			return err
		}
		if stored, err = c.updateUser(r, stored, u, relianceOf(precondition, relianceOfPatch(operations))); err == nil {
			return writeUser(r, stored, false, "")
		}
		if !errors.Is(err, realm.ErrConflict) {
			return err
		}
	}
	return realm.ErrConflict
}

// relianceOfPatch returns users.OnNothing if the operations only replace or remove whole attributes, as a PUT does.
func relianceOfPatch(patch []wire.PatchOperation) users.Reliance {
	for _, op := range patch {
		if _, index := parseJSONPointer(op.Field); index != "" || op.Operation != "replace" && (op.Operation != "remove" || len(op.Values) > 0) {
			return users.OnEverything
		}
	}
	return users.OnNothing
}

// patchToUpdate applies patch to the current user and returns the changed fields in the form of a
// PUT body.
func patchToUpdate(patch []wire.PatchOperation, current identity.Identity) (u wire.User, err error) {
	changed, err := applyPatch(patch, func(attribute string) []string { return filterRecord(current).Values(attribute) })
	if err != nil {
		return u, err
	}
	data, err := amjson.Marshal(changed)
	if err != nil {
		return u, err
	}
	return users.Decode(data)
}

// applyPatch applies the patch operations and returns the new values of the attributes that they
// change. The function currentValues supplies an attribute's values before the patch. Nested
// attributes are keyed by their path.
func applyPatch(patch []wire.PatchOperation, currentValues func(attribute string) []string) (map[string][]string, error) {
	if len(patch) > users.MaxAttributes {
		return nil, api.BadRequest("Too many operations: split the patch into several requests")
	}
	changed := map[string][]string{}
	for _, op := range patch {
		attribute, index := parseJSONPointer(op.Field)
		values, known := changed[attribute]
		if !known {
			values = currentValues(attribute)
		}
		values, ok := applyOperation(op, index, slices.Clone(values))
		if attribute == "" || !ok {
			return nil, api.BadRequest("The operation " + api.Shorten(op.Operation) + " is not supported for " + api.Shorten(op.Field))
		}
		changed[attribute] = values
	}
	return changed, nil
}

// parseJSONPointer splits a JSON pointer (RFC 6901) into an attribute name and an array index. The
// index is "" for the whole attribute and "-" for appending a value.
func parseJSONPointer(pointer string) (attribute, index string) {
	attribute = strings.TrimPrefix(pointer, "/")
	if i := strings.LastIndexByte(attribute, '/'); i >= 0 {
		if last := attribute[i+1:]; last == "-" || last != "" && strings.Trim(last, "0123456789") == "" {
			attribute, index = attribute[:i], last
		}
	}
	return strings.NewReplacer("~1", "/", "~0", "~").Replace(attribute), index
}

// applyOperation returns an attribute's values after one patch operation. ok is false if the
// operation is unsupported or the index is out of range.
func applyOperation(op wire.PatchOperation, index string, values []string) (after []string, ok bool) {
	n, err := strconv.Atoi(index)
	validIndex := err == nil && n < len(values)
	added := slices.DeleteFunc(slices.Clone(op.Values), func(value string) bool { return slices.Contains(values, value) })
	switch {
	case op.Operation == "add" && (index == "-" || index == "" && !op.OneText):
		return append(values, added...), true
	case index == "" && (op.Operation == "add" || op.Operation == "replace"):
		return op.Values, true
	case op.Operation == "replace" && validIndex:
		return slices.Replace(values, n, n+1, op.Values...), true
	case op.Operation == "remove" && validIndex:
		return slices.Delete(values, n, n+1), true
	case op.Operation == "remove" && index == "" && len(op.Values) > 0:
		return slices.DeleteFunc(values, func(value string) bool { return slices.Contains(op.Values, value) }), true
	case op.Operation == "remove" && index == "":
		return nil, true
	}
	return nil, false
}
