package config

import (
	"context"
	"encoding/json"
	"strconv"

	"sojourn/internal/realm"
)

const (
	allowedGroupsKey = "allowedGroups"
	rulesKey         = "rules"
)

func prepareForwardAuthApp(d Draft) (json.RawMessage, error) {
	fields := DecodeObject(d.Body)
	if err := checkKnown("", fields, nil, forwardAuthShape().Fields, false); err != nil {
		return nil, err
	}
	rules, _ := fields[rulesKey].([]any) // the decoder refuses anything else
	for i, rule := range rules {
		ruleFields, _ := rule.(Object)
		if err := checkKnown(rulesKey+"."+strconv.Itoa(i), ruleFields, nil, pathRuleFields(), false); err != nil {
			return nil, err
		}
	}
	app, err := realm.DecodeForwardAuthApp(d.ID, d.Body)
	if err != nil {
		return nil, err
	}
	return EncodeValue(app), nil
}

func pathRuleFields() map[string]bool {
	return map[string]bool{"path": true, "methods": true, allowedGroupsKey: true, "requireMfa": true, "deny": true}
}

func checkForwardAuthApps(ctx context.Context, tx *Tx, writes []Write) (refusals Refusals, err error) {
	for _, w := range writes {
		for _, set := range forwardAuthReferences(w.documentWith(w.After)) {
			if _, err := tx.require(ctx, &refusals, w, realm.KindPolicySet, set.Value); err != nil {
				return nil, err
			}
		}
	}
	return refusals, nil
}

func forwardAuthReferences(d realm.Document) []Key {
	app, _ := realm.DecodeForwardAuthApp(d.ID, d.Body) // an invalid value does not affect the others
	if app.PolicySet == "" {
		return nil
	}
	return []Key{policySetNameKey(app.PolicySet)}
}

func forwardAuthGroups(d realm.Document) (lists []GroupList) {
	app, _ := realm.DecodeForwardAuthApp(d.ID, d.Body) // an invalid value does not affect the others
	lists = []GroupList{{Path: []string{allowedGroupsKey}, Names: app.AllowedGroups}}
	for i, rule := range app.Rules {
		lists = append(lists, GroupList{Path: []string{rulesKey, strconv.Itoa(i), allowedGroupsKey}, Names: rule.AllowedGroups})
	}
	return lists
}

func forwardAuthShape() *Shape {
	return newShape(map[string]string{
		"url":                 "The application's start page. Users may return to any page of that site after a login.",
		"name":                "The name that users see.",
		allowedGroupsKey:      "The groups whose members may use the application. Without it, every user of the realm may.",
		"requireMfa":          "Requires a login with two factors.",
		rulesKey:              "A list of further requirements for parts of the application. Each has a path, optional methods, and allowedGroups, requireMfa or deny.",
		"policySet":           "A policy set that must also allow each request.",
		"allowAmbiguousPaths": "Accepts paths that servers read differently, such as those with an encoded slash, although there are rules or a policy set.",
	})
}

func forwardAuthForm() Form {
	return Form{Section: "forwardAuthApp", Suffix: ".forwardAuth.json", Key: "forwardAuthApps", Shape: forwardAuthShape}
}
