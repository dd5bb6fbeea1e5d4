package audit

import "sojourn/internal/realm"

// GrantChange is what an application may do for a user, from now on or no more.
type GrantChange struct {
	Transaction, User, ID, Client string
	Realm                         realm.Name
	Scopes                        []string
	Ended                         bool
}

// Granted tells of what a user lets an application have. AM has no such event.
func (t *Trail) Granted(c GrantChange) {
	e := Event{
		Name: "OAUTH2-GRANT-CREATED", Transaction: c.Transaction, User: c.User, Tracking: []string{c.ID}, Object: c.ID, Operation: "CREATE",
		Component: "OAuth", Realm: string(c.Realm), Topic: Activity,
	}
	what := map[string]any{"client_id": c.Client, "scope": c.Scopes}
	if e.After = what; c.Ended {
		e.Name, e.Operation, e.After, e.Before = "OAUTH2-GRANT-REVOKED", "DELETE", nil, what
	}
	t.tell(e)
}
