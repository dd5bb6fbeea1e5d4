package config

import (
	"encoding/json"

	"sojourn/internal/amjson"
	"sojourn/internal/realm"
)

const allowedGroupsKey = "allowedGroups"

func prepareForwardAuthApp(d Draft) (json.RawMessage, error) {
	if err := checkKnown("", DecodeObject(d.Body), nil, forwardAuthShape().Fields, false); err != nil {
		return nil, err
	}
	app, err := realm.DecodeForwardAuthApp(d.ID, d.Body)
	if err != nil {
		return nil, err
	}
	return EncodeValue(app), nil
}

func forwardAuthGroups(d realm.Document) []GroupList {
	names, err := amjson.Strings(valueAt(d.Body, allowedGroupsKey))
	if err != nil || names == nil {
		return nil
	}
	return []GroupList{{Path: []string{allowedGroupsKey}, Names: names}}
}

func forwardAuthShape() *Shape {
	return newShape(map[string]string{
		"url":            "The application's start page. Users may return to any page of that site after a login.",
		"name":           "The name that users see.",
		allowedGroupsKey: "The groups whose members may use the application. Without it, every user of the realm may.",
		"requireMfa":     "Requires a login with two factors.",
	})
}

func forwardAuthForm() Form {
	return Form{Section: "forwardAuthApp", Suffix: ".forwardAuth.json", Key: "forwardAuthApps", Shape: forwardAuthShape}
}
