package config

import (
	"encoding/json"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/google/uuid"

	"sojourn/actors/node"
	"sojourn/http/service"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

// prepareGroup creates a group or changes its description. Members, renames and deletions concern users, and
// belong to package groups.
func prepareGroup(d Draft) (json.RawMessage, error) {
	var wanted struct{ Name, Description string }
	if err := json.Unmarshal(d.Body, &wanted); realm.GroupKey(wanted.Name) != d.ID {
		return nil, &realm.SettingError{Attribute: "name"}
	} else if err != nil {
		return nil, &realm.SettingError{Attribute: "description", Detail: "it must be text"}
	}
	fields := DecodeObject(d.Stored)
	if d.Stored == nil {
		if err := identity.CheckGroupName(wanted.Name); err != nil {
			return nil, err
		}
		fields = Object{"name": wanted.Name, "id": uuid.NewString()}
	}
	if fields["removal"] != nil {
		return nil, &service.ConflictError{Reason: "The group is being deleted or renamed: try again when that has finished"}
	}
	delete(fields, "description")
	if wanted.Description != "" {
		fields["description"] = wanted.Description
	}
	return EncodeValue(fields), CheckGroupDescription(wanted.Description)
}

// MaxGroupDescriptionBytes limits the length of a group's description.
const MaxGroupDescriptionBytes = 1024

// CheckGroupDescription returns a *service.InvalidError unless a description is one short line.
func CheckGroupDescription(d string) error {
	if len(d) > MaxGroupDescriptionBytes || !utf8.ValidString(d) || strings.ContainsFunc(d, unicode.IsControl) {
		return service.Invalid("description", "invalid group: the description must be one line of at most %d bytes", MaxGroupDescriptionBytes)
	}
	return nil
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
