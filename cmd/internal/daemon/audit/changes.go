package audit

import (
	"bytes"
	"encoding/json"
	"maps"
	"slices"
	"strings"

	"sojourn/internal/realm"
)

// Change is of a document by which realms are configured.
type Change struct {
	// By is who made it, and Transaction the request's id.
	By, Transaction string
	Kind            realm.DocumentKind
	Realm           realm.Name
	ID              string
	// Before and After are the document's body, nil where there was, or is, none.
	Before, After []byte
}

// Changed tells of a change of the configuration.
func (t *Trail) Changed(c Change) {
	if !t.Wanted() {
		return
	}
	e := Event{
		Name: "AM-CONFIG-CHANGE", Transaction: c.Transaction, RunAs: c.By, Object: string(c.Kind) + "/" + c.ID,
		Component: "Config", Realm: string(c.Realm), Topic: Config,
	}
	switch {
	case c.Before == nil:
		e.Operation = "CREATE"
	case c.After == nil:
		e.Operation = "DELETE"
	default:
		e.Operation = "MODIFY"
	}
	before, after := values(c.Before), values(c.After)
	for _, name := range slices.Sorted(maps.Keys(union(before, after))) {
		was, is := before[name], after[name]
		if bytes.Equal(was, is) {
			continue
		}
		e.Changed = append(e.Changed, name)
		if c.Kind == realm.KindSettings || c.Kind == realm.KindGlobal {
			e.Before, e.After = shown(e.Before, name, was), shown(e.After, name, is)
		}
	}
	t.tell(e)
}

// values are those of a document by their names, of settings in groups by group and name.
func values(body []byte) map[string]json.RawMessage {
	all := map[string]json.RawMessage{}
	var add func(prefix string, body []byte, depth int)
	add = func(prefix string, body []byte, depth int) {
		var members map[string]json.RawMessage
		if depth > 2 || json.Unmarshal(body, &members) != nil || members == nil {
			if prefix != "" {
				all[prefix] = compact(body)
			}
			return
		}
		for name, value := range members {
			if prefix != "" {
				name = prefix + "." + name
			}
			add(name, value, depth+1)
		}
	}
	add("", body, 0)
	return all
}

func compact(raw []byte) json.RawMessage {
	var b bytes.Buffer
	if json.Compact(&b, raw) != nil {
		return nil
	}
	return b.Bytes()
}

func union(a, b map[string]json.RawMessage) map[string]json.RawMessage {
	all := maps.Clone(a)
	maps.Copy(all, b)
	return all
}

// shown adds the value of a setting, unless it may be a secret or is long.
func shown(all map[string]any, name string, value json.RawMessage) map[string]any {
	lower := strings.ToLower(name)
	for _, word := range []string{"password", "secret", "key", "token", "credential"} {
		if strings.Contains(lower, word) {
			return all
		}
	}
	if len(value) == 0 || len(value) > longest {
		return all
	}
	if all == nil {
		all = map[string]any{}
	}
	all[name] = value
	return all
}

// UserChange is of a user, by somebody who administers or by a login.
type UserChange struct {
	// By is who made it, and Transaction the request's id. Operation is CREATE, MODIFY or DELETE.
	By, Transaction, Operation string
	Tracking                   []string // of the login, if it was one
	User                       string   // a universal id
	Realm                      realm.Name
	Fields                     []string // that are others now
}

// ExportedUsers tells who has taken the users of a realm along, and whether with their secrets:
// hashes and second factors.
func (t *Trail) ExportedUsers(by, transaction string, in realm.Name, secrets bool) {
	t.tell(Event{
		Name: "IDENTITY-EXPORT", Transaction: transaction, RunAs: by, Object: "users", Operation: "READ",
		After: map[string]any{"secrets": secrets}, Component: "ID Repo", Realm: string(in), Topic: Activity,
	})
}

// ChangedUser tells of a change of a user.
func (t *Trail) ChangedUser(c UserChange) {
	t.tell(Event{
		Name: "AM-IDENTITY-CHANGE", Transaction: c.Transaction, User: c.User, Tracking: c.Tracking, RunAs: c.By, Object: c.User, Operation: c.Operation,
		Changed: c.Fields, Component: "ID Repo", Realm: string(c.Realm), Topic: Activity,
	})
}
