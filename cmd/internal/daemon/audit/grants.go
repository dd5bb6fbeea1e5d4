package audit

import "sojourn/internal/realm"

// GrantChange describes the creation or revocation of an OAuth grant, which is the access that a
// user has given to a client.
type GrantChange struct {
	Transaction, User, ID, Client string
	Realm                         realm.Name
	Scopes                        []string
	Revoked                       bool
}

// LogGrantChange logs an OAUTH2-GRANT-CREATED or OAUTH2-GRANT-REVOKED audit event. PingAM has no
// equivalent events.
func (t *Trail) LogGrantChange(c GrantChange) {
	e := Event{
		Name: "OAUTH2-GRANT-CREATED", TransactionID: c.Transaction, User: c.User, TrackingIDs: []string{c.ID}, ObjectID: c.ID, Operation: "CREATE",
		Component: "OAuth", Realm: string(c.Realm), Topic: Activity,
	}
	details := map[string]any{"client_id": c.Client, "scope": c.Scopes}
	if e.After = details; c.Revoked {
		e.Name, e.Operation, e.After, e.Before = "OAUTH2-GRANT-REVOKED", "DELETE", nil, details
	}
	t.emit(e)
}
