package audit

import "sojourn/internal/realm"

// ClientRegistration describes an OAuth client that has registered itself. RunAs identifies the
// service that authorized the registration, and is empty for an anonymous one.
type ClientRegistration struct {
	Transaction, RunAs, ClientID, ClientIP string
	Realm                                  realm.Name
}

// LogClientRegistration logs a CLIENT-REGISTERED audit event. PingAM has no equivalent event.
func (t *Trail) LogClientRegistration(c ClientRegistration) {
	t.emit(Event{
		Name: "CLIENT-REGISTERED", TransactionID: c.Transaction, RunAs: c.RunAs, ObjectID: c.ClientID, Operation: "CREATE",
		Client: &Client{c.ClientIP}, Component: "OAuth", Realm: string(c.Realm), Topic: Activity,
	})
}
