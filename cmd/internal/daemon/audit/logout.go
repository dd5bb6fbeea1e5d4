package audit

import "sojourn/internal/realm"

// LogoutAttempt describes an attempt to deliver a back-channel logout token.
type LogoutAttempt struct {
	User, Client string
	Realm        realm.Name
	// Outcome is "delivered", "retrying" or "abandoned". Error is empty if the token was delivered.
	Outcome, Error string
	// Status is the application's HTTP status, or 0 if there was no response.
	Status int
}

// LogLogoutAttempt logs an AM-BACK-CHANNEL-LOGOUT audit event.
func (t *Trail) LogLogoutAttempt(a LogoutAttempt) {
	e := Event{
		Name: "AM-BACK-CHANNEL-LOGOUT", User: a.User, ObjectID: a.Client, Result: resultSuccessful,
		After: map[string]any{"outcome": a.Outcome}, Component: "OAuth", Realm: string(a.Realm), Topic: Activity,
	}
	if a.Status != 0 {
		e.After["status"] = a.Status
	}
	if a.Error != "" {
		e.Result, e.After["error"] = resultFailed, a.Error
	}
	t.emit(e)
}
