package audit

import (
	"bytes"
	"encoding/json"
	"maps"
	"slices"
	"strings"

	"sojourn/internal/realm"
)

// ConfigChange describes the creation, modification or deletion of a realm configuration document.
type ConfigChange struct {
	// RunAs identifies the caller who made the change, and Transaction is the request's transaction
	// ID.
	RunAs, Transaction string
	Kind               realm.DocumentKind
	Realm              realm.Name
	ID                 string
	// Before and After are the document's old and new JSON body. Before is nil for a creation, and
	// After is nil for a deletion.
	Before, After []byte
}

// LogConfigChange logs an AM-CONFIG-CHANGE audit event that lists the changed fields. It includes
// old and new values only for settings documents, and never values that may be secrets.
func (t *Trail) LogConfigChange(c ConfigChange) {
	if !t.Enabled() {
		return
	}
	e := Event{
		Name: "AM-CONFIG-CHANGE", TransactionID: c.Transaction, RunAs: c.RunAs, ObjectID: string(c.Kind) + "/" + c.ID,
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
	before, after := flattenJSON(c.Before), flattenJSON(c.After)
	for _, name := range slices.Sorted(maps.Keys(union(before, after))) {
		oldValue, newValue := before[name], after[name]
		if bytes.Equal(oldValue, newValue) {
			continue
		}
		e.ChangedFields = append(e.ChangedFields, name)
		if c.Kind == realm.KindSettings || c.Kind == realm.KindGlobal {
			e.Before, e.After = addUnlessSensitive(e.Before, name, oldValue), addUnlessSensitive(e.After, name, newValue)
		}
	}
	t.emit(e)
}

// flattenJSON returns the values of a JSON object by field name. Nested objects are flattened into
// dotted names such as "group.setting", up to three levels deep.
func flattenJSON(body []byte) map[string]json.RawMessage {
	flat := map[string]json.RawMessage{}
	var add func(prefix string, body []byte, depth int)
	add = func(prefix string, body []byte, depth int) {
		var fields map[string]json.RawMessage
		if depth > 2 || json.Unmarshal(body, &fields) != nil || fields == nil {
			if prefix != "" {
				flat[prefix] = compactJSON(body)
			}
			return
		}
		for name, value := range fields {
			if prefix != "" {
				name = prefix + "." + name
			}
			add(name, value, depth+1)
		}
	}
	add("", body, 0)
	return flat
}

func compactJSON(raw []byte) json.RawMessage {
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

// addUnlessSensitive adds a setting to values and returns the map. It skips the setting if the name
// suggests a secret, or if the value is empty or longer than maxValueBytes.
func addUnlessSensitive(values map[string]any, name string, value json.RawMessage) map[string]any {
	lower := strings.ToLower(name)
	for _, word := range []string{"password", "secret", "key", "token", "credential"} {
		if strings.Contains(lower, word) {
			return values
		}
	}
	if len(value) == 0 || len(value) > maxValueBytes {
		return values
	}
	if values == nil {
		values = map[string]any{}
	}
	values[name] = value
	return values
}

// UserChange describes a change to a user, made by an administrator or during a login.
type UserChange struct {
	// RunAs identifies the caller who made the change, and Transaction is the request's transaction
	// ID. Operation is CREATE, MODIFY or DELETE.
	RunAs, Transaction, Operation string
	TrackingIDs                   []string // tracking ID of the login that made the change, if any
	User                          string   // universal ID of the changed user
	Realm                         realm.Name
	ChangedFields                 []string // names of the attributes that changed
}

// LogUserExport logs an IDENTITY-EXPORT audit event. The event records who exported a realm's
// users, and whether the export included password hashes and second factors.
func (t *Trail) LogUserExport(runAs, transactionID string, realmName realm.Name, withSecrets bool) {
	t.emit(Event{
		Name: "IDENTITY-EXPORT", TransactionID: transactionID, RunAs: runAs, ObjectID: "users", Operation: "READ",
		After: map[string]any{"secrets": withSecrets}, Component: "ID Repo", Realm: string(realmName), Topic: Activity,
	})
}

// LogUserChange logs an AM-IDENTITY-CHANGE audit event for a user who was created, modified or
// deleted.
func (t *Trail) LogUserChange(c UserChange) {
	t.emit(Event{
		Name: "AM-IDENTITY-CHANGE", TransactionID: c.Transaction, User: c.User, TrackingIDs: c.TrackingIDs, RunAs: c.RunAs, ObjectID: c.User, Operation: c.Operation,
		ChangedFields: c.ChangedFields, Component: "ID Repo", Realm: string(c.Realm), Topic: Activity,
	})
}

// GroupChange describes a change to a group.
type GroupChange struct {
	// RunAs, Transaction and Operation are as in UserChange.
	RunAs, Transaction, Operation string
	Realm                         realm.Name
	Group                         string
	// Field, if not empty, names what changed from Before to After. Before and After are omitted
	// from the log if they are empty.
	Field, Before, After string
}

// LogGroupChange logs an AM-GROUP-CHANGE audit event for a group that was created, modified or
// deleted.
func (t *Trail) LogGroupChange(c GroupChange) {
	e := Event{
		Name: "AM-GROUP-CHANGE", TransactionID: c.Transaction, RunAs: c.RunAs, ObjectID: "group/" + c.Group, Operation: c.Operation,
		Component: "ID Repo", Realm: string(c.Realm), Topic: Activity,
	}
	if c.Before != c.After {
		e.ChangedFields = []string{c.Field}
	}
	if c.Before != "" {
		e.Before = map[string]any{c.Field: c.Before}
	}
	if c.After != "" {
		e.After = map[string]any{c.Field: c.After}
	}
	t.emit(e)
}
