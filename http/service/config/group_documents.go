package config

import (
	"encoding/json"

	"github.com/google/uuid"

	"sojourn/actors/groups"
	"sojourn/actors/node"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

// prepareGroup creates a group or changes its description. Members, renames and deletions concern users, and
// belong to package groups.
func prepareGroup(d Draft) (json.RawMessage, error) {
	var wanted groups.Group
	if json.Unmarshal(d.Body, &wanted) != nil || realm.GroupKey(wanted.Name) != d.ID {
		return nil, &realm.SettingError{Attribute: "name"}
	}
	g := groups.Group{Name: wanted.Name, ID: uuid.NewString()}
	if d.Stored == nil {
		if err := identity.CheckGroupName(g.Name); err != nil {
			return nil, &realm.SettingError{Attribute: "name", Detail: err.Error()}
		}
	} else if err := json.Unmarshal(d.Stored, &g); err != nil {
		return nil, err
	}
	if g.Removal != nil {
		return nil, &ConflictError{Reason: "The group is being deleted or renamed: try again when that has finished"}
	}
	g.Description = wanted.Description
	if err := (groups.Fields{Description: &g.Description}).Check(); err != nil {
		return nil, &realm.SettingError{Attribute: "description", Detail: err.Error()}
	}
	return json.Marshal(g)
}

func minimizeGroup(d realm.Document, _ Bodies) json.RawMessage {
	return EncodeValue(selectFields(DecodeObject(d.Body), "name", "description"))
}

func redactGroup(body []byte, _ *node.Registry, _ bool) (json.RawMessage, []string) {
	return minimizeGroup(realm.Document{Body: body}, nil), nil
}

func groupForm() Form {
	return Form{
		Section: "userGroup", Suffix: ".group.json", Key: "groups",
		Shape: func() *Shape { return newShape(map[string]string{"description": "What the group is for."}) },
		Shorten: func(_ string, body Object) (string, Object) {
			name, _ := body["name"].(string)
			return name, selectFields(body, "description")
		},
		Expand: func(name string, entry Object) (string, Object) {
			entry["name"] = name
			return realm.GroupKey(name), entry
		},
	}
}
