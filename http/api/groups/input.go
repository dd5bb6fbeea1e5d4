package groups

import (
	"encoding/json"
	"maps"
	"slices"
	"strings"

	"sojourn/http/api"
	"sojourn/http/service/groups"
	"sojourn/internal/realm"
)

// groupInput is a group as a client sends it.
type groupInput struct {
	name   string
	fields groups.Fields
}

// readGroupInput decodes the request body. It accepts the JSON of every version of PingAM's groups
// API. A client can also send a group exactly as it has read it.
func readGroupInput(r *api.Request) (in groupInput, err error) {
	var fields map[string]json.RawMessage
	if err := decodeBody(r, &fields); err != nil {
		return in, err
	}
	for _, name := range slices.Sorted(maps.Keys(fields)) { // "username" sorts after "_id", and so takes precedence
		if err := in.setField(name, fields[name]); err != nil {
			return in, err
		}
	}
	return in, nil
}

// setField decodes one field of the request body into in.
func (in *groupInput) setField(name string, value json.RawMessage) (err error) {
	switch strings.ToLower(name) {
	case "_id", "name", "username":
		in.name, err = decodeString(name, value)
	case "description":
		in.fields.Description = new(string)
		*in.fields.Description, err = decodeString(name, value)
	case "_stableid":
		in.fields.ID, err = decodeString(name, value)
	case "uniquemember":
		in.fields.Members, err = decodeMembers(value)
	case "members":
		var members struct{ UniqueMember json.RawMessage }
		if json.Unmarshal(value, &members) != nil {
			return api.InvalidAttribute(name, `must have the form {"uniqueMember":["bob"]}`)
		}
		if members.UniqueMember != nil {
			in.fields.Members, err = decodeMembers(members.UniqueMember)
		}
	case "privileges":
		var privileges map[string]bool
		if json.Unmarshal(value, &privileges) != nil || slices.Contains(slices.Collect(maps.Values(privileges)), true) {
			return api.InvalidAttribute(name, "Sojourn has roles instead of privileges: list the group in the realm setting roles.administrators, roles.support or roles.readers")
		}
	case "_rev", "realm", "cn", "dn", "objectclass", "universalid", "_membercount", "_role", "_deleting", "_renamingto": // read-only
	default:
		return api.InvalidAttribute(api.Shorten(name), "a group has only a name, a description and members")
	}
	return err
}

// decodeString decodes a string, which may be in a list like an LDAP attribute.
func decodeString(name string, value json.RawMessage) (string, error) {
	var text string
	if json.Unmarshal(value, &text) == nil {
		return text, nil
	}
	var list []string
	if json.Unmarshal(value, &list) != nil || len(list) > 1 {
		return "", api.InvalidAttribute(name, "must be a string")
	}
	return strings.Join(list, ""), nil
}

// decodeMembers decodes a list of usernames or of distinguished names such as "uid=bob,ou=people".
// A username contains neither "=" nor ",".
func decodeMembers(value json.RawMessage) ([]string, error) {
	var members []string
	if json.Unmarshal(value, &members) != nil {
		return nil, api.InvalidAttribute("uniqueMember", "must be a list of usernames")
	}
	for n, member := range members {
		if _, name, isDN := strings.Cut(realm.DNComponents(member)[0], "="); isDN {
			members[n] = name
		}
	}
	return members, nil
}

// decodeBody decodes the JSON object in the request body into v.
func decodeBody(r *api.Request, v any) error {
	body, err := r.Body()
	if err == nil && json.Unmarshal(body, v) != nil {
		return api.ErrNotJSON
	}
	return err
}
