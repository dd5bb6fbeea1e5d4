package audit

import "sojourn/internal/realm"

// AccessDenied describes a user whom an application's access rule has refused. Application is an
// OAuth client ID or, for forward auth, a host name.
type AccessDenied struct {
	Transaction, User, Application, Component, ClientIP, Reason string
	Realm                                                       realm.Name
}

// LogAccessDenied logs an APPLICATION-ACCESS-DENIED audit event. PingAM has no equivalent event.
func (t *Trail) LogAccessDenied(d AccessDenied) {
	t.emit(Event{
		Name: "APPLICATION-ACCESS-DENIED", TransactionID: d.Transaction, User: d.User, ObjectID: d.Application[:min(len(d.Application), maxValueBytes)],
		Result: resultFailed, Client: &Client{d.ClientIP}, Component: d.Component, Realm: string(d.Realm), Topic: Activity,
		Reason: d.Reason,
	})
}
