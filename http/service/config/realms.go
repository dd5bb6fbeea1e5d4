package config

import (
	"context"
	"encoding/json"
	"fmt"
	"path"
	"slices"
	"strings"

	"sojourn/http/service"
	"sojourn/internal/realm"
)

// RealmDocument returns the document that declares a sub-realm.
func RealmDocument(name realm.Name, aliases []string) realm.Document {
	body, _ := json.Marshal(struct { // cannot fail for strings
		Parent  string   `json:"parentPath"`
		Active  bool     `json:"active"`
		Name    string   `json:"name"`
		Aliases []string `json:"aliases"`
	}{Parent: path.Dir(string(name)), Active: true, Name: path.Base(string(name)), Aliases: append([]string{}, aliases...)})
	return realm.Document{Kind: realm.KindRealm, Realm: realm.Root, ID: string(name), Body: body}
}

// reservedRealmNames returns the names that PingAM forbids for realms. They are endpoint names, which
// would be ambiguous in short paths such as /json/alpha/users.
func reservedRealmNames() []string {
	return []string{
		"agents", "api", "applications", "applicationtypes", "authenticate", "cache", "conditiontypes", "dashboard",
		"decisioncombiners", "docs", "email", "global-audit", "global-config", "groups", "health", "metrics", "policies",
		"push", "realm-audit", "realm-config", "realms", "records", "resourcetypes", "root", "scripts", "selfservice",
		"serverinfo", "sessions", "subjectattributes", "subjecttypes", "things", "timetravel", "token", "tokens", "users",
	}
}

func prepareRealm(d Draft) (json.RawMessage, error) {
	name, err := realm.Parse(d.ID)
	stored := realm.Document{Body: d.Stored}
	switch {
	case err != nil || string(name) != d.ID || name == realm.Root:
		return nil, &realm.SettingError{Attribute: "name"}
	case d.Stored == nil && slices.Contains(reservedRealmNames(), strings.ToLower(path.Base(d.ID))):
		return nil, &realm.SettingError{Attribute: "name", Detail: path.Base(d.ID) + " is reserved for an endpoint; choose another name"}
	case realm.StateOf(stored) == realm.Deleting:
		return nil, &service.ConflictError{Reason: "A realm of that name is still being deleted: try again when it is gone"}
	case realm.StateOf(stored) != realm.Complete:
		return nil, &service.ConflictError{Reason: "The realm cannot be changed while its state is " + string(realm.StateOf(stored)) + ": finish restoring or deleting it"}
	}
	aliases := realm.AliasesOf(d.Document)
	if len(aliases) > realm.MaxAliases {
		return nil, &realm.SettingError{Attribute: "aliases", Detail: fmt.Sprintf("a realm can have at most %d aliases", realm.MaxAliases)}
	}
	for _, alias := range addedAliases(d.Stored, d.Body) {
		if err := realm.CheckAlias(alias); err != nil {
			return nil, &realm.SettingError{Attribute: "aliases", Detail: err.Error()}
		}
	}
	return RealmDocument(name, aliases).Body, nil
}

func addedAliases(before, after []byte) []string {
	known := realm.AliasesOf(realm.Document{Body: before})
	return slices.DeleteFunc(realm.AliasesOf(realm.Document{Body: after}), func(alias string) bool { return slices.Contains(known, alias) })
}

// checkRealms requires that a new realm has a parent, and that no other realm has a new name or alias.
func checkRealms(ctx context.Context, tx *Tx, writes []Write) (refusals Refusals, err error) {
	all, err := tx.Documents(ctx, realm.KindRealm, realm.Root)
	for _, w := range writes {
		if w.After != nil {
			refusals.add(w, checkRealm(w, all))
		}
	}
	return refusals, err
}

func checkRealm(w Write, all []realm.Document) error {
	added := addedAliases(w.Before, w.After)
	if w.Before == nil {
		parent := path.Dir(w.ID)
		if parent != string(realm.Root) && !slices.ContainsFunc(all, func(d realm.Document) bool { return d.ID == parent }) {
			return &realm.SettingError{Attribute: "parentPath"}
		}
		if other := realm.FindSimilarRealm(realm.Name(w.ID), all); other != "" {
			return &service.ConflictError{Reason: "The realm " + string(other) + " has the same name, apart from case or invisible characters: choose another name"}
		}
		added = append(added, strings.TrimPrefix(w.ID, "/"))
	}
	if name, other := realm.FindAliasConflict(realm.Name(w.ID), added, all); other != "" {
		return &service.ConflictError{Reason: name + " is an alias of the realm " + string(other) + ": choose another name, or remove that alias"}
	}
	return nil
}

func minimizeRealm(d realm.Document, _ Bodies) json.RawMessage {
	return EncodeValue(Object{"aliases": append([]string{}, realm.AliasesOf(d)...)})
}
